// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import static dev.balsa.raft.node.apply.GroupApplier.slice;

import dev.balsa.raft.health.StorageFault;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.context.Suspension;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.durable.Failures;
import dev.balsa.raft.node.durable.Marker;
import dev.balsa.raft.node.machine.EntrySkipper;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LogText;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.SkipId;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a replica back after its state machine has failed, while Raft goes on.
 *
 * <pre>
 * APPLYING     a passing fault, or a failed entry in a database   ROLLING_BACK
 *              a failed entry in memory, or a promised entry      HALTED
 * ROLLING_BACK the database is reopened, or the snapshot loaded   REPLAYING
 * REPLAYING    all that the core has handed out is applied        APPLYING
 *              the failed or a promised entry is next             HALTED
 * HALTED       the group has decided to skip the entry            ROLLING_BACK or REPLAYING
 * any          a peer's snapshot is restored                      APPLYING
 * </pre>
 *
 * <p>The core hands out each entry once. Those that arrive while the replica cannot apply are
 * dropped, and read from the log later. Those that arrive during the replay are held; the core's
 * {@code maxUnappliedBytes} bounds them.
 *
 * <p><b>Threads.</b> The group's apply tasks, unless a method says otherwise.
 */
@NullMarked
final class Recovery<R> {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  static final String SUSPENDED = "the command is committed, and this replica has stopped applying";

  private enum Phase {
    APPLYING,
    ROLLING_BACK,
    REPLAYING,
    HALTED
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Held<R>(List<Entry> entries, Proposal<R> @Nullable [] awaited) {}

  private final GroupApplier<R> applier;
  private final GroupMachine<R> machine;
  private final ApplyReporter reporter;
  private final GroupHealth health;
  private final Suspension suspension;
  private final MachineLoader loader;
  private final SkipLedger ledger;
  private final SkipPolicy policy;
  private final RecoveryDriver driver;
  private final @Nullable EntrySkipper skipper;
  private final ArrayDeque<Held<R>> held = new ArrayDeque<>(0);
  private final WaitingProposals<R> waiting = new WaitingProposals<>();
  private final FullDiskClaims claims = new FullDiskClaims();

  private Phase phase = Phase.APPLYING;

  /** Rises whenever the step that is in flight becomes obsolete. */
  private long step;

  /** The machine may hold a part of a failed batch, or its database may be closed. */
  private boolean isDirty;

  /** Null unless the replica is halted, or on its way back to the entry. */
  private @Nullable ApplyFailure failure;

  /**
   * A failed batch, whose entries are applied one by one: a database may report an error at a later
   * statement or at the commit. Both 0 if there is none.
   */
  private long firstSuspect;

  private long lastSuspect;

  /** Whether the group is expected to skip the failed entry by itself. */
  private boolean isSkipExpected;

  /** Why this state machine object must apply nothing more; null unless a replay has differed. */
  private @Nullable Throwable difference;

  /** Whether that alone keeps the replica halted. */
  private boolean awaitsRestart;

  /** What the database last failed to store, for the operator. */
  private String unstored = "its entries";

  Recovery(
      GroupApplier<R> applier,
      GroupHealth health,
      GroupMachine<R> machine,
      ApplyReporter reporter,
      SkipPolicy policy,
      RecoveryDriver driver) {
    this.applier = applier;
    this.health = health;
    this.suspension = health.suspension();
    this.machine = machine;
    this.reporter = reporter;
    this.loader = machine.loader;
    this.ledger = machine.ledger;
    this.policy = policy;
    this.driver = driver;
    this.skipper = machine.skipper();
  }

  // ---------------------------------------------------------------- entries

  /** Takes entries that cannot simply be applied. */
  void onEntries(List<Entry> entries, Proposal<R> @Nullable [] awaited) {
    if (phase == Phase.REPLAYING) {
      held.add(new Held<>(entries, awaited));
    } else if (suspension.isSuspended()) {
      drop(entries, awaited);
    } else {
      applyInSteps(entries, awaited);
    }
  }

