// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import dev.balsa.examples.kv.store.KeyRange;
import java.util.function.LongSupplier;

/**
 * Where the answers of one {@link WatchStream} go. They are to arrive in the order of the calls.
 *
 * <p><b>Threads.</b> Called by the hub's thread alone, which must not be held up.
 */
public interface WatchSink {
  /**
   * Whether there is room for events. If not, {@link WatchHub#wake} is to be called when there is.
   */
  boolean isReady();

  /**
   * Reserves memory for the next events, in place of an earlier reservation. If there is none, the
   * watcher falls behind, and {@link WatchHub#wake} is to be called when there may be.
   *
   * @param bytes computes their encoded size
   */
  default boolean tryReserve(LongSupplier bytes) {
    return true;
  }

  /**
   * A watcher was made.
   *
   * @param revision everything after it will be told, unless the watcher begins elsewhere
   */
  void created(long id, long revision);

  /** None was made, for this reason. */
  void refused(long revision, String reason);

  /**
   * Whether the client may still be told of these keys. Asked before it is; if not, it hears
   * nothing, and the watcher is {@linkplain #canceled canceled}.
   */
  default boolean mayHear(long id, KeyRange keys) {
    return true;
  }

  /**
   * Something happened.
   *
   * @param revision the store's, at least the events'
   * @param mayFragment whether to split the batch if it is too large for one message
   */
  void events(long id, long revision, EventBatch batch, boolean mayFragment);

  /** The watcher is no more, because its client said so or may not hear it. */
  void canceled(long id, long revision);

  /** The watcher is no more: what it was to be told next was given up by this compaction. */
  void compacted(long id, long revision, long compactRevision);

  /** Everything that this watcher wants up to this revision was told. */
  void progress(long id, long revision);

  /** Everything that any watcher of the stream wants up to this revision was told. */
  void progress(long revision);

  /** Nothing more will be said: something broke, or the member stops. */
  void failed();
}
