// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.node.durable.DurableMachine;
import org.jspecify.annotations.NullMarked;

/**
 * Recognizes an entry whose exception only quotes a full disk's message, for example from the
 * command's input. Retrying such an entry would never end.
 *
 * <p><b>Threads.</b> The group's apply tasks.
 */
@NullMarked
final class FullDiskClaims {
  /** Another program can free space between a failed write and the probe, but hardly each time. */
  private static final int REQUIRED_REFUTATIONS = 3;

  /** A disk with less space than this, beyond the entry's size, counts as full. */
  private static final int PROBE_BYTES = 8 << 20;

  private long index;
  private int refutations;

  /** The entry has failed with such a message. Returns whether the replica should halt at it. */
  boolean isRefuted(Entry entry, DurableMachine database) {
    if (entry.index() != index) {
      index = entry.index();
      reset();
    }
    refutations = database.canWrite((long) PROBE_BYTES + entry.data().length) ? refutations + 1 : 0;
    return refutations >= REQUIRED_REFUTATIONS;
  }

  /** The storage has really failed, so earlier probes prove nothing. */
  void reset() {
    refutations = 0;
  }
}
