// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.sched.HostFuture;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LogText;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.MailboxPool;
import dev.balsa.raft.node.sched.PausableMailbox;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether one group of a host can go on, and how it ended.
 *
 * <p>What breaks in one group, its state machine above all, ends that group and no other; they
 * share a log and a transport, but no state. The host ends with its last group, unless its groups
 * change at run time.
 *
 * <p><b>Threads.</b> Any.
 */
public final class GroupHealth {
  /** The group of the shard catalog. */
  public static final long CATALOG_GROUP = 1_000_000_000_000_000_000L;

  /** What to do about {@link Limit#NOT_FOUNDED}. The step that can lose data comes last. */
  public static final String FOUNDING_ADVICE =
      "If the cluster has run before, check that the data volume is mounted, and start the other members. Only for a new, restored or imported cluster, give one founder the order: run 'balsa-admin init', call found(), or, with BalsaServer or Spring Boot, create the empty file 'init' in balsa.data-dir"
          + Runbook.NOT_FOUNDED.reference();

  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final long id;
  private final ApplyActivity activity;
  private Mailbox applies;
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final CompletableFuture<Void> terminated;
  private final TransferFence transfers = new TransferFence();
  public final SnapshotProgress loading = new SnapshotProgress();
  private final StateFence stateFence = new StateFence();
  private final Suspension suspension = new Suspension();
  private final StorageFaults faults = new StorageFaults();
  private final DatabaseNotes databaseNotes = new DatabaseNotes();
  private final AtomicBoolean isCounted = new AtomicBoolean();
  private volatile boolean isClosing;
  private volatile boolean isRetired;
  private volatile boolean isRestoring;
  private volatile boolean isSuperseded;
  private volatile boolean isUnconfirmed;
  private volatile boolean awaitsFounding;
  private volatile boolean hasGivenUpRestore;
  private volatile @Nullable Runbook failureProblem;
  private volatile Runnable onFailure = () -> {};

  public GroupHealth(HostContext context, long id) {
    this.context = context;
    this.id = id;
    this.isUnconfirmed = context.state.unconfirmedShards.remove(id);
    this.activity = new ApplyActivity(context);
    this.applies = context.applyPool == null ? context.applies : context.applyPool.newMailbox();
    this.terminated = new HostFuture<>(context.threads::isNeededToStop);
  }

  public long id() {
    return id;
  }

  /**
   * Takes every task that calls the group's state machine or callbacks or completes its futures.
   * They run one at a time, in order, and each sees the writes of those before it.
   */
  public Mailbox applies() {
    return applies;
  }

  /** The snapshot that is being loaded or fetched, and how far that is. */
  public Optional<String> snapshotProgress() {
    return loading.describe().or(transfers.progress::describe);
  }

  /** A counter that grows while a snapshot's fetch or load gets further. */
  public long snapshotAdvances() {
    return loading.advances() + transfers.progress.advances();
  }

  /** Enables {@link #runSlow}. To be called before {@link #applies} is first used. */
  public void allowSlowCalls() {
    if (context.databasePool != null) {
      applies = new PausableMailbox(applies);
    }
  }

  /**
   * Ends an apply task with a call of a durable state machine that may take long, followed by
   * {@code then} on the apply worker. Only this group's apply tasks wait for it, if the host has
   * workers for such calls and several apply threads.
   */
  public void runSlow(Runnable call, Runnable then) {
    // With one apply thread, running machines may share data that is not thread-safe.
    runOn(context.applyPool == null ? null : context.databasePool, call, then);
  }

  /** Like {@link #runSlow}, for a call that also waits for a checkpoint that is being written. */
  public void runInstall(Runnable call, Runnable then) {
    if (context.applyPool == null
        && applies instanceof PausableMailbox pausable
        && !context.state.stopping) {
      // The group's file work runs in order, so no checkpoint is being written after this.
      pausable.runAside(
          context.snapshotsOf(id),
          () -> {},
          () -> {
            call.run();
            then.run();
          });
    } else {
      runSlow(call, then);
    }
  }

  /**
   * Like {@link #runSlow}, with any number of apply threads, because the machine no longer runs.
   */
  public void runClose(Runnable call) {
    runOn(context.databasePool, call, () -> {});
  }

  private void runOn(@Nullable MailboxPool pool, Runnable call, Runnable then) {
    // A stopping host may have waited for this group's tasks already.
    if (pool != null && applies instanceof PausableMailbox pausable && !context.state.stopping) {
      pausable.runAside(pool.newMailbox(), call, then);
    } else {
      call.run();
      then.run();
    }
  }

  /** Names what stops the group once it has failed. To be set before the group begins. */
  public void onFailure(Runnable stop) {
    this.onFailure = stop;
  }

