// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The creation or deletion of one group in a {@link LogEngine}. Immutable. */
@NullMarked
public final class GroupChange {
  private final long group;
  private final @Nullable SnapshotMetadata first;
  private final boolean isReadmission;

  private GroupChange(long group, @Nullable SnapshotMetadata first, boolean isReadmission) {
    this.group = group;
    this.first = first;
    this.isReadmission = isReadmission;
  }

  /** As {@link LogEngine#bootstrap}: the group must be neither stored nor deleted. */
  public static GroupChange bootstrap(long group, SnapshotMetadata first) {
    return new GroupChange(group, Objects.requireNonNull(first), false);
  }

  /**
   * Replaces the group's log by a {@link Tombstone}. The group need not be stored, and may have a
   * tombstone already.
   */
  public static GroupChange delete(long group) {
    return new GroupChange(group, null, false);
  }

  /**
   * Begins a deleted group again, with no members, no entries and the hard state {@link
   * Tombstone#readmitted}. The tombstone stays.
   */
  public static GroupChange readmit(long group) {
    return new GroupChange(group, SnapshotMetadata.bootstrap(Membership.NONE), true);
  }

  /** The group's id. */
  public long group() {
    return group;
  }

  /** The snapshot that the group's log begins with; null for a deletion. */
  public @Nullable SnapshotMetadata first() {
    return first;
  }

  /** Whether this was made by {@link #readmit}. */
  public boolean isReadmission() {
    return isReadmission;
  }
}
