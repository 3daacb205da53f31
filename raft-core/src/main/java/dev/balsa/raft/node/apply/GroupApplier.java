// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.admission.CommandAdmission;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.machine.EntrySkipper;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LogText;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.spi.StateMachine;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies one group's committed entries to its state machine, and ends their proposals.
 *
 * <p><b>Threads.</b> The apply worker's alone, but for the constructor and {@link #start}.
 *
 * @param <R> what applying a command results in
 */
public final class GroupApplier<R> {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final String STOPPED = "the node stopped before the command was applied here";

  private static final String REPLACED = "this member's state is being replaced by a peer's";

  private final HostContext context;
  private final GroupHandle group;
  private final GroupHealth health;
  private final RecoveryDriver driver;
  private @Nullable Consumer<Status> results;
  private final GroupMachine<R> machine;
  private final StateMachine<R> stateMachine;
  private final ApplyReporter reporter;
  private final CommandAdmission admission;
  private final Runnable onChange;
  private final ReadServer reads;
  private final Recovery<R> recovery;
  private final CommandTimes times;
  private final BatchCost batchCost = new BatchCost();

  /** Null if the state is in memory. */
  private final DurableMachine durable;

  /** Null unless the machine is typed and durable. */
  private final OpenTransaction transaction;

  /**
   * Creates the applier, with the server of its reads.
   *
   * @param admission learns how long entries take
   * @param readClock the time that reads see, in milliseconds since the epoch
   * @param onChange runs after a batch, a restore, and a change of the suspension
   */
  public GroupApplier(
      HostContext context,
      GroupHandle group,
      GroupMachine<R> machine,
      ApplyReporter reporter,
      CommandAdmission admission,
      RecoveryDriver driver,
      LongSupplier readClock,
      Runnable onChange) {
    this.context = context;
    this.group = group;
    this.health = group.health();
    this.driver = driver;
    this.machine = machine;
    this.stateMachine = machine.stateMachine;
    this.durable = machine.durable();
    this.reporter = reporter;
    this.admission = admission;
    this.onChange = onChange;
    this.times = new CommandTimes(context, health.id(), machine.control());
    this.transaction =
        HostedMachine.find(stateMachine)
            .filter(control -> durable != null)
            .flatMap(HostedMachine::transactions)
            .map(open -> new OpenTransaction(context, health, open, this::onCommitFailed))
            .orElse(null);
    this.reads = new ReadServer(context, group, machine, transaction, readClock);
    SkipPolicy policy = new SkipPolicy(context, health.id(), driver.status().last());
    this.recovery = new Recovery<>(this, health, machine, reporter, policy, driver);
  }

  /** Called once, when all parts of the group exist. */
  public void start(Founding founding) {
    machine.ledger.keepOnly(founding.id());
    HostedMachine control = machine.control();
    if (durable == null && control != null && context.options.checkRelease()) {
      results =
          control.compareWithLastBuild(context, health.id(), founding.id(), machine.applied());
    }
    if (durable != null) {
      durable.commitWith(this::commit);
      durable.corruption().onTransientFailure(recovery::report);
    }
    if (!machine.ledger.isEmpty()) {
      health.applies().add(Task.of(recovery::maybeDiscardDiverged));
    }
  }

  /** For any thread. */
  public ReadServer reads() {
    return reads;
  }

  /** Commits the database's open transaction, if any. Returns false if that has failed. */
  public boolean commit() {
    return transaction == null || transaction.commit();
  }

  /** The part that commits an idle database's transaction; null if the group needs none. */
  public GroupPart idleCommits() {
    return transaction;
  }

  /** The transaction is lost, so nothing may be served until its batches are applied again. */
  private void onCommitFailed(Throwable cause) {
    if (group.isOut()) {
      LOG.warn("group {}: cannot commit; the next start replays the log", health.id(), cause);
    } else if (!durable.corruption().maybeDiscard(cause)) {
      if (durable.isWorthRetrying(cause)) {
        recovery.report(cause);
      } else {
        health.fail("the state machine could not commit up to index " + machine.applied(), cause);
      }
    }
  }

  boolean isOut() {
    return group.isOut();
  }

