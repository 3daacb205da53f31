// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import org.jspecify.annotations.NullMarked;

/** A group cannot be started on this host, because its replica here was deleted. */
@NullMarked
public final class GroupDeletedException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  private final long group;

  /** For the group with this id. */
  public GroupDeletedException(long group) {
    super(
        "group "
            + group
            + " was deleted on this host; give a new group a new id, or call"
            + " rejoinAsync(...) and add this member to the group again as a learner");
    this.group = group;
  }

  /** The deleted group's id. */
  public long group() {
    return group;
  }
}
