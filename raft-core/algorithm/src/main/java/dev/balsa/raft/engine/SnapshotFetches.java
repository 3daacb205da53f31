// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.state.StateSink;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the host fetches a snapshot: one at a time, and after a failure only once a pause
 * has passed.
 *
 * <p>The host reports the end of every fetch, also of one whose snapshot is no longer wanted. The
 * next fetch begins only then.
 */
@NullMarked
final class SnapshotFetches {
  private static final long NEVER = Long.MAX_VALUE;

  private final Raft raft;

  /** The snapshot that this member needs. It is running, waits for that fetch, or has failed. */
  private @Nullable SnapshotFetch wanted;

  /** The fetch that the host was given, and whose end it has not reported. */
  private @Nullable SnapshotFetch running;

  /** The length of the last pause; 0 once a fetch has succeeded, or was cancelled. */
  private long pauseTicks;

  /** The tick at which the failure of {@link #wanted} is reported to its sender. */
  private long pauseEndsAt = NEVER;

  SnapshotFetches(Raft raft) {
    this.raft = raft;
  }

  SnapshotFetches copy(Raft twin) {
    SnapshotFetches copy = new SnapshotFetches(twin);
    copy.wanted = wanted;
    copy.running = running;
    copy.pauseTicks = pauseTicks;
    copy.pauseEndsAt = pauseEndsAt;
    return copy;
  }

  void encodeState(StateSink sink) {
    encode(sink, wanted);
    encode(sink, running);
    sink.put(pauseTicks);
    sink.put(pauseEndsAt != NEVER);
    if (pauseEndsAt != NEVER) {
      sink.putDelay(raft.now(), pauseEndsAt);
    }
  }

  private static void encode(StateSink sink, @Nullable SnapshotFetch fetch) {
    sink.put(fetch != null);
    if (fetch != null) {
      sink.put(fetch.from());
      sink.put(fetch.snapshot());
    }
  }

  boolean isWanted() {
    return wanted != null;
  }

  boolean isRunning() {
    return running != null;
  }

  /** Whether a fetch runs although another one is wanted, or none. */
  boolean isSuperseded() {
    return running != null && !running.equals(wanted);
  }

  /** A member offers a snapshot that this one needs. */
  void onOffer(SnapshotFetch offer) {
    if (wanted != null) {
      // A fetch from this leader goes on even if there is a newer snapshot by now: a leader that
      // takes them faster than they can be sent would otherwise never get one across.
      if (wanted.from().id() == offer.from().id()) {
        return;
      }
      // A failure with one leader is no reason to wait with the next.
      cancel();
    }
    wanted = offer;
    maybeStart();
  }

  /** No snapshot is needed any more. */
  void cancel() {
    wanted = null;
    pauseTicks = 0;
    pauseEndsAt = NEVER;
  }

  private void maybeStart() {
    // The host's store writes one snapshot at a time. A host that dropped a second fetch would
    // leave this member waiting for it forever.
    if (running == null && wanted != null) {
      running = wanted;
      raft.out().fetchSnapshot(wanted);
    }
  }

  /** The sender has answered the running fetch with another snapshot than it offered. */
  void onReplaced(EntryId offered, SnapshotMetadata received) {
    SnapshotFetch fetch = runningFor(offered);
    if (fetch != null) {
      running = new SnapshotFetch(fetch.from(), received);
      wanted = fetch.equals(wanted) ? running : wanted;
    }
  }

  /** Ends the running fetch, and returns the wanted one if this is its snapshot. */
  @Nullable SnapshotFetch onReceived(EntryId snapshot) {
    if (runningFor(snapshot) == null) {
      return null;
    }
    running = null;
    SnapshotFetch fetch = wanted;
    if (fetch != null && fetch.snapshot().id().equals(snapshot)) {
      cancel();
      return fetch;
    }
    maybeStart();
    return null;
  }

  void onFailed(EntryId snapshot) {
    SnapshotFetch fetch = runningFor(snapshot);
    if (fetch == null) {
      return;
    }
    running = null;
    if (fetch.equals(wanted)) {
      // The leader answers the report with a new offer at once, so the report must wait.
      pauseTicks = Math.clamp(2 * pauseTicks, 1, raft.config().electionTicks());
      pauseEndsAt = raft.now() + pauseTicks;
    } else {
      maybeStart();
    }
  }

  private @Nullable SnapshotFetch runningFor(EntryId snapshot) {
    return running != null && running.snapshot().id().equals(snapshot) ? running : null;
  }

  /** The tick at which the pause ends; {@link Long#MAX_VALUE} if there is none. */
  long dueAt() {
    return pauseEndsAt;
  }

  /** Returns the failed fetch if its pause is over. Another offer is taken from then on. */
  @Nullable SnapshotFetch maybeEndPause() {
    if (raft.now() < pauseEndsAt) {
      return null;
    }
    SnapshotFetch failed = wanted;
    wanted = null;
    pauseEndsAt = NEVER;
    return failed;
  }
}
