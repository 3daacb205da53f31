// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The watchers of one client's stream.
 *
 * <p><b>Threads.</b> The public methods: any; what they ask for is done by the hub's thread, in the
 * order in which it was asked for. All else is that thread's.
 */
public final class WatchStream {
  final WatchSink sink;

  /** By id, also those that have ended and whose client has not said yet that it knows. */
  final Map<Long, Watcher> watchers = new LinkedHashMap<>();

  /** How many of them have not ended. */
  int liveWatchers;

  /** How many of them are up to date. One that starts at a future revision is not. */
  int upToDateWatchers;

  /** Those that are behind, in the order in which they are served. */
  final Set<Watcher> behind = new LinkedHashSet<>();

  /** Null unless the stream is to be closed once it has no live watcher; runs after that. */
  Runnable onDone;

  boolean isClosed;
  private final WatchHub hub;
  private long nextId;

  WatchStream(WatchHub hub, WatchSink sink) {
    this.hub = hub;
    this.sink = sink;
  }

  /** Makes a watcher. */
  public void create(WatchCreation creation) {
    hub.execute(() -> hub.create(this, creation));
  }

  /** Ends a watcher; does nothing if there is none of this id. */
  public void cancel(long id) {
    hub.execute(() -> hub.cancel(this, id));
  }

  /** Asks to be told as soon as everything was told. */
  public void requestProgress() {
    hub.execute(() -> hub.requestProgress(this));
  }

  /** Runs a task in the hub's thread, after what was asked for before. */
  public void run(Runnable task) {
    hub.execute(task);
  }

  /** Ends all of them, without a word; {@code atLast} is the last that the hub does for it. */
  public void close(Runnable atLast) {
    hub.execute(
        () -> {
          if (!isClosed) {
            hub.close(this);
            atLast.run();
          }
        });
  }

  /**
   * Ends the stream as soon as none of its watchers lives: its client asks for nothing more. {@code
   * atLast} is the last that the hub does for it.
   */
  public void closeWhenDone(Runnable atLast) {
    hub.execute(() -> hub.closeWhenDone(this, atLast));
  }

  /** The next id that its client has not taken. */
  long freeId() {
    while (watchers.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  /** Whether each of its watchers was told all that it wants up to now. */
  boolean hasHeardAll() {
    return upToDateWatchers == liveWatchers;
  }
}