  private void drop(List<Entry> entries, Proposal<R> @Nullable [] awaited) {
    waiting.keepOrEnd(entries, awaited, SUSPENDED);
    // The leader holds back its followers' commit index until it gets a report.
    reporter.reportApplied();
  }

  /** Returns whether all were applied. */
  private boolean applyInSteps(List<Entry> entries, Proposal<R> @Nullable [] awaited) {
    int from = 0;
    boolean isApplied = true;
    while (isApplied && from < entries.size()) {
      Entry next = entries.get(from);
      if (mustHaltAt(next)) {
        if (lastSuspect != 0 || !isFailed(next)) {
          failure = ApplyFailure.ofPromise(skipper, next);
        }
        firstSuspect = lastSuspect = 0;
        enter(Phase.HALTED);
        break;
      }
      int to = from + 1;
      while (to < entries.size() && !isSuspect(next) && !isBoundary(entries.get(to))) {
        to++;
      }
      List<Entry> run = ledger.replaceSkipped(entries.subList(from, to), skipper);
      isApplied = applier.applyNow(run, slice(awaited, from, to));
      from = to;
    }
    if (from < entries.size()) {
      drop(entries.subList(from, entries.size()), slice(awaited, from, entries.size()));
    }
    return isApplied && from == entries.size();
  }

  private boolean mustHaltAt(Entry entry) {
    return ledger.isPromised(entry) || (lastSuspect == 0 && isFailed(entry));
  }

  private boolean isFailed(Entry entry) {
    return failure != null && failure.entry().index() == entry.index();
  }

  private boolean isSuspect(Entry entry) {
    return firstSuspect <= entry.index() && entry.index() <= lastSuspect;
  }

  private boolean isBoundary(Entry entry) {
    return isSuspect(entry) || mustHaltAt(entry);
  }

  /** The machine has applied these entries. */
  void afterBatch(List<Entry> entries) {
    policy.onTried(entries.get(entries.size() - 1).index());
    // After a reported fault they may have read a state without earlier writes, and get no answer.
    compareReplays(suspension.isReported() ? entries.get(0).index() : Long.MAX_VALUE);
  }

  /** No replay begins below the log's snapshot. */
  private void compareReplays(long before) {
    if (skipper != null) {
      skipper.compareReplays(driver.status().snapshotIndex(), before);
    }
  }

  // ---------------------------------------------------------------- failures

  /** Takes the proposals of a batch that has failed. */
  void onBatchLost(List<Entry> entries, Proposal<R> @Nullable [] awaited, String why) {
    if (!mayUseMachine()) {
      waiting.close();
    }
    waiting.keepOrEnd(entries, awaited, why);
    if (isSkipExpected) {
      reporter.reportApplied(); // the followers then learn of the commit at once
    }
  }