  /** To apply these entries; {@code awaited} says who waits for which, null if nobody. */
  public Task applying(List<Entry> entries, Proposal<R>[] awaited) {
    return new Task() {
      @Override
      public void run() {
        apply(entries, awaited);
      }

      @Override
      public boolean mayTakeLong() {
        return GroupApplier.this.mayTakeLong(new CommandBatch<>(entries, awaited));
      }
    };
  }

  private boolean mayTakeLong(CommandBatch<R> batch) {
    if (health.suspension().isSuspended()) {
      return false;
    }
    try {
      return batch.size() > 0
          && !health.hasFailed()
          && !machine.isFenced()
          && (stateMachine.mayTakeLong(batch) || hasMigration(batch));
    } catch (Throwable e) {
      // To apply it will fail as well, and that is told. Were this to leave, nobody would end the
      // futures that wait for the batch.
      return false;
    }
  }

  /** On the loop's thread it would stop the heartbeats. */
  private boolean hasMigration(CommandBatch<R> batch) {
    HostedMachine control = machine.control();
    for (int i = 0; control != null && i < batch.size(); i++) {
      if (control.isMigration(batch.commandNoCopy(i))) {
        return true;
      }
    }
    return false;
  }

  /** Applies these entries; {@code awaited} says who waits for which, null if nobody. */
  void apply(List<Entry> entries, Proposal<R>[] awaited) {
    if (machine.given == 0 && durable == null && machine.skipper() != null) {
      machine.loader.keepInitialState();
    }
    machine.given = entries.get(entries.size() - 1).index();
    if (health.suspension().isSuspended() || machine.ledger.concerns(entries)) {
      recovery.onEntries(entries, awaited);
    } else {
      applyNow(entries, awaited);
    }
  }

  /** Returns whether the entries were applied. Either way, it ends the proposals. */
  boolean applyNow(List<Entry> entries, Proposal<R>[] awaited) {
    HostedMachine control = machine.control();
    boolean mayEndEarly = control != null && control.allowsEarlyEnd(stateMachine);
    int count = entries.size();
    for (int from = 0; from < count; ) {
      int limit = mayEndEarly ? BatchSlicer.MAX_ENTRIES : reporter.slicer.maxEntries();
      int to = Math.min(count, from + limit);
      int done = applyBatch(entries.subList(from, to), slice(awaited, from, to), mayEndEarly);
      if (done == 0) {
        if (to < count) {
          recovery.onBatchLost(
              entries.subList(to, count), slice(awaited, to, count), Recovery.SUSPENDED);
        }
        return false;
      }
      from += done;
    }
    return true;
  }

  static <R> Proposal<R>[] slice(Proposal<R>[] all, int from, int to) {
    return all == null || to - from == all.length ? all : Arrays.copyOfRange(all, from, to);
  }

  /** Returns how many of the entries it has applied. If none, it has ended all their proposals. */
  private int applyBatch(List<Entry> entries, Proposal<R>[] awaited, boolean mayEndEarly) {
    CommandBatch<R> batch = new CommandBatch<>(entries, awaited);
    if (health.hasFailed() || machine.isFenced()) {
      batch.endUnknown(health.hasFailed() ? STOPPED : REPLACED);
      return 0;
    }
    if (health.suspension().isReported()) {
      // A commit on top of a lost transaction would store an index without its writes.
      batch.endUnknown(Recovery.SUSPENDED);
      return 0;
    }
    boolean isReportOverdue;
    try {
      GroupMachine.requireIntact(entries);
      isReportOverdue = batch.size() > 0 && applyCommands(batch, mayEndEarly);
    } catch (Throwable e) {
      recovery.onBatchLost(
          entries, awaited, onApplyFailed(entries.subList(0, batch.length()), batch, e));
      return 0;
    }
    recovery.afterBatch(entries.subList(0, batch.length()));
    if (health.suspension().isReported()) {
      // The database may have lost writes that these commands read. The reopening follows.
      batch.endUnknown(Recovery.SUSPENDED);
      return 0;
    }
    context.metrics.entriesApplied.add(batch.length());
    reporter.onAppliedTo(batch.lastIndex());
    // The finding may have been applied since these commands were accepted.
    if (awaited != null && group.condition().has(Limit.ODD)) {
      batch.endUsersUnknown(
          "this member's state differs from that of a majority; use another member");
    }
    batch.succeed();
    if (isReportOverdue && context.applyPool == null) {
      reporter.reportApplied(); // the worker reports only when its queue is empty
    }
    reads.servePark();
    onChange.run();
    return batch.length();
  }

