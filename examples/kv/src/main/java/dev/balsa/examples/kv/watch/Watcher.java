// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

/** One watch of a stream. */
final class Watcher {
  final WatchStream stream;
  final long id;
  final WatchGroup group;
  final WatchCreation creation;

  /** Unique in the hub; orders watchers that are due at the same time or revision. */
  final long sequence;

  /**
   * Where it stands while it is behind: the revision that it has to be told of next, perhaps one
   * that is still to come.
   */
  long next;

  /** The size of the events at {@link #next} if there was no memory for them, otherwise 0. */
  long awaitedBytes;

  /** Whether it was told everything; then the hub finds it by its group. */
  boolean isUpToDate;

  /** Whether it is no more, but its client has not said yet that it knows. */
  boolean isEnded;

  /** When it is to be told of progress, unless it is told something else before. */
  long progressDueNanos;

  /** Whether it was told something since the last time that was due. */
  boolean wasTold;

  Watcher(WatchStream stream, long id, WatchGroup group, WatchCreation creation, long sequence) {
    this.sequence = sequence;
    this.stream = stream;
    this.id = id;
    this.group = group;
    this.creation = creation;
  }

  void tell(long revision, EventBatch batch) {
    wasTold = true;
    stream.sink.events(id, revision, batch, creation.mayFragment());
  }
}