  /** The machine has thrown for this batch. Returns false if the group must fail. */
  boolean onApplyFailed(List<Entry> entries, int commands, String what, Throwable cause) {
    long failedIndex = skipper == null ? 0 : skipper.takeFailedIndex();
    boolean isNew =
        policy.onTried(failedIndex > 0 ? failedIndex : entries.get(entries.size() - 1).index());
    isDirty = true;
    if (suspension.isReported()) {
      compareReplays(entries.get(0).index()); // as in afterBatch
    } else if (skipper != null && skipper.hasReplayDiffered()) {
      onReplayDiffered(cause);
      return true;
    }
    DurableMachine durable = machine.durable();
    boolean seemsPassing =
        durable != null && (durable.isWorthRetrying(cause) || suspension.isReported());
    if (seemsPassing && !onlyQuotesFullDisk(entries, failedIndex, cause)) {
      unstored =
          failedIndex > 0 || entries.size() == 1
              ? "entry " + Math.max(failedIndex, entries.get(0).index())
              : "entries %s to %s"
                  .formatted(entries.get(0).index(), entries.get(entries.size() - 1).index());
      reopenLater(cause);
      return true;
    }
    if (skipper == null || failedIndex == 0 || GroupHealth.isFatalToHost(cause)) {
      return false;
    }
    if (failedIndex > 0) {
      Entry failed = entries.get((int) (failedIndex - entries.get(0).index()));
      SkipId decision = skipper.decisionIn(failed.data());
      if (decision != null && !skipper.hasSkipped(decision)) {
        // This replica made no promise, and has applied the entry.
        decide(decision);
        continueAfterDecision();
        return true;
      }
    }
    ApplyFailure found = ApplyFailure.of(skipper, entries, failedIndex, what, cause);
    if (found == null) {
      return false;
    }
    // The search for the entry to blame repeats the first attempt.
    Entry entry = found.entry();
    boolean isFirstAttempt = isNew || (isFailed(entry) && policy.covers(entry.index()));
    isSkipExpected =
        policy.onHalt(entry, skipper.hasCommandThrown(), isFirstAttempt, driver.status());
    if (isSkipExpected) {
      waiting.open();
    }
    failure = found;
    // An entry that only quotes a full disk has been to blame several times already.
    boolean isInDoubt = durable != null && commands > 1 && !seemsPassing;
    firstSuspect = isInDoubt ? entries.get(0).index() : 0;
    lastSuspect = isInDoubt ? entries.get(entries.size() - 1).index() : 0;
    if (durable == null) {
      if (!loader.canRollBack(driver.status().snapshotIndex())) {
        policy.ruleOut("there is no snapshot to return to");
      }
      enter(Phase.HALTED); // followers get the stored snapshot, so the rollback can wait
    } else {
      rollBack();
    }
    return true;
  }

  private boolean onlyQuotesFullDisk(List<Entry> entries, long failedIndex, Throwable cause) {
    // Clients may have seen the effect of an entry that was applied before, so it must not be
    // skipped. A failed commit names no entry, and so has no index above that either.
    if (failedIndex <= Math.max(0, machine.highestApplied())
        || Failures.isTransient(cause)
        || suspension.isReported()) {
      claims.reset();
      return false;
    }
    Entry failed = entries.get((int) (failedIndex - entries.get(0).index()));
    return claims.isRefuted(failed, Objects.requireNonNull(machine.durable()));
  }

  /** Only a new object can store what the clients were told, so this one applies nothing more. */
  private void onReplayDiffered(Throwable cause) {
    difference = cause;
    if (failure != null && failure.isBlamed()) {
      haltUntilRestart(cause); // the operator still sees the entry, and can skip it
    } else {
      failToRollBack(cause);
    }
  }

  /** A query, flush or checkpoint has met a passing fault. For any thread. */
  void report(Throwable cause) {
    if (suspension.report()) {
      health.applies().add(Task.of(() -> onReported(cause)));
    }
  }

  private void onReported(Throwable cause) {
    // Below 0 the database waits for a peer's, and its own index means nothing.
    if (phase != Phase.ROLLING_BACK && machine.applied() >= 0 && mayUseMachine()) {
      isDirty = true;
      unstored = "the entries up to " + machine.applied();
      reopenLater(cause);
    }
    suspension.clearReport();
  }

  private void reopenLater(Throwable cause) {
    boolean isFull = Objects.requireNonNull(machine.durable()).lacksSpace(cause);
    String detail = isFull ? "no disk space to apply " + unstored : "the database is reopening";
    health.faults().set(StorageFault.Step.APPLY, isFull, detail);
    if (phase == Phase.APPLYING || phase == Phase.HALTED) {
      LOG.warn(
          "group {}: the database has failed; this replica serves nothing until it has reopened it",
          health.id(),
          LogText.escape(cause));
    }
    waiting.close();
    enter(Phase.ROLLING_BACK);
    long expected = step;
    driver.afterBackoff(() -> later(expected, this::rollBack));
  }

  // ---------------------------------------------------------------- rolling back