  /** Returns whether the machine has worked for so long that its progress should be reported. */
  private boolean applyCommands(CommandBatch<R> batch, boolean mayEndEarly) {
    if (durable != null) {
      durable.onApplying(batch);
    }
    long before = context.clock.nanoTime();
    if (transaction != null) {
      transaction.beforeBatch(before);
    }
    EntrySkipper typed = machine.skipper();
    if (typed != null) {
      batch.timeCommands(context.clock, before, mayEndEarly, health.activity(), times);
    } else {
      batch.makeRoom();
    }
    int offered = batch.length();
    // A machine on bytes may apply many commands in one step.
    health.activity().enter(before, typed != null || batch.size() == 1);
    try {
      stateMachine.apply(batch);
    } finally {
      health.activity().leave();
    }
    long elapsed = context.clock.nanoTime() - before;
    if (durable != null && batch.length() < offered) {
      durable.onApplying(batch); // or a flush would expect the entries that were left out
    }
    batch.reportCosts(admission, machine.control(), batchCost, elapsed, before + elapsed);
    context.metrics.applyNanos.record(elapsed);
    times.onApplied(batch, typed, before, elapsed);
    if (transaction != null) {
      transaction.afterBatch(elapsed);
    }
    return reporter.slicer.onApplied(batch.length(), elapsed);
  }

  /** Returns why the batch's proposals have no outcome. */
  private String onApplyFailed(List<Entry> entries, CommandBatch<R> batch, Throwable cause) {
    if (durable != null && durable.corruption().maybeDiscard(cause)) {
      return REPLACED;
    }
    String what = "the state machine could not apply " + batch.describePosition();
    try {
      if (recovery.onApplyFailed(entries, batch.size(), what, cause)) {
        return Recovery.SUSPENDED;
      }
    } catch (Throwable e) {
      // From the user's codec or toString.
      LOG.warn("group {}: cannot halt at the failed entry", health.id(), LogText.escape(e));
    }
    health.fail(what, cause);
    return STOPPED;
  }

  /** Returns whether a peer's snapshot may replace the state now. */
  boolean onRestoring() {
    return recovery.onRestoring();
  }

  void onRestored(long index) {
    reporter.onAppliedTo(index);
    recovery.onRestored();
    reads.servePark();
    onChange.run();
  }

  void onSuspensionChanged() {
    Refusal refusal = health.suspension().refusal();
    if (refusal == null) {
      reads.servePark();
    } else {
      reads.expireReads(Long.MAX_VALUE, refusal);
    }
    onChange.run();
  }

  /** Whether the replica has settled at the entry of its halt. */
  public boolean isHalted() {
    return recovery.isHalted();
  }

  /** Calls {@code reply} on any thread, or never if the answer is not known now. */
  public void answerSkip(
      SkipId id, boolean promises, boolean isAutomatic, Consumer<SkipAnswer> reply) {
    recovery.answer(id, promises, isAutomatic, reply);
  }

  /** The members have not agreed to skip this entry automatically. */
  public void onSkipDelayed(SkipId id) {
    recovery.onSkipDelayed(id);
  }

  /** The decision to skip this entry is committed. */
  public void onSkipDecided(SkipId id) {
    recovery.onDecision(id);
  }

  /** Nothing will be applied any more. */
  public void stop(Refusal refusal) {
    reads.expireReads(Long.MAX_VALUE, refusal);
    recovery.stop();
    reporter.releaseView();
    if (results != null && !health.hasFailed() && !machine.isFenced()) {
      results.accept(driver.status());
    }
    if (durable != null) {
      health.runClose(
          () -> {
            commit();
            durable.close();
          });
    }
  }
}
