// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One group's snapshots: taken every so many entries, fetched when the leader offers one, and
 * removed when none can need them.
 *
 * <p>Viewed by the apply worker, written by the snapshot worker, fetched by the transport, and
 * decided here. The store takes one at a time, so a fetch waits for one being written and the other
 * way round.
 *
 * <p><b>Threads.</b> The loop's alone, but for {@link #write}.
 */
final class GroupSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

  /** How many times what is usually kept of the log may be kept for a running transfer. */
  private static final int MAX_RETENTION = 4;

  /** For how many election timeouts a snapshot is not tried again, at most, on a full disk. */
  private static final int MAX_ROOM_PAUSE = 60;

  private final HostParts parts;
  private final GroupLoop<?> group;
  private final RawNode raw;
  private final SnapshotSchedule schedule;

  /** The disk has no room for commands. */
  private boolean isFull;

  /** One is being taken here, fetched from a leader, or neither. */
  private boolean isTaking;

  private boolean isFetching;

  private int failures;

  /** Who has asked for one that is not begun yet. */
  private List<SnapshotAsk> asked = new ArrayList<>();

  /** Who waits for the one that is being taken. */
  private List<SnapshotAsk> awaiting = List.of();

  /** Who was fetching a snapshot when the log was last compacted, and which at the latest. */
  private TreeMap<Long, Long> transfers = new TreeMap<>();

  /** To be fetched next, null if none. */
  private SnapshotFetch wanted;

  /** Could not be fetched; the core is told when the pause is over, and a leader offers anew. */
  private SnapshotFetch failed;

  private final Backoff pause;

  /** After one that did not fit on a full disk: to write it takes the room that others need. */
  private final Backoff roomPause;

  /** Why the last fetch failed; told once, not with each attempt. */
  private String lastFailure;

  /** The latest snapshot that the log names, if older ones are still there. */
  private EntryId recorded;

  /** The Ready whose sync makes that record durable; 0 if there is none yet. */
  private long recordedBy;

  GroupSnapshots(HostParts parts, GroupLoop<?> group, RawNode raw, long snapshotIndex) {
    this.parts = parts;
    this.group = group;
    this.raw = raw;
    this.pause = new Backoff(parts.options.electionTicks());
    this.roomPause = new Backoff(MAX_ROOM_PAUSE * parts.options.electionTicks());
    this.schedule = new SnapshotSchedule(parts, group.id(), snapshotIndex);
  }

  /** How many snapshots in a row could not be written. */
  int failures() {
    return failures;
  }

  // ---------------------------------------------------------------- taken here

  void onApplied(long applied, long bytesSinceLast) {
    schedule.onApplied(applied, bytesSinceLast);
    takeIfDue();
  }

  private void takeIfDue() {
    if (schedule.isDue()) {
      maybeTake();
    }
  }

  void onStorageFull(boolean full) {
    isFull = full;
    if (full) {
      makeRoom();
    }
  }

  /**
   * On a full disk the next one is due at once, for it lets go of the log. To be called again for
   * as long as that lasts: the last one may not have found room itself.
   */
  void makeRoom() {
    if (group.host().ticks() >= roomPause.until()) {
      schedule.hasten();
      takeIfDue();
    }
  }

  /** A client wants one of the state as it is now, or later. */
  void onAsk(SnapshotAsk ask) {
    asked.add(ask);
    maybeTake();
  }

  private void maybeTake() {
    if (isTaking || isFetching) {
      return;
    }
    awaiting = asked;
    asked = new ArrayList<>();
    if (maybeRefuse()) {
      return;
    }
    isTaking = true;
    parts.applies.add(Task.of(group.applier()::takeSnapshot));
  }

  /**
   * While the state is damaged, and to be replaced by the leader's, nobody gets a snapshot of it:
   * the log would begin with that, and the damage outlive a restart.
   */
  private boolean maybeRefuse() {
    if (!raw.isRestoring()) {
      return false;
    }
    Refusal refusal = new Refusal(Refusal.Reason.RESTORING, raw.status().leader());
    endAwaiting(ask -> ask.refuse(refusal));
    return true;
  }

  /** The state after {@code index} has been viewed. */
  void onTaken(long index, StateMachine.Snapshot view) {
    if (group.isStopped()) {
      return;
    }
    if (maybeRefuse() || index <= raw.status().snapshotIndex()) {
      onTakingEnded(raw.status().snapshotIndex());
      return;
    }
    SnapshotMetadata snapshot = raw.snapshotMetadata(index);
    parts.snapshots.add(Task.of(() -> write(snapshot, view)));
  }

  /** Called by the snapshot worker. */
  private void write(SnapshotMetadata snapshot, StateMachine.Snapshot view) {
    try (SnapshotStore.Sink sink = parts.storage.snapshots().create(group.id(), snapshot)) {
      OutputStream out = new BufferedOutputStream(new GuardedStream(sink));
      view.writeTo(out);
      out.flush();
      long bytes = sink.position();
      sink.commit();
      group.post(() -> onWritten(snapshot, bytes));
    } catch (IOException | RuntimeException e) {
      // The log still has everything; it only grows on, until the next one is due.
      group.post(() -> onWriteFailed(snapshot, e));
    } catch (Error e) {
      group.health().fail("the state machine could not write its snapshot", e);
    }
  }

  private void onWritten(SnapshotMetadata snapshot, long bytes) {
    if (group.isStopped()) {
      return;
    }
    if (maybeRefuse()) {
      onTakingEnded(raw.status().snapshotIndex());
      return;
    }
    failures = 0;
    schedule.onWritten(bytes);
    roomPause.end();
    long first = firstIndexToKeep(snapshot.index());
    group.touch();
    if (raw.compact(snapshot, first)) {
      parts.metrics.snapshotsTaken.add(1);
      parts.listener.onSnapshotTaken(group.id(), snapshot);
    }
    onTakingEnded(snapshot.index());
  }

  private void onWriteFailed(SnapshotMetadata snapshot, Exception cause) {
    if (!parts.closing) {
      LOG.warn("group {}: snapshot {} could not be written", group.id(), snapshot.id(), cause);
    }
    failures++;
    group.touch();
    endAwaiting(ask -> ask.fail(cause));
    isTaking = false;
    schedule.onFailed(snapshot.index());
    roomPause.begin(group.host().ticks());
    goOn();
  }

  /** There is one at this index now. */
  private void onTakingEnded(long index) {
    endAwaiting(ask -> ask.succeed(index));
    isTaking = false;
    schedule.onLatest(index);
    goOn();
    if (isFull) {
      makeRoom();
    }
  }

  private void endAwaiting(Consumer<SnapshotAsk> ending) {
    for (SnapshotAsk ask : awaiting) {
      parts.applies.add(Task.of(() -> ending.accept(ask)));
    }
    awaiting = List.of();
  }

  /** The store has room for another one. */
  private void goOn() {
    maybeFetch();
    if (!asked.isEmpty()) {
      maybeTake();
    }
  }

  /** None will be taken any more. */
  void stop(Refusal refusal) {
    endAwaiting(ask -> ask.refuse(refusal));
    awaiting = asked;
    endAwaiting(ask -> ask.refuse(refusal));
  }

  /**
   * A trailing part stays for members that lag a little, and, within bounds, what those need that
   * lag more but are alive, or are fetching a snapshot now: without it, each of these would need
   * the next snapshot as soon as it has this one. On a full disk there is no trailing part: it may
   * be all that fills it.
   */
  private long firstIndexToKeep(long snapshotIndex) {
    long trailing = isFull ? 0 : parts.options.trailingEntries();
    long first = snapshotIndex + 1 - trailing;
    long lowest = first - MAX_RETENTION * (parts.options.snapshotEvery() + trailing);
    Status status = raw.status();
    TreeMap<Long, Long> running = new TreeMap<>();
    for (Status.PeerProgress peer : status.progress()) {
      long needed = peer.match() + 1;
      if (peer.state().equals("snapshot")) {
        needed = transfers.getOrDefault(peer.id(), status.snapshotIndex());
        running.put(peer.id(), needed);
      }
      if (peer.active()) {
        first = Math.min(first, Math.max(lowest, needed));
      }
    }
    transfers = running;
    return Math.max(1, first);
  }

  // ---------------------------------------------------------------- fetched

  /** The core needs the leader's snapshot. */
  void fetch(SnapshotFetch fetch) {
    wanted = fetch;
    if (isFetching) {
      // From an earlier leader as a rule, and one that has stepped down may have a disk that hangs.
      parts.transport.abortUnansweredFetch(group.id());
    }
    maybeEndPause();
    maybeFetch();
  }

  /** What one leader could not give, the next one may have. */
  private void maybeEndPause() {
    if (failed != null && wanted != null && !wanted.from().equals(failed.from())) {
      failed = null;
      pause.end();
    }
  }

  private void maybeFetch() {
    if (wanted == null || isTaking || isFetching || failed != null) {
      return;
    }
    SnapshotFetch fetch = wanted;
    wanted = null;
    isFetching = true;
    parts.metrics.snapshotFetches.add(1);
    parts.transport.fetchSnapshot(
        new Transport.SnapshotRequest(group.id(), fetch.from(), fetch.snapshot().id()),
        new Transport.SnapshotReceiver() {
          @Override
          public SnapshotStore.Sink begin(long size, long digest) throws IOException {
            return parts.storage.snapshots().receive(group.id(), fetch.snapshot(), size, digest);
          }

          @Override
          public void onComplete() {
            group.post(() -> onFetched(fetch));
          }

          @Override
          public void onFailure(Throwable cause) {
            group.post(() -> onFetchFailed(fetch, cause));
          }
        });
  }

  private void onFetched(SnapshotFetch fetch) {
    isFetching = false;
    lastFailure = null;
    pause.end();
    if (!group.isStopped()) {
      group.touch();
      raw.onSnapshotReceived(fetch.snapshot());
      goOn();
    }
  }

  private void onFetchFailed(SnapshotFetch fetch, Throwable cause) {
    isFetching = false;
    if (!group.isStopped()) {
      String why = "from member " + fetch.from() + ": " + cause;
      if (!why.equals(lastFailure)) {
        LOG.warn("group {}: snapshot {}: fetch {}", group.id(), fetch.snapshot().id(), why);
      }
      lastFailure = why;
      group.touch();
      failed = fetch;
      pause.begin(group.host().ticks());
      maybeEndPause();
      goOn();
    }
  }

  /** The tick at which a fetch that failed is to be gone on from. */
  long dueTick() {
    return failed == null ? Long.MAX_VALUE : pause.until();
  }

  void onTick(long now) {
    if (now >= dueTick()) {
      SnapshotFetch fetch = failed;
      failed = null;
      if (wanted == null) {
        raw.onSnapshotFailed(fetch.snapshot().id());
      }
      // Else the core has been offered another one meanwhile, and waits for that.
      maybeFetch();
    }
    if (raw.snapshotWantedAt() > 0) {
      maybeTake();
    }
  }

  // ---------------------------------------------------------------- removed

  /** This Ready is on its way to the log. */
  void onReady(Ready ready) {
    if (ready.persist().reset() != null) {
      recorded = ready.persist().reset().id();
      recordedBy = 0;
      schedule.onLatest(recorded.index());
    } else if (ready.persist().compaction() != null) {
      recorded = ready.persist().compaction().snapshot().id();
      recordedBy = 0;
    }
    if (recorded != null && recordedBy == 0 && ready.persist().mustSync()) {
      recordedBy = ready.number();
    }
  }

  /**
   * This Ready is durable. Older snapshots may go only when the record of a newer one is: after a
   * crash the log would otherwise begin with a snapshot that is gone. That record alone is not
   * synced; a later write's sync covers it.
   */
  void onPersisted(long number) {
    if (recorded != null && recordedBy != 0 && number >= recordedBy) {
      EntryId oldest = recorded;
      recorded = null;
      // By way of the state machine's queue, where it may still wait to be restored from an older
      // one: it would find that gone, and the member would stop.
      parts.applies.add(Task.of(() -> parts.snapshots.add(Task.of(() -> retainFrom(oldest)))));
    }
  }

  /** Called by the snapshot worker. */
  private void retainFrom(EntryId oldest) {
    try {
      parts.storage.snapshots().retainFrom(group.id(), oldest);
    } catch (IOException e) {
      LOG.warn("group {}: snapshots before {} could not be removed", group.id(), oldest, e);
    }
  }

  /** Gives up when the node stops: a large snapshot must not hold it up. */
  private final class GuardedStream extends FilterOutputStream {
    GuardedStream(OutputStream out) {
      super(out);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      if (parts.stopping) {
        throw new InterruptedIOException("the node stops");
      }
      out.write(bytes, offset, length);
    }
  }
}