  private void rollBack() {
    enter(Phase.ROLLING_BACK);
    DurableMachine durable = machine.durable();
    if (difference != null) {
      failToRollBack(difference);
    } else if (durable == null) {
      startFromSnapshot();
    } else {
      // In a task of its own, because a slow call must be the last thing that a task does.
      later(
          step, () -> slowly(durable.replacer()::reopen, this::onRolledBack, this::onReopenFailed));
    }
  }

  private void onReopenFailed(Throwable cause) {
    DurableMachine durable = Objects.requireNonNull(machine.durable());
    if (durable.corruption().maybeDiscard(cause)) {
      waiting.close();
      return;
    }
    if (durable.isWorthRetrying(cause)) {
      LOG.debug("group {}: cannot reopen the database yet", health.id(), cause);
      reopenLater(cause);
    } else if (failure == null) {
      failToRollBack(cause);
    } else if (failure.isBlamed() || lastSuspect == 0) {
      haltUntilRestart(cause);
    } else {
      failure.cause().addSuppressed(cause);
      health.fail(failure.what(), failure.cause());
    }
  }

  private void haltUntilRestart(Throwable cause) {
    LOG.warn("group {}: a skip will need a restart: {}", health.id(), cause.toString());
    policy.ruleOut("this replica cannot undo it in place");
    firstSuspect = lastSuspect = 0;
    enter(Phase.HALTED);
  }

  private void failToRollBack(Throwable cause) {
    health.fail("a failed batch could not be undone in place; restart this replica", cause);
  }

  /** Continues from the snapshot that the log begins with. */
  private void startFromSnapshot() {
    long expected = step;
    driver.findSnapshot(snapshot -> later(expected, () -> startFrom(snapshot)));
  }

  private void startFrom(EntryId snapshot) {
    if (snapshot.index() > machine.given) {
      enter(Phase.ROLLING_BACK); // a peer's snapshot has replaced the log, and its restore follows
    } else if (!isDirty && snapshot.index() <= machine.applied()) {
      health.fail(
          "the replay cannot go on",
          new IllegalStateException("the log lacks index " + (machine.applied() + 1)));
    } else {
      slowly(
          () -> load(snapshot),
          this::onRolledBack,
          cause -> {
            if (driver.status().snapshotIndex() > snapshot.index()) {
              startFromSnapshot(); // a newer one has replaced the file
            } else {
              failToRollBack(cause);
            }
          });
    }
  }

  private long load(EntryId snapshot) throws Exception {
    DurableMachine durable = machine.durable();
    if (durable == null) {
      loader.rollBack(snapshot);
      return snapshot.index();
    }
    // Between the marker's index and the snapshot's there are only entries of Raft itself.
    Marker marker = loader.markerOf(snapshot);
    if (marker == null || durable.storedIndex() < marker.machineIndex()) {
      discardState(
          "the reopened database is at index %s, but the log was compacted at index %s"
              .formatted(durable.storedIndex(), snapshot.index()));
    }
    return snapshot.index();
  }

  private void onRolledBack(long index) {
    isDirty = false;
    reporter.onAppliedTo(index);
    if (maybeDiscardDiverged()) {
      enter(Phase.HALTED); // at no entry, until the peer's state is here
    } else {
      enter(Phase.REPLAYING);
      replay();
    }
  }

  /** Has a state replaced that includes an entry which the group has skipped. */
  boolean maybeDiscardDiverged() {
    SkipId wrong = skipper == null ? null : ledger.firstWronglyApplied(machine.applied(), skipper);
    if (wrong != null) {
      discardState("this replica has applied index " + wrong.index() + ", which the group skipped");
    }
    return wrong != null;
  }

  private void discardState(String why) {
    health.stateFence().discard(new StateFence.Reason(false, why));
  }

  // ---------------------------------------------------------------- replaying

