// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;

/** Who wants to be told of progress, and when. The hub's thread alone. */
final class WatchProgress {
  /** So that not all of them are told at once. */
  private static final int JITTER_PERCENT = 10;

  private final long intervalNanos;

  /** The next one that is due comes first. */
  private final NavigableSet<Watcher> watchers = new TreeSet<>(WatchProgress::compare);

  WatchProgress(long intervalNanos) {
    this.intervalNanos = intervalNanos;
  }

  private static int compare(Watcher a, Watcher b) {
    long later = a.progressDueNanos - b.progressDueNanos;
    return later != 0 ? Long.signum(later) : Long.compare(a.sequence, b.sequence);
  }

  void add(Watcher watcher, long nowNanos) {
    long jitter = ThreadLocalRandom.current().nextLong(intervalNanos * JITTER_PERCENT / 100 + 1);
    watcher.progressDueNanos = nowNanos + Math.max(1, intervalNanos + jitter);
    watcher.wasTold = false;
    watchers.add(watcher);
  }

  void remove(Watcher watcher) {
    watchers.remove(watcher);
  }

  /** Those whose time it is, and who have not been told anything else meanwhile. */
  List<Watcher> due(long nowNanos) {
    List<Watcher> due = new ArrayList<>();
    while (!watchers.isEmpty() && watchers.first().progressDueNanos - nowNanos <= 0) {
      Watcher watcher = watchers.pollFirst();
      if (!watcher.wasTold) {
        due.add(watcher);
      }
      add(watcher, nowNanos);
    }
    return due;
  }

  /** Negative for never. */
  long nanosToNext(long nowNanos) {
    return watchers.isEmpty() ? -1 : Math.max(1, watchers.first().progressDueNanos - nowNanos);
  }
}
