// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.LogRetention.Trailing;
import dev.balsa.raft.node.SnapshotSchedule.Reason;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One group's snapshots: taken when {@link SnapshotSchedule} says so, fetched when the leader
 * offers one, and removed when none can need them.
 *
 * <p>Viewed by the apply worker, written by the snapshot worker, fetched by the transport, and
 * decided here. The store takes one at a time, so a fetch waits for one being written and the other
 * way round.
 *
 * <p><b>Threads.</b> The loop's alone, but for {@link #write}.
 */
final class GroupSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

  /** The longest pause before a failed snapshot is retried, in election timeouts. */
  private static final int MAX_RETRY_PAUSE = 60;

  private final HostParts parts;
  private final GroupLoop<?> group;
  private final RawNode raw;
  private final SnapshotSchedule schedule;
  private final LogBudget budget;
  private final EntrySizes sizes = new EntrySizes();
  private final LogRetention retention;

  /** The disk has no room for commands. */
  private boolean isFull;

  private boolean isSpaceLow;

  /** The log was found to retain too much at the start. */
  private boolean isTrimDue;

  /** One is being taken here, fetched from a leader, or neither. */
  private boolean isTaking;

  private boolean isFetching;

  private int failures;

  /** Why the one that is being taken was begun. */
  private Reason reason;

  /** Who has asked for one that is not begun yet. */
  private List<SnapshotAsk> asked = new ArrayList<>();

  /** Who waits for the one that is being taken. */
  private List<SnapshotAsk> awaiting = List.of();

  /** Who has got a snapshot, and waits until the disk space that it frees is released. */
  private final List<Answer> answers = new ArrayList<>();

  private record Answer(SnapshotAsk ask, long index) {}

  /** How many of the first answers wait only for a release that has begun. */
  private int releasing;

  /** To be fetched next, null if none. */
  private SnapshotFetch wanted;

  /** Could not be fetched; the core is told when the pause is over, and a leader offers anew. */
  private SnapshotFetch failed;

  private final Backoff pause;

  /** After one that could not be written: each attempt takes time and disk space from others. */
  private final Backoff retryPause;

  /** The tick at which that pause is over; {@link Long#MAX_VALUE} if there is none. */
  private long retryAt = Long.MAX_VALUE;

  /** Why the last fetch failed; told once, not with each attempt. */
  private String lastFailure;

  /** The core has compacted its log, and no Ready has carried the record of that yet. */
  private boolean isRecordDue;

  /** The snapshot of the latest record that is on its way to the log; null if there is none. */
  private EntryId recorded;

  /** The Ready that carries that record. */
  private long recordedBy;

  GroupSnapshots(HostParts parts, GroupLoop<?> group, RawNode raw, long snapshotIndex) {
    this.parts = parts;
    this.group = group;
    this.raw = raw;
    this.pause = new Backoff(parts.options.electionTicks());
    this.retryPause =
        new Backoff(
            (int)
                Math.min(
                    Integer.MAX_VALUE, (long) MAX_RETRY_PAUSE * parts.options.electionTicks()));
    this.budget = parts.log.budget();
    budget.addGroup();
    Status status = raw.status();
    long snapshotBytes = group.applier().restoredBytes();
    this.retention = new LogRetention(parts.options, budget, sizes);
    this.isTrimDue = retention.recover(parts.storage, status, snapshotBytes);
    this.schedule = new SnapshotSchedule(parts, budget, sizes, status, snapshotIndex);
    schedule.onSize(snapshotBytes);
  }

  /** How many snapshots in a row could not be written. */
  int failures() {
    return failures;
  }

  // ---------------------------------------------------------------- taken here

  /** These entries are on their way to the state machine. */
  void onCommitted(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      sizes.add(entries.get(i).bytes());
    }
  }

  void onApplied(long applied) {
    schedule.onApplied(applied);
    takeIfDue();
  }

  private void takeIfDue() {
    Reason due = asked.isEmpty() ? schedule.due() : Reason.REQUEST;
    if (due != null) {
      maybeTake(due);
    }
  }

  /** All groups of the host together have passed {@code snapshotEveryBytes}. */
  void onBudgetExceeded() {
    schedule.onBudgetExceeded();
    takeIfDue();
    if (retention.exceedsShare()) {
      // It may have been busy once. What it keeps beyond its share goes to those that are now.
      maybeTrim(Trailing.SHARE);
    }
  }

  /** The disk will be full soon, or no longer. */
  void onSpaceLow(boolean low) {
    isSpaceLow = low;
    schedule.onSpaceLow(low);
    takeIfDue();
    if (low && schedule.isAutomatic()) {
      maybeTrim(Trailing.NONE);
    }
  }

  /** On a full disk the next one is due at once, for it lets go of the log. */
  void onStorageFull(boolean full) {
    isFull = full;
    schedule.onStorageFull(full);
    if (!full && retryAt != Long.MAX_VALUE) {
      // What failed for lack of space need not wait any longer.
      retryAt = group.host().ticks();
    }
    takeIfDue();
    if (full && schedule.isAutomatic()) {
      maybeTrim(Trailing.NONE);
    }
  }

  /**
   * Called periodically while the disk is full. Even what followers need is given up now: they can
   * fetch the snapshot, whereas this member can do nothing without space.
   */
  void makeRoom() {
    schedule.onStorageFull(true);
    takeIfDue();
    Status status = raw.status();
    if (schedule.isAutomatic() && mayTrim(status)) {
      trim(status, status.snapshotIndex() + 1);
    }
  }

  /** A client wants one of the state as it is now, or later. */
  void onAsk(SnapshotAsk ask) {
    asked.add(ask);
    takeIfDue();
  }

  private void maybeTake(Reason why) {
    // Until the last record is durable the snapshot before it stays, and the disk need not have
    // space for a third.
    if (isTaking || isFetching || isRecording()) {
      return;
    }
    awaiting = asked;
    asked = new ArrayList<>();
    if (maybeRefuse()) {
      return;
    }
    isTaking = true;
    reason = why;
    retryAt = Long.MAX_VALUE;
    schedule.onBegun();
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
    long latest = raw.status().snapshotIndex();
    if (maybeRefuse() || index <= latest) {
      isTaking = false;
      maybeTrim(trailing());
      onTakingEnded(latest);
      return;
    }
    SnapshotMetadata snapshot = raw.snapshotMetadata(index);
    parts.snapshots.add(Task.of(() -> write(snapshot, view, latest)));
  }

  /** Called by the snapshot worker. */
  private void write(SnapshotMetadata snapshot, StateMachine.Snapshot view, long latest) {
    if (parts.terminated) {
      // After an abort the directory may have another owner.
      return;
    }
    try {
      SnapshotStore store = parts.storage.snapshots();
      // Nothing is fetched meanwhile, so the log cannot come to need one of these.
      store.removeAbove(group.id(), latest);
      long bytes;
      try (SnapshotStore.Sink sink = store.create(group.id(), snapshot)) {
        SnapshotOutput.write(view, sink, () -> parts.stopping);
        bytes = sink.position();
        sink.commit();
      }
      group.post(() -> onWritten(snapshot, bytes));
    } catch (Exception e) {
      // The log still has everything; it only grows on, until a retry succeeds.
      group.post(() -> onWriteFailed(snapshot, e));
    } catch (Error e) {
      group
          .health()
          .fail("the state machine could not write its snapshot at index " + snapshot.index(), e);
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
    clearFailures();
    schedule.onWritten(snapshot.index(), bytes);
    Status status = raw.status();
    long first = retention.firstIndexToKeep(status, snapshot.index(), bytes, trailing());
    long droppedBytes = sizes.between(status.firstIndex() - 1, first - 1);
    if (compact(snapshot, first)) {
      if (LOG.isInfoEnabled()) {
        LOG.info(
            "member {}: group {}: took a snapshot at index {}, term {}, {} bytes ({}); compacted {} entries, {} bytes; the log starts at index {}",
            member(),
            group.id(),
            snapshot.index(),
            snapshot.id().term(),
            bytes,
            reason,
            first - status.firstIndex(),
            droppedBytes,
            first);
      }
      parts.metrics.snapshotsTaken.add(1);
      parts.listener.onSnapshotTaken(group.id(), snapshot);
    }
    onTakingEnded(snapshot.index());
  }

  private void clearFailures() {
    failures = 0;
    retryAt = Long.MAX_VALUE;
    retryPause.end();
  }

  /** Near a full disk there is no trailing part: it may be all that fills it. */
  private Trailing trailing() {
    return isFull || isSpaceLow ? Trailing.NONE : Trailing.ALL;
  }

  private boolean compact(SnapshotMetadata snapshot, long first) {
    group.touch();
    if (!raw.compact(snapshot, first)) {
      return false;
    }
    isRecordDue = true;
    retention.onCompacted(snapshot.index(), first);
    return true;
  }

  /** Drops entries below the current snapshot that need not be kept any more. */
  private void maybeTrim(Trailing trailing) {
    Status status = raw.status();
    // One that is being taken drops them anyway, unless it fails again.
    if (mayTrim(status) && (!isTaking || failures > 0)) {
      long bytes = schedule.snapshotBytes();
      trim(status, retention.firstIndexToKeep(status, status.snapshotIndex(), bytes, trailing));
    }
  }

  private boolean mayTrim(Status status) {
    return status.firstIndex() <= status.snapshotIndex() && !raw.isRestoring();
  }

  private void trim(Status status, long first) {
    if (first > status.firstIndex()
        && compact(raw.snapshotMetadata(status.snapshotIndex()), first)
        && LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: compacted {} entries below the snapshot at index {}; the log starts at index {}",
          member(),
          group.id(),
          first - status.firstIndex(),
          status.snapshotIndex(),
          first);
    }
  }

  private void onWriteFailed(SnapshotMetadata snapshot, Exception cause) {
    failures++;
    parts.metrics.snapshotFailures.add(1);
    if (!parts.closing
        && Integer.bitCount(failures) == 1
        && LOG.isWarnEnabled()
        && budget.mayWarn()) {
      LOG.warn(
          "member {}: group {}: cannot write a snapshot at index {}, term {} ({}); the log is not compacted until one succeeds; failures in a row: {}",
          member(),
          group.id(),
          snapshot.index(),
          snapshot.id().term(),
          reason,
          failures,
          cause);
    }
    group.touch();
    endAwaiting(ask -> ask.fail(cause));
    isTaking = false;
    schedule.onFailed(snapshot.index());
    retryPause.begin(group.host().ticks());
    retryAt = retryPause.until();
    goOn();
  }

  /** There is one at this index now. */
  private void onTakingEnded(long index) {
    for (SnapshotAsk ask : awaiting) {
      answers.add(new Answer(ask, index));
    }
    awaiting = List.of();
    isTaking = false;
    schedule.onLatest(index);
    schedule.onStorageFull(isFull);
    if (!isRecording()) {
      release(null);
    }
    goOn();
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
    takeIfDue();
  }

  /** None will be taken any more. */
  void stop(Refusal refusal) {
    endAwaiting(ask -> ask.refuse(refusal));
    awaiting = asked;
    answers.forEach(answer -> awaiting.add(answer.ask()));
    answers.clear();
    endAwaiting(ask -> ask.refuse(refusal));
    schedule.onStopped();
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
    // A repair holds on to a fetched snapshot that the log does not refer to yet.
    long latest = raw.isRestoring() ? Long.MAX_VALUE : raw.status().snapshotIndex();
    if (lastFailure == null && LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: fetching the snapshot at index {}, term {} from member {} ({})",
          member(),
          group.id(),
          fetch.snapshot().index(),
          fetch.snapshot().id().term(),
          fetch.from(),
          raw.isRestoring()
              ? "restoreFromLeader() called"
              : "the leader has compacted entries that this member lacks");
    }
    parts.transport.fetchSnapshot(
        new Transport.SnapshotRequest(group.id(), fetch.from(), fetch.snapshot().id()),
        new Transport.SnapshotReceiver() {
          private volatile long bytes;

          @Override
          public SnapshotStore.Sink begin(long size, long digest) throws IOException {
            bytes = size;
            parts.storage.snapshots().removeAbove(group.id(), latest);
            return parts.storage.snapshots().receive(group.id(), fetch.snapshot(), size, digest);
          }

          @Override
          public void onComplete() {
            group.post(() -> onFetched(fetch, bytes));
          }

          @Override
          public void onFailure(Throwable cause) {
            group.post(() -> onFetchFailed(fetch, cause));
          }
        });
  }

  private void onFetched(SnapshotFetch fetch, long bytes) {
    if (LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: fetched the snapshot at index {}, term {}, {} bytes from member {}",
          member(),
          group.id(),
          fetch.snapshot().index(),
          fetch.snapshot().id().term(),
          bytes,
          fetch.from());
    }
    isFetching = false;
    lastFailure = null;
    pause.end();
    if (!group.isStopped()) {
      group.touch();
      raw.onSnapshotReceived(fetch.snapshot());
      goOn();
    }
  }

  /** A fetched snapshot is on its way to the state machine. */
  void onRestoring(SnapshotMetadata snapshot) {
    retention.onRestoring(snapshot.index());
    clearFailures();
    schedule.onLatest(snapshot.index());
  }

  /** The state machine has restored it. */
  void onRestored(SnapshotMetadata snapshot, long bytes) {
    schedule.onSize(bytes);
    if (LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: installed the snapshot at index {}, term {}, {} bytes",
          member(),
          group.id(),
          snapshot.index(),
          snapshot.id().term(),
          bytes);
    }
  }

  private void onFetchFailed(SnapshotFetch fetch, Throwable cause) {
    isFetching = false;
    if (!group.isStopped()) {
      String why = "from member " + fetch.from() + ": " + cause;
      if (!why.equals(lastFailure)) {
        LOG.warn(
            "member {}: group {}: cannot fetch the snapshot at index {}, term {} {}",
            member(),
            group.id(),
            fetch.snapshot().index(),
            fetch.snapshot().id().term(),
            why);
      }
      lastFailure = why;
      group.touch();
      failed = fetch;
      pause.begin(group.host().ticks());
      maybeEndPause();
      goOn();
    }
  }

  /** The next tick at which {@link #onTick} has something to do. */
  long dueTick() {
    return isTrimDue ? 0 : Math.min(retryAt, failed == null ? Long.MAX_VALUE : pause.until());
  }

  void onTick(long now) {
    if (isTrimDue) {
      isTrimDue = false;
      maybeTrim(trailing());
    }
    if (failed != null && now >= pause.until()) {
      SnapshotFetch fetch = failed;
      failed = null;
      if (wanted == null) {
        raw.onSnapshotFailed(fetch.snapshot().id());
      }
      // Else the core has been offered another one meanwhile, and waits for that.
      maybeFetch();
    }
    if (now >= retryAt) {
      retryAt = Long.MAX_VALUE;
      schedule.retry();
      takeIfDue();
    }
    if (retryAt == Long.MAX_VALUE && raw.snapshotWantedAt() > 0) {
      maybeTake(Reason.PEER);
    }
  }

  // ---------------------------------------------------------------- removed

  private boolean isRecording() {
    return isRecordDue || recorded != null;
  }

  /** This Ready is on its way to the log. */
  void onReady(Ready ready) {
    Persist persist = ready.persist();
    if (persist.reset() != null) {
      recorded = persist.reset().id();
      schedule.onLatest(recorded.index());
    } else if (persist.compaction() != null) {
      recorded = persist.compaction().snapshot().id();
    } else {
      return;
    }
    isRecordDue = false;
    recordedBy = ready.number();
  }

  /**
   * This Ready is durable. Older snapshots may go only when the record of a newer one is: after a
   * crash the log would otherwise begin with a snapshot that is gone.
   */
  void onPersisted(long number) {
    if (recorded != null && number >= recordedBy) {
      EntryId oldest = recorded;
      recorded = null;
      release(oldest);
      takeIfDue();
    }
  }

  /** The compaction of this Ready is durable, ahead of the rest of it and of earlier Readys. */
  void onCompactionPersisted(long number) {
    if (number == recordedBy) {
      onPersisted(number);
    }
  }

  /**
   * Removes the snapshots before {@code oldest}, unless that is null, and then answers those who
   * asked for a snapshot, once the log engine has released its files as well.
   */
  private void release(EntryId oldest) {
    int count = isRecordDue ? 0 : answers.size() - releasing;
    if (oldest == null && count == 0) {
      return;
    }
    releasing += count;
    Runnable removal =
        () -> {
          if (oldest != null) {
            retainFrom(oldest);
          }
          if (count > 0) {
            parts.log.releaseSpace(() -> group.post(() -> answer(count)));
          }
        };
    // By way of the state machine's queue, where it may still wait to be restored from an older
    // one: it would find that gone, and the member would stop.
    parts.applies.add(Task.of(() -> parts.snapshots.add(Task.of(removal))));
  }

  private void answer(int count) {
    List<Answer> done = answers.subList(0, count);
    for (Answer answer : done) {
      parts.applies.add(Task.of(() -> answer.ask().succeed(answer.index())));
    }
    done.clear();
    releasing -= count;
  }

  /** Called by the snapshot worker. */
  private void retainFrom(EntryId oldest) {
    try {
      parts.storage.snapshots().retainFrom(group.id(), oldest);
    } catch (IOException e) {
      LOG.warn("group {}: snapshots before {} could not be removed", group.id(), oldest, e);
    }
  }

  /** This member, as log lines name it. */
  private String member() {
    return MemberId.text(parts.identity.member().id());
  }
}