  private void replay() {
    while (true) {
      long next = machine.applied() + 1;
      if (failure != null && next > Math.max(lastSuspect, failure.entry().index())) {
        // The database has stored the failed batch, or the failure did not repeat. No entry is to
        // blame, so none may be skipped.
        health.fail(failure.what(), failure.cause());
        enter(Phase.ROLLING_BACK);
        return;
      }
      Held<R> first = held.peek();
      long last = first == null ? machine.given : first.entries.get(0).index() - 1;
      if (next <= last) {
        long expected = step;
        driver.readLog(next, last, entries -> later(expected, () -> onRead(entries)));
        return;
      }
      if (first == null) {
        LOG.info("group {}: this replica applies again, from index {}", health.id(), next);
        enter(Phase.APPLYING);
        return;
      }
      held.remove();
      if (!applyInSteps(first.entries, first.awaited)) {
        dropHeld();
        return;
      }
    }
  }

  private void onRead(List<Entry> entries) {
    if (entries.isEmpty()) {
      startFromSnapshot();
    } else if (applyInSteps(entries, waiting.take(entries))) {
      replay();
    } else {
      dropHeld();
    }
  }

  // ---------------------------------------------------------------- skipping

  /** Calls {@code reply} on any thread, or never if the answer is not known now. */
  void answer(SkipId id, boolean promises, boolean isAutomatic, Consumer<SkipAnswer> reply) {
    if (skipper == null || applier.isOut()) {
      return;
    }
    // A discarded state stays unused, and halted peers can replace it only after the skip.
    boolean isSettled = phase == Phase.HALTED || !suspension.isSuspended() || machine.isFenced();
    if (ledger.isDecided(id) || (!isDirty && !machine.isFenced() && skipper.hasSkipped(id))) {
      reply.accept(SkipAnswer.DECIDED);
    } else if (machine.highestApplied() >= id.index()) {
      // Its clients may have seen the entry's effect.
      reply.accept(SkipAnswer.APPLIED);
    } else if (isAutomatic && !ledger.isPromised(id) && !agreesToSkip(id)) {
      // A replica that is still on its way to the entry answers when it is asked again.
      if (phase == Phase.HALTED && failure != null && failure.entry().index() == id.index()) {
        reply.accept(SkipAnswer.NOT_AUTOMATIC);
      }
    } else if (isSettled && !promises) {
      reply.accept(SkipAnswer.NOT_APPLIED);
    } else if (isSettled) {
      if (isAutomatic && !ledger.isPromised(id)) {
        policy.onPromised(id.index());
      }
      ledger.promise(
          id,
          driver.status().firstIndex(),
          isStored -> reply.accept(isStored ? SkipAnswer.PROMISED : SkipAnswer.CANNOT_STORE));
      if (phase == Phase.HALTED) {
        publish();
      }
    }
  }

  private boolean agreesToSkip(SkipId id) {
    return phase == Phase.HALTED
        && failure != null
        && id.names(failure.entry())
        && mayUseMachine()
        && policy.agreesTo(failure.entry(), driver.status());
  }

  /** The automatic skip of this entry has not succeeded, so the halt becomes visible. */
  void onSkipDelayed(SkipId id) {
    if (isSkipExpected && failure != null && id.names(failure.entry())) {
      isSkipExpected = false;
      publish();
    }
  }

  private void decide(SkipId id) {
    ledger.decide(id, driver.status().firstIndex());
    compareReplays(id.index()); // later entries now meet another state
  }

  /** This decision is committed. */
  void onDecision(SkipId id) {
    if (ledger.isDecided(id)) {
      return;
    }
    decide(id);
    if (failure != null && id.index() <= failure.entry().index() && mayUseMachine()) {
      policy.onSkipped(id.index(), failure.cause());
      if (difference == null) {
        continueAfterDecision();
      } else {
        awaitRestart(failure, difference);
      }
    }
  }

  /** Stays halted instead of failing, because the replicas that go on may need this one's vote. */
  private void awaitRestart(ApplyFailure skipped, Throwable cause) {
    String what = "the entry is skipped, but this replica applies nothing until it is restarted";
    LOG.error("group {}: {}", health.id(), what, LogText.escape(cause));
    failure = new ApplyFailure(skipped.entry(), skipped.command(), what, cause, true);
    awaitsRestart = true;
    publish();
  }

