// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import static dev.balsa.raft.model.GatedFeature.ANY_STRING_IN_STATE;

import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.health.UnencodableState.Remedy;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.apply.ApplyReporter;
import dev.balsa.raft.node.apply.GroupMachine;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HeapViews;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.SnapshotSupply;
import dev.balsa.raft.node.durable.CheckpointServer;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.durable.Flusher;
import dev.balsa.raft.node.durable.MachineDirectory;
import dev.balsa.raft.node.durable.Marker;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.request.SnapshotAsk;
import dev.balsa.raft.node.sched.Backoff;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.snapshot.SnapshotSchedule.Reason;
import dev.balsa.raft.node.storage.LogBudget;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes one group's snapshots, when {@link SnapshotSchedule} or a caller asks for one.
 *
 * <p>Viewed by the apply worker, written by the snapshot worker, and decided here. The store takes
 * one at a time, so a fetch waits for one being written and the other way round.
 *
 * <p><b>Threads.</b> The loop's alone, but for {@link #write}.
 */
public final class GroupSnapshots implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** The longest pause before a failed snapshot is retried, in election timeouts. */
  private static final int MAX_RETRY_PAUSE = 60;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupMachine<?> machine;
  private final ApplyReporter reporter;

  private final SnapshotCleaner cleaner;
  private final SnapshotSchedule schedule;
  private final LogBudget budget;
  private final LogTrimmer trimmer;
  private final SnapshotSupply supply;
  private final HeapViews views;

  /** Taken, and not yet reported to the listener; oldest first. */
  private final ArrayDeque<SnapshotMetadata> taken = new ArrayDeque<>(0);

  /** Set by {@link SnapshotInstall} before the group runs. */
  private SnapshotFetcher fetcher;

  // All null if the state is in memory.
  private final DurableMachine durable;
  private final Flusher flusher;
  private final CheckpointServer checkpoints;

  private long begunNanos;

  /** The disk has no room for commands. */
  private boolean isFull;

  private boolean isTaking;
  private boolean isHeld;

  /** Why the snapshot that waits for a state check is due; null if none waits. */
  private Reason deferred;

  private int failures;

  /** Why the last snapshot or state check has failed, if the state's codec was the cause. */
  private volatile @Nullable UnencodableState unencodable;

  /** The index of a snapshot whose file is corrupt or missing; 0 if none is. */
  private long unusable;

  /** Why the one that is being taken was begun. */
  private Reason reason;

  /** Who has asked for one that is not begun yet. */
  private List<SnapshotAsk> asked = new ArrayList<>();

  /** Who waits for the one that is being taken. */
  private List<SnapshotAsk> awaiting = List.of();

  /** After one that could not be written: each attempt takes time and disk space from others. */
  private final Backoff retryPause;

  /** The tick at which that pause is over; {@link Long#MAX_VALUE} if there is none. */
  private long retryAt = Long.MAX_VALUE;

  public GroupSnapshots(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupMachine<?> machine,
      ApplyReporter reporter,
      LogWorker log) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.machine = machine;
    this.reporter = reporter;
    this.supply = new SnapshotSupply(context, group);
    this.durable = machine.durable();
    this.views =
        new HeapViews(context, group.id(), durable == null, this::storedBytes, this::onCheckFailed);
    this.flusher = durable == null ? null : new Flusher(context, group, core, durable);
    this.checkpoints =
        durable == null ? null : new CheckpointServer(context, group, core, durable, supply);
    this.cleaner = new SnapshotCleaner(context, group, log);
    this.retryPause =
        new Backoff(
            (int)
                Math.min(
                    Integer.MAX_VALUE, (long) MAX_RETRY_PAUSE * context.options.electionTicks()));
    this.budget = log.budget();
    budget.addGroup();
    Status status = core.status();
    long snapshotBytes = machine.restoredBytes();
    this.trimmer =
        new LogTrimmer(
            context,
            group,
            core,
            budget,
            cleaner,
            snapshotBytes,
            this::stateBytes,
            this::transferBytes,
            () -> isTaking && failures == 0,
            this::isUnusable);
    this.schedule =
        new SnapshotSchedule(context, budget, trimmer.sizes(), status, status.snapshotIndex());
    schedule.onSize(snapshotBytes);
  }

  /** Null if the state is in memory. For any thread. */
  public CheckpointServer checkpoints() {
    return checkpoints;
  }

  public SnapshotSupply supply() {
    return supply;
  }

  public HeapViews views() {
    return views;
  }

  public LogTrimmer trimmer() {
    return trimmer;
  }

  void shareStoreWith(SnapshotFetcher fetcher) {
    this.fetcher = fetcher;
  }

  /** Whether a fetch has to wait. */
  boolean isStoreBusy() {
    return isTaking || isHeld;
  }

  /** Is notified of a peer's checkpoint that was found corrupt. */
  public interface Rejections {
    void onRejected(long sender, long index);
  }

  public void onRejection(Rejections listener) {
    fetcher.onRejection(listener);
  }

  /** Lets no fetch begin until {@link #resumeFetches}. */
  public void holdFetches() {
    isHeld = true;
  }

  public void resumeFetches() {
    isHeld = false;
    goOn();
  }

  /** Whether a restart would begin with the snapshot that the core names. */
  public boolean isRecorded() {
    return !cleaner.isRecording();
  }

  /** Null if the state is in memory. */
  public DurableMachine durable() {
    return durable;
  }

  /** How many snapshots in a row could not be written. */
  public int failures() {
    return failures;
  }

  /** The same, with the failures to provide or to fetch a snapshot or checkpoint. */
  public int allFailures() {
    return failures + supply.failures() + fetcher.failures();
  }

  /** Null unless the state is known not to encode. For any thread. */
  public @Nullable UnencodableState unencodable() {
    return unencodable;
  }

  /** Only a snapshot is repeated until it succeeds, and so can end the problem. Any thread. */
  private void onCheckFailed(UnencodableState cause) {
    group.post(
        () -> {
          unencodable = cause;
          retryNow();
        });
  }

  private void retryNow() {
    if (!isTaking) {
      retryAt = group.ticks();
      group.touch();
    }
  }

  /** Whether a follower needs a snapshot, and cannot expect one from this member. */
  public boolean cannotServe() {
    boolean cannotTake = failures >= SnapshotSupply.MAX_FAILURES || supply.snapshot.isOverdue();
    boolean lacksOne =
        cannotTake && (core.snapshotWantedAt() > 0 || (durable == null && isUnusable()));
    return (lacksOne || supply.isFailing()) && core.isSnapshotNeeded();
  }

  /** The snapshot at this index could not be read for a follower. */
  public void onSendFailed(long index) {
    // Otherwise a newer one has replaced it.
    if (index == core.status().snapshotIndex()) {
      supply.onFailure(new IOException("the snapshot at index " + index + " cannot be read"));
    }
  }

  @Override
  public boolean hasWork() {
    return !taken.isEmpty();
  }

  /** Only now, so that a listener that asks for the status finds the log compacted. */
  @Override
  public void onStatus(Status status) {
    while (!taken.isEmpty()) {
      context.listener.onSnapshotTaken(group.id(), taken.remove());
    }
  }

  public void onApplied(long applied) {
    schedule.onApplied(applied);
    if (retryAt != Long.MAX_VALUE && hasNeededFeatureLevel()) {
      retryNow();
    }
    takeIfDue();
  }

  /** Whether the state has failed to encode below a level that the log has stated since. */
  private boolean hasNeededFeatureLevel() {
    UnencodableState cause = unencodable;
    HostedMachine control = machine.control();
    return cause != null
        && cause.remedy == Remedy.FEATURE_LEVEL
        && control != null
        && !control.lacksFeatureLevel(ANY_STRING_IN_STATE.level());
  }

  private void takeIfDue() {
    Reason due = asked.isEmpty() ? schedule.due() : Reason.REQUEST;
    if (due != null) {
      maybeTake(due);
    }
  }

  /** All groups of the host together have passed {@code snapshotEveryBytes}. */
  public void onBudgetExceeded() {
    schedule.onBudgetExceeded();
    takeIfDue();
    trimmer.onBudgetExceeded();
  }

  /** The disk will be full soon, or no longer. */
  public void onSpaceLow(boolean low) {
    trimmer.setSpaceLow(low);
    schedule.onSpaceLow(low);
    takeIfDue();
    if (low && schedule.isAutomatic()) {
      trimmer.trim();
    }
  }

  /** On a full disk the next one is due at once, for it lets go of the log. */
  public void onStorageFull(boolean full) {
    if (isFull && !full && !schedule.isAutomatic()) {
      failures = 0; // No retry will show that their cause is gone.
    }
    isFull = full;
    trimmer.setFull(full);
    schedule.onStorageFull(full);
    if (!full && retryAt != Long.MAX_VALUE) {
      // What failed for lack of space need not wait any longer.
      retryAt = group.ticks();
    }
    takeIfDue();
    if (full && schedule.isAutomatic()) {
      trimmer.trim();
    }
  }

  /**
   * Called periodically while the disk is full. Even what followers need is given up now: they can
   * fetch the snapshot, whereas this member can do nothing without space.
   */
  public void makeRoom() {
    schedule.onStorageFull(true);
    takeIfDue();
    if (schedule.isAutomatic()) {
      trimmer.trimAll();
    }
  }

  /** A client wants one of the state as it is now, or later. */
  public void onAsk(SnapshotAsk ask) {
    asked.add(ask);
    takeIfDue();
  }

  private void maybeTake(Reason why) {
    // Until the last record is durable the snapshot before it stays, and the disk need not have
    // space for a third.
    if (isTaking || fetcher.isFetching() || cleaner.isRecording()) {
      return;
    }
    // It would store a replay that may yet prove to be wrong. The next batch asks again.
    HostedMachine control = machine.control();
    if (control != null && control.isComparingWithLastBuild()) {
      return;
    }
    if (!isStateSuspect() && maybeDefer(why)) {
      return;
    }
    awaiting = asked;
    asked = new ArrayList<>();
    if (maybeRefuse()) {
      return;
    }
    isTaking = true;
    supply.snapshot.start();
    reason = why;
    retryAt = Long.MAX_VALUE;
    schedule.onBegun();
    begunNanos = context.clock.nanoTime();
    if (flusher == null) {
      Consumer<Throwable> onRefused =
          cause -> onWriteFailed(core.status().appliedIndex(), "viewing the state", cause);
      group.applies().add(Task.of(() -> reporter.takeSnapshot(views, this::onTaken, onRefused)));
    } else {
      flusher.flush(
          reporter::reportApplied,
          flushed -> onTaken(flushed.index(), flushed.marker()),
          cause -> onWriteFailed(core.status().appliedIndex(), "flushing the database", cause));
    }
  }

  /** A state check is cancelled only for a snapshot that the disk or a member needs. */
  private boolean maybeDefer(Reason why) {
    boolean isUrgent =
        isFull || schedule.isSpaceLow() || why == Reason.PEER || why == Reason.REPAIR;
    if (views.maybeBeginSnapshot(group.ticks(), isUrgent)) {
      deferred = null;
      return false;
    }
    if (deferred == null) {
      group.touch();
    }
    deferred = why;
    return true;
  }

  private void retryDeferred() {
    Reason why = deferred;
    deferred = null;
    maybeTake(why);
    if (deferred == null && !isTaking) {
      views.endSnapshot();
    }
  }

  private boolean isStateSuspect() {
    return core.isRestoring() || group.health().stateFence().isRaised();
  }

  /**
   * While the state is damaged, and to be replaced by the leader's, nobody gets a snapshot of it:
   * the log would begin with that, and the damage outlive a restart.
   */
  private boolean maybeRefuse() {
    if (!isStateSuspect()) {
      return false;
    }
    Refusal refusal = new Refusal(Refusal.Reason.RESTORING, core.status().leader());
    endAwaiting(ask -> ask.refuse(refusal));
    if (failures > 0 && retryAt == Long.MAX_VALUE) {
      // In an idle group nothing else would repeat the retry once the database has reopened.
      retryAt = group.ticks() + context.options.electionTicks();
      group.touch();
    }
    return true;
  }

  /** The state after {@code index} has been viewed. */
  private void onTaken(long index, StateMachine.Snapshot view) {
    if (group.isStopped()) {
      return;
    }
    long latest = core.status().snapshotIndex();
    boolean isRefused = maybeRefuse();
    if (isRefused || (index <= latest && !mayTakeAgain(index))) {
      if (!isRefused && (failures > 0 || unencodable != null) && !isUnusable()) {
        clearFailures(); // The last snapshot covers the whole state.
        group.touch();
      }
      context.snapshotsOf(group.id()).add(Task.of(view::release));
      isTaking = false;
      trimmer.trim();
      onTakingEnded(latest);
      return;
    }
    SnapshotMetadata snapshot = core.snapshotMetadata(index);
    context.snapshotsOf(group.id()).add(Task.of(() -> write(snapshot, view, latest)));
  }

  /** Called by the snapshot worker. */
  private void write(SnapshotMetadata snapshot, StateMachine.Snapshot view, long latest) {
    if (context.state.terminated) {
      // After an abort the directory may have another owner.
      return;
    }
    try {
      SnapshotStore store = context.storage.snapshots();
      // Nothing is fetched meanwhile, so the log cannot come to need one of these.
      store.removeAbove(group.id(), latest);
      long bytes;
      try (SnapshotStore.Sink sink = store.create(group.id(), snapshot)) {
        SnapshotOutput.write(view, sink, () -> context.state.stopping || group.isStopped());
        views.endSnapshot();
        bytes = sink.position();
        sink.commit();
      }
      group.post(() -> onWritten(snapshot, bytes));
    } catch (Exception e) {
      // The log still has everything; it only grows on, until a retry succeeds.
      group.post(() -> onWriteFailed(snapshot.index(), "term " + snapshot.id().term(), e));
    } catch (Error e) {
      group
          .health()
          .fail("the state machine could not write its snapshot at index " + snapshot.index(), e);
    } finally {
      view.release();
    }
  }

  private void onWritten(SnapshotMetadata snapshot, long bytes) {
    if (group.isStopped()) {
      return;
    }
    if (maybeRefuse()) {
      onTakingEnded(core.status().snapshotIndex());
      return;
    }
    clearFailures();
    context.metrics.snapshotBytesWritten.add(bytes);
    context.metrics.snapshotNanos.record(context.clock.nanoTime() - begunNanos);
    schedule.onWritten(snapshot.index(), bytes);
    if (durable != null) {
      durable.replacer().freeReceivedUpTo(snapshot.index());
    }
    if (trimmer.compactTo(snapshot, bytes, reason)) {
      context.metrics.snapshotsTaken.add(1);
      taken.add(snapshot);
    }
    onTakingEnded(snapshot.index());
  }

  private void clearFailures() {
    supply.onSnapshotStored();
    unusable = 0;
    failures = 0;
    unencodable = null;
    retryAt = Long.MAX_VALUE;
    retryPause.end();
  }

  /** What a follower has to fetch if the entries that it needs are dropped. */
  public long stateBytes() {
    return Math.max(schedule.snapshotBytes(), checkpoints == null ? 0 : checkpoints.bytes());
  }

  /** See {@link HeapViews#storedBytes}. */
  private long storedBytes() {
    if (!views.isOnHeap()) {
      return MachineDirectory.dataBytes(context, group.id());
    }
    HostedMachine control = machine.control();
    return schedule.snapshotBytes() - (control == null ? 0 : control.sessionBytes());
  }

  private long transferBytes() {
    return Math.max(stateBytes(), checkpoints == null ? 0 : checkpoints.transferBytes());
  }

  private void onWriteFailed(long index, String detail, Throwable cause) {
    failures++;
    unencodable = UnencodableState.in(cause);
    context.metrics.snapshotFailures.add(1);
    if (!context.state.closing
        && Integer.bitCount(failures) == 1
        && LOG.isWarnEnabled()
        && budget.mayWarn()) {
      LOG.warn(
          "member {}: group {}: cannot write a snapshot at index {}, {} ({}); the log is not compacted until one succeeds; failures in a row: {}",
          member(),
          group.id(),
          index,
          detail,
          reason,
          failures,
          cause);
    }
    group.touch();
    endAwaiting(ask -> ask.fail(cause));
    supply.snapshot.end();
    views.endSnapshot();
    isTaking = false;
    schedule.onFailed(index);
    retryPause.begin(group.ticks());
    retryAt = retryPause.until();
    goOn();
  }

  /** There is one at this index now. */
  private void onTakingEnded(long index) {
    List<SnapshotAsk> answered = awaiting;
    awaiting = List.of();
    supply.snapshot.end();
    views.endSnapshot();
    isTaking = false;
    schedule.onLatest(index);
    schedule.onStorageFull(isFull);
    cleaner.answerLater(answered, index);
    goOn();
  }

  private void endAwaiting(Consumer<SnapshotAsk> ending) {
    for (SnapshotAsk ask : awaiting) {
      group.applies().add(Task.of(() -> ending.accept(ask)));
    }
    awaiting = List.of();
  }

  /** The store has room for another one. */
  void goOn() {
    fetcher.maybeFetch();
    takeIfDue();
  }

  /** None will be taken any more. */
  @Override
  public void stop() {
    Refusal refusal = new Refusal(Refusal.Reason.STOPPED, 0);
    endAwaiting(ask -> ask.refuse(refusal));
    awaiting = asked;
    awaiting.addAll(cleaner.stop());
    endAwaiting(ask -> ask.refuse(refusal));
    schedule.onStopped();
  }

  /** The stopped group leaves the host, and its budget. */
  public void release() {
    schedule.release();
    trimmer.release();
    budget.removeGroup();
  }

  // ---------------------------------------------------------------- repaired

  /** The snapshot that the log begins with, if its file and the state are sound; otherwise null. */
  public SnapshotMetadata servable() {
    Status status = core.status();
    long index = status.snapshotIndex();
    boolean isSound = index > 0 && index != unusable && !core.isRestoring();
    return isSound && status.appliedIndex() >= index ? core.snapshotMetadata(index) : null;
  }

  /** The file of the snapshot at this index is corrupt or missing. */
  public void onUnusable(long index) {
    unusable = index;
  }

  public boolean isUnusable() {
    return unusable > 0 && unusable == core.status().snapshotIndex();
  }

  /** An idle group has no newer state. Below its feature level a marker must not be written. */
  private boolean mayTakeAgain(long index) {
    return isUnusable()
        && index == unusable
        && (durable == null
            || core.snapshotMetadata(index).membership().featureLevel() >= Marker.FEATURE_LEVEL);
  }

  /** Takes a snapshot unless the store is busy or the last one has just failed. */
  public void takeForRepair() {
    if (retryAt == Long.MAX_VALUE) {
      maybeTake(Reason.REPAIR);
    }
  }

  /** Drops the entries up to this index, which the current snapshot includes. */
  public void compactPast(long index) {
    if (servable() != null) {
      trimmer.trimTo(index + 1);
    }
  }

  public boolean isFetching() {
    return fetcher.isFetching();
  }

  /** Whether it declines a recovered group's state; see {@link UnrecoveredWrites}. Any thread. */
  public boolean keepsUnrecoveredWrites() {
    return fetcher.unrecovered.areKept();
  }

  /** A fetched snapshot is on its way to the state machine. */
  void onRestoring(SnapshotMetadata snapshot) {
    clearFailures();
    schedule.onLatest(snapshot.index());
  }

  /** The state machine has restored a snapshot of this size. */
  void onRestored(long bytes) {
    schedule.onSize(bytes);
  }

  @Override
  public long dueTick() {
    if (deferred != null) {
      return EACH_TICK;
    }
    return flusher == null ? retryAt : Math.min(retryAt, flusher.dueTick());
  }

  @Override
  public void onTick(long now) {
    if (flusher != null) {
      flusher.onTick(now);
    }
    if (deferred != null) {
      retryDeferred();
    }
    if (now >= retryAt) {
      retryAt = Long.MAX_VALUE;
      schedule.retry();
      takeIfDue();
    }
    if (retryAt == Long.MAX_VALUE && core.snapshotWantedAt() > 0) {
      maybeTake(Reason.PEER);
    }
  }

  /** This Ready is on its way to the log. */
  public void onReady(Ready ready) {
    SnapshotMetadata reset = ready.persist().reset();
    if (reset != null) {
      schedule.onLatest(reset.index());
    }
    cleaner.onReady(ready);
  }

  /** This Ready is durable. */
  public void onPersisted(long number) {
    if (cleaner.onPersisted(number)) {
      takeIfDue();
    }
  }

  /** The compaction of this Ready is durable, ahead of the rest of it and of earlier Readys. */
  public void onCompactionPersisted(long number) {
    if (cleaner.isRecordedBy(number)) {
      onPersisted(number);
    }
  }

  /** This member, as log lines name it. */
  private String member() {
    return MemberId.text(context.identity.member().id());
  }
}
