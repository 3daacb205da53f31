// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import org.jspecify.annotations.NullMarked;

/**
 * Remembers, in constant space, an index that has been committed for at least a given time. The
 * answer is at most twice that time behind. Times are in ticks.
 */
@NullMarked
final class CommitAge {
  private final long age;
  private long latest;
  private long latestAt;

  /** A commit index that is sampled at most once per {@link #age}. */
  private long sample;

  private long sampleAt;

  /** One that was old enough when the sample was taken. */
  private long older;

  CommitAge(long age) {
    this.age = age;
  }

  void onCommit(long index, long now) {
    if (index == latest) {
      return;
    }
    if (now - sampleAt >= age) {
      older = oldIndex(now);
      sample = index;
      sampleAt = now;
    }
    latest = index;
    latestAt = now;
  }

  long oldIndex(long now) {
    if (now - latestAt >= age) {
      return latest;
    }
    return now - sampleAt >= age ? sample : older;
  }
}