  private void continueAfterDecision() {
    failure = null;
    firstSuspect = lastSuspect = 0;
    if (isDirty) {
      rollBack();
    } else {
      onRolledBack(machine.applied());
    }
  }

  // ---------------------------------------------------------------- phases

  /** A peer's snapshot is about to replace the state. Returns false if the group has failed. */
  boolean onRestoring() {
    if (phase == Phase.HALTED && isDirty && machine.durable() != null) {
      // Such a machine may keep the failed command's pending writes through an install.
      failToRollBack(Objects.requireNonNull(failure).cause());
      return false;
    }
    waiting.close();
    if (phase != Phase.APPLYING) {
      enter(Phase.ROLLING_BACK);
    }
    return true;
  }

  void onRestored() {
    failure = null;
    firstSuspect = lastSuspect = 0;
    isDirty = false;
    maybeDiscardDiverged();
    if (phase != Phase.APPLYING) {
      enter(Phase.APPLYING);
    }
  }

  private void enter(Phase next) {
    phase = next;
    step++;
    if (next == Phase.APPLYING || next == Phase.HALTED) {
      health.faults().clear(StorageFault.Step.APPLY);
    }
    if (next != Phase.REPLAYING) {
      dropHeld();
    }
    publish();
  }

  private void publish() {
    if (phase == Phase.APPLYING) {
      suspension.resume();
    } else {
      suspension.suspend(
          failure == null ? null : haltAt(failure), phase == Phase.HALTED && !isDirty);
    }
    if (phase == Phase.APPLYING || suspension.halt() != null || machine.isFenced()) {
      waiting.close();
    }
    driver.onSuspensionChanged(phase != Phase.APPLYING);
    applier.onSuspensionChanged();
  }

  private Suspension.Halt haltAt(ApplyFailure current) {
    boolean isAutomatic = policy.covers(current.entry().index());
    return current.toHalt(
        health.id(),
        ledger.isPromised(current.entry()),
        isAutomatic && phase == Phase.HALTED,
        isAutomatic && isSkipExpected,
        awaitsRestart);
  }

  /** Whether the halted entry is final: the replica is not still looking for it. */
  boolean isHalted() {
    return phase == Phase.HALTED;
  }

  /** Ends the proposals that wait for the replay. */
  private void dropHeld() {
    while (!held.isEmpty()) {
      Held<R> batch = held.remove();
      drop(batch.entries, batch.awaited);
    }
  }

  void stop() {
    waiting.close();
    if (phase == Phase.REPLAYING) {
      phase = Phase.ROLLING_BACK;
      dropHeld();
    }
  }

  private boolean mayUseMachine() {
    return !applier.isOut() && !machine.isFenced();
  }

  /** Runs the action as an apply task, unless its step is obsolete by then. For any thread. */
  private void later(long expected, Runnable action) {
    health
        .applies()
        .add(
            new Task() {
              @Override
              public void run() {
                runIfCurrent(expected, action);
              }

              @Override
              public boolean mayTakeLong() {
                return true;
              }
            });
  }

  private void runIfCurrent(long expected, Runnable action) {
    if (step != expected) {
      return;
    }
    if (mayUseMachine()) {
      action.run();
    } else {
      stop();
    }
  }

  /** Ends an apply task with a call that returns the machine's new index. */
  private void slowly(Callable<Long> call, Consumer<Long> onDone, Consumer<Throwable> onFailed) {
    long expected = step;
    AtomicReference<Runnable> outcome = new AtomicReference<>(() -> {});
    health.runInstall(
        () -> {
          try {
            long index = call.call();
            outcome.set(() -> onDone.accept(index));
          } catch (Throwable e) {
            outcome.set(() -> onFailed.accept(e));
          }
        },
        () -> runIfCurrent(expected, Objects.requireNonNull(outcome.get())));
  }
}
