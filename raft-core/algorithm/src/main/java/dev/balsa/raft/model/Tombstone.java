// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import org.jspecify.annotations.NullMarked;

/**
 * What a log keeps of a deleted replica: enough to honor its votes and acknowledgements if it is
 * ever readmitted.
 *
 * @param term the highest term that the replica has seen
 * @param last the last entry that it has held
 */
@NullMarked
public record Tombstone(long term, EntryId last) {
  /** For a group that was never stored here. */
  public static final Tombstone EMPTY = new Tombstone(0, EntryId.ZERO);

  /** Raises {@code term} to that of the last entry. */
  public Tombstone {
    term = Math.max(term, last.term());
  }

  /** This tombstone after the deletion of a replica with this term and last entry. */
  public Tombstone after(long replicaTerm, EntryId replicaLast) {
    return new Tombstone(
        Math.max(term, replicaTerm), last.isAtLeast(replicaLast) ? last : replicaLast);
  }

  /**
   * The hard state of a readmitted replica. It starts in a later term, so it cannot vote twice in
   * one, and no leader that it follows has an acknowledgement of the entries that it forgot.
   */
  public HardState readmitted() {
    return new HardState(term + 1, 0, 0);
  }
}