  /** Stops the group for this reason; the first one counts. */
  public void fail(String what, Throwable cause) {
    if (isFatalToHost(cause)) {
      context.state.fail("group " + id + ": " + what, cause);
      return;
    }
    Throwable reason =
        new IllegalStateException(
            "group " + id + ": " + what + ": " + LogText.messageOrType(cause), cause);
    if (!failure.compareAndSet(null, reason)) {
      return;
    }
    LOG.error(
        "member {}: group {} stops: {}",
        context.identity.member(),
        id,
        what,
        LogText.escape(cause));
    onFailure.run();
    if (uncount() && !context.state.outlivesGroups) {
      context.state.fail("group " + id + ", the last one, could not go on", reason);
    }
  }

  /** Nobody knows what else such an error has hit. A stack is one thread's, and free again. */
  public static boolean isFatalToHost(Throwable cause) {
    return cause instanceof VirtualMachineError && !(cause instanceof StackOverflowError);
  }

  public ApplyActivity activity() {
    return activity;
  }

  public Suspension suspension() {
    return suspension;
  }

  /** Logs a halt, and reports it to the listener. Called by the loop. */
  public void announce(Suspension.Halt halt) {
    LOG.error(
        "member {}: group {} is halted at index {}, term {}; restart it with corrected code, or skip the entry with 'balsa-admin skip' or RaftNode.skipEntry. If other replicas have applied it, restart or replace only this one"
            + Runbook.GROUP_HALTED.reference(),
        context.identity.member(),
        id,
        halt.entry().index(),
        halt.entry().term(),
        LogText.escape(Objects.requireNonNullElse(halt.reason().getCause(), halt.reason())));
    tellFailure(halt.reason());
  }

  /** One side has lost acknowledged writes. To stay would serve a state that the group denies. */
  public void failForContradiction(long leader, Membership members, String detail) {
    if ((id == CATALOG_GROUP || Addresses.isShared(members))
        && context.directory.withdrawals().isEnabled()) {
      // Only a running replica can be the source of a recovery. The catalog's also starts and
      // routes this host's shards, which are intact.
      context
          .directory
          .withdrawals()
          .onContradiction(
              id,
              Runbook.STALE_DIRECTORY,
              "the leader contradicts a committed entry ("
                  + detail
                  + "), so its voters have lost writes or were restored from a backup");
      return;
    }
    failureProblem = Runbook.STALE_DIRECTORY;
    fail(
        "the leader contradicts a committed entry",
        new IllegalStateException(
            "leader "
                + MemberId.text(leader)
                + " has other entries than those committed here ("
                + detail
                + "), so a quorum has lost writes or was restored from a backup. This directory may hold their only copy: keep it, and restart the others on their latest directories. Only if those are gone, choose whose writes to keep, and recover the group"
                + Runbook.STALE_DIRECTORY.reference()));
  }

  /** Called by the group's loop once the group has stopped: no exception can keep it from that. */
  public void tellFailure() {
    tellFailure(failure());
  }

  private void tellFailure(Throwable reason) {
    try {
      context.listener.onGroupFailed(id, reason);
    } catch (Throwable e) {
      // The group that this would stop has stopped, and the others are not to blame.
      LOG.error("group {}: the listener failed when told that the group has", id, e);
    }
  }

  /** After this nothing of the group may be acknowledged. */
  public boolean hasFailed() {
    return failure.get() != null || context.state.hasFailed();
  }

  /** Why the group failed by itself, null if it did not. */
  Throwable failure() {
    return failure.get();
  }

  /** The problem that the group's failure names; null if it names none. */
  public @Nullable Runbook failureProblem() {
    return failureProblem;
  }

  /** Done when the group has stopped. Completed by the apply worker. */
  public CompletableFuture<Void> terminated() {
    return terminated;
  }

  /** Nothing of the group runs any more. {@code hostFailure} is null if the host did not fail. */
  public void end(Throwable hostFailure) {
    Throwable reason = failure.get() == null ? hostFailure : failure.get();
    Suspension.Halt halt = suspension.halt();
    if (reason == null && halt != null) {
      reason = halt.reason();
    }
    if (reason == null) {
      terminated.complete(null);
    } else {
      terminated.completeExceptionally(reason);
    }
  }

  /** How the group is. */
  public NodeState state() {
    if (hasFailed() || suspension.halt() != null) {
      return NodeState.FAILED;
    }
    return isClosing() ? NodeState.STOPPED : NodeState.RUNNING;
  }

  /**
   * The limits of the replica's log and state. {@link GroupHandle#condition} adds those that only
   * concern requests that the loop has not accepted yet.
   */
  public ReplicaCondition condition() {
    boolean isHalted = suspension.halt() != null;
    return ReplicaCondition.HEALTHY
        .with(Limit.FAILED, hasFailed())
        .with(Limit.HALTED, isHalted)
        .with(Limit.REOPENING, !isHalted && suspension.isSuspended())
        .with(Limit.WITHDRAWN, context.directory.hasFinding(id))
        .with(Limit.SUPERSEDED, isSuperseded)
        .with(Limit.RESTORING, isRestoring)
        .with(Limit.DISCARDED, stateFence.isRaised())
        .with(Limit.UNCONFIRMED, isUnconfirmed)
        .with(Limit.NOT_FOUNDED, awaitsFounding);
  }

