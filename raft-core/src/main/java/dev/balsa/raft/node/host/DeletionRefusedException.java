// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.node.RaftHost;
import org.jspecify.annotations.NullMarked;

/** {@link RaftHost#deleteGroup} has deleted nothing, because a precondition does not hold. */
@NullMarked
public final class DeletionRefusedException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  private final Reason reason;

  /** With a message that names the remedy. */
  public DeletionRefusedException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  /** The precondition that does not hold. */
  public Reason reason() {
    return reason;
  }

  /** The causes. More may be added. */
  public enum Reason {
    /** As far as it knows, this host is a member of the group. */
    STILL_A_MEMBER
  }
}
