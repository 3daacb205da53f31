// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Founding;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The points at which recoveries and restores have made a live shard leave its history. The last
 * one is not enough, because a host can keep a replica from before several of them.
 */
@NullMarked
final class Forks {
  private record Fork(long generation, long lastShared, long source) {
    boolean isAfter(long index) {
      return generation > Founding.generationOf(index);
    }
  }

  private final List<Fork> forks = new ArrayList<>();

  /**
   * Records a recovery or a restore.
   *
   * @param lastShared the last entry that the histories before and after it share
   * @param nextIndex an index of the generation that it begins
   * @param source the host from which the shard was recovered; 0 for a restore
   */
  void add(long lastShared, long nextIndex, long source) {
    // The new fork covers these, and its source may make the entries that they dropped count again.
    forks.removeIf(fork -> lastShared <= fork.lastShared());
    forks.add(new Fork(Founding.generationOf(nextIndex), lastShared, source));
  }

  /** The latest generation of indexes; 0 before the first fork. */
  long generation() {
    return forks.isEmpty() ? 0 : forks.get(forks.size() - 1).generation();
  }

  /** Whether a recovery or a restore has given up this index. */
  boolean isAbandoned(long index) {
    return forks.stream().anyMatch(fork -> fork.isAfter(index) && index > fork.lastShared());
  }

  /** Whether a replica at this index may be in a history that the shard has left. */
  boolean isOutdated(long host, long index) {
    return forks.stream()
        .anyMatch(
            fork -> host != fork.source() && fork.isAfter(index) && index >= fork.lastShared());
  }
}