  /** Sets whether {@link Limit#NOT_FOUNDED} holds. Called by the loop. */
  public void setAwaitsFounding(boolean holds) {
    awaitsFounding = holds;
  }

  /** Whether {@link Limit#UNCONFIRMED} holds. */
  public boolean isUnconfirmed() {
    return isUnconfirmed;
  }

  /** Ends {@link Limit#UNCONFIRMED}. Called by the loop. */
  public void confirm() {
    isUnconfirmed = false;
  }

  /** Publishes the limits that only the core knows. Called by the loop. */
  public void observe(GroupCore core) {
    // A volatile write in each iteration would cost more than the comparison.
    if (isRestoring != core.isRestoring()) {
      isRestoring = !isRestoring;
    }
    if (isSuperseded == core.successor().isNone()) {
      isSuperseded = !isSuperseded;
    }
    if (hasGivenUpRestore != core.hasGivenUpRestore()) {
      hasGivenUpRestore = !hasGivenUpRestore;
      if (hasGivenUpRestore) {
        LOG.error(
            "member {}: group {}: gives up restoreFromLeader(), because it leads and no other voter can take over. It goes on with its suspect state, and sends that to members that need a snapshot; run 'balsa-admin check' (see docs/4-operate/runbook.md#a-leader-gave-up-its-restore)",
            MemberId.text(context.identity.member().id()),
            id);
      }
    }
  }

  public boolean hasGivenUpRestore() {
    return hasGivenUpRestore;
  }

  /** The answer to a request that this limit refuses; null for none. */
  public @Nullable Refusal refusal(@Nullable Limit limit, long leader) {
    if (limit == null) {
      return null;
    }
    return switch (limit) {
      case FAILED, STOPPED -> new Refusal(Refusal.Reason.STOPPED, 0);
      case HALTED, REOPENING -> suspension.refusal();
      case REMOVED -> new Refusal(Refusal.Reason.NOT_A_MEMBER, leader);
      // Clients of every release take this reason to another member.
      case DISK_BEHIND ->
          new Refusal(
              Refusal.Reason.NOT_LEADER,
              leader,
              "this member's disk is full or stalled, and the group has committed beyond it; use another member");
      case APPLY_BEHIND ->
          new Refusal(
              Refusal.Reason.NOT_LEADER,
              leader,
              "this member's state machine is blocked or far behind the leader's; use another member");
      // An odd leader must not send its clients back to itself.
      case ODD ->
          new Refusal(
              Refusal.Reason.NOT_LEADER,
              leader == context.identity.member().id() ? 0 : leader,
              "this member's state differs from that of a majority; use another member"
                  + Runbook.REPLICAS_DIFFER.reference());
      case SUPERSEDED ->
          new Refusal(
              Refusal.Reason.RESTORING,
              leader,
              "the group was recovered or restored without this replica; use another member");
      case UNCONFIRMED ->
          new Refusal(
              Refusal.Reason.RESTORING,
              leader,
              "shard %s may have been moved or recovered while this replica was stopped, and neither the catalog nor a confirmed leader has confirmed its placement since; use another host, or give the catalog a quorum that this host can reach (see docs/4-operate/growing.md#after-a-restart)"
                  .formatted(id));
      case NOT_FOUNDED ->
          new Refusal(
              Refusal.Reason.RESTORING,
              leader,
              "this member's directory has never had a leader. " + FOUNDING_ADVICE);
      case WITHDRAWN, RESTORING, DISCARDED -> new Refusal(Refusal.Reason.RESTORING, leader);
    };
  }

  /** Counts the group among the host's healthy ones. */
  public void count() {
    isCounted.set(true);
    context.state.healthyGroups.incrementAndGet();
  }

  /** Takes it out of that count, once; returns whether it was the last. */
  public boolean uncount() {
    return isCounted.getAndSet(false) && context.state.healthyGroups.decrementAndGet() == 0;
  }

  /** This group alone begins to stop. */
  public void close() {
    isClosing = true;
  }

  /** Whether new requests are refused, because the group or its host stops. */
  public boolean isClosing() {
    return isClosing || context.state.closing;
  }

  /** Nothing more of the stopped group is written. Called by the log worker between submissions. */
  public void retire() {
    isRetired = true;
  }

  public boolean isRetired() {
    return isRetired;
  }

  public StateFence stateFence() {
    return stateFence;
  }

  public TransferFence transfers() {
    return transfers;
  }

  public StorageFaults faults() {
    return faults;
  }

  public DatabaseNotes databaseNotes() {
    return databaseNotes;
  }
}
