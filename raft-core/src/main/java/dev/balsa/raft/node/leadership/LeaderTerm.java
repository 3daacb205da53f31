// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LogText;
import dev.balsa.raft.node.sched.Task;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls {@link NodeListener#onLeaderReady} and {@link NodeListener#onLeaderLost} for one group, in
 * pairs. An exception of either stops nothing: it changes no replicated state, and its cause may
 * hit each new leader in turn. See {@link ReadyRetry}.
 *
 * <p><b>Threads.</b> The loop decides, and the apply worker makes the calls. The lock is only for
 * {@link #abort}, which cannot rely on either; no callback runs under it.
 */
@NullMarked
public final class LeaderTerm implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  final ReadyRetry retry;

  private final HostContext context;
  private final GroupHandle group;
  private final NodeListener listener;
  private final BooleanSupplier commit;

  /** The term that this member leads, once its first entry is on the way to be applied; else 0. */
  private volatile long leading;

  /** The term for which ready has been called and lost has not; else 0. */
  private volatile long announced;

  /** The term in which the latest ready call threw; 0 if it did not. */
  private volatile long failed;

  private boolean isInReady;
  private boolean isAborted;

  /** {@code commit} ends a database's open transaction, and returns false if it has lost it. */
  public LeaderTerm(HostContext context, GroupHandle group, BooleanSupplier commit) {
    this.retry = new ReadyRetry(context.options.electionTicks());
    this.context = context;
    this.group = group;
    this.listener = context.listener;
    this.commit = commit;
  }

  /** The term in which this member is a ready leader, or 0. For any thread. */
  public long readyTerm() {
    long term = announced;
    return term == leading && canServe() ? term : 0;
  }

  /** The same, also after the ready call has thrown. For any thread. */
  public long servingTerm() {
    long term = leading;
    return (term == announced || term == failed) && canServe() ? term : 0;
  }

  /** Whether this member leads a term whose ready call has thrown. Called by the loop. */
  boolean needsRetry() {
    return leading != 0 && leading == retry.failedTerm();
  }

  /** Called by the loop after it has passed {@code committed} to the apply worker. */
  public void onCommitted(Status status, List<Entry> committed) {
    long term =
        status.role() == RoleType.LEADER && !isRemoved(status) ? status.hardState().term() : 0;
    if (leading != term) {
      stop();
      if (!committed.isEmpty() && committed.get(committed.size() - 1).term() == term) {
        leading = term;
        group.applies().add(Task.of(() -> callReady(term)));
      }
    }
  }

  /** A removed leader serves nothing, but keeps its role while it transfers leadership. */
  private static boolean isRemoved(Status status) {
    return !status.membership().contains(status.self().id())
        && status.membership().id().index() <= status.hardState().commit();
  }

  private boolean canServe() {
    // An unconfirmed leader may lead an old copy of its shard, and must not act on that state.
    return group.condition().refusing(Use.PROPOSE) == null && !group.health().isUnconfirmed();
  }

  /** Called by the loop when the replica has stopped applying, or may serve again. */
  public void onSuspended(boolean isSuspended) {
    long term = leading;
    if (term != 0) {
      group.applies().add(Task.of(isSuspended ? this::callLost : () -> callReady(term)));
    }
  }

  /** Called by the loop when this member no longer leads. */
  @Override
  public void stop() {
    if (leading != 0) {
      leading = 0;
      group.applies().add(Task.of(this::callLost));
    }
  }

  /**
   * Makes the outstanding lost call on {@code callbacks}, because the apply worker may be stuck.
   */
  public void abort(Executor callbacks) {
    synchronized (this) {
      isAborted = true;
    }
    if (announced != 0) {
      callbacks.execute(this::callLost);
    }
  }

  private void callReady(long term) {
    // The callback may read the state machine. Behind a raised fence that has dropped its batches,
    // and it is replaced only after this member has stepped down.
    if (!commit.getAsBoolean() || group.health().stateFence().isRaised()) {
      return;
    }
    synchronized (this) {
      // After a failure the first entry may not have been applied.
      if (leading != term || announced == term || failed == term || isAborted || !canServe()) {
        return;
      }
      announced = term;
      isInReady = true;
    }
    try {
      listener.onLeaderReady(group.id(), term);
      failed = 0;
    } catch (Throwable e) {
      report("onLeaderReady", term, "leader-only work does not run until a new term begins", e);
      boolean isRepeated = failed != 0;
      failed = term;
      group.post(() -> onReadyFailed(term, isRepeated));
    }
    synchronized (this) {
      isInReady = false;
      if (!isAborted && failed != term) {
        return;
      }
    }
    callLost();
  }

  private void onReadyFailed(long term, boolean isRepeated) {
    retry.onFailure(term, isRepeated, group.ticks());
    group.touch();
  }

  private void callLost() {
    long term;
    synchronized (this) {
      // Lost must not overtake ready; callReady makes up for this call.
      if (announced == 0 || isInReady) {
        return;
      }
      term = announced;
      announced = 0;
    }
    try {
      listener.onLeaderLost(group.id(), term);
    } catch (Throwable e) {
      report("onLeaderLost", term, "check that its leader-only work has stopped", e);
    }
  }

  private void report(String callback, long term, String consequence, Throwable cause) {
    context.metrics.leaderCallbackFailures.add(1);
    if (GroupHealth.isFatalToHost(cause) && !group.isOut()) {
      group.health().fail("NodeListener." + callback + " threw", cause);
    } else {
      LOG.error(
          "member {}: group {}: NodeListener.{} threw for term {}; {}",
          context.identity.member(),
          group.id(),
          callback,
          term,
          consequence,
          LogText.escape(cause));
    }
  }
}
