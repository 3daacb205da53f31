// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import static dev.balsa.raft.node.context.GroupPart.EACH_TICK;
import static dev.balsa.raft.node.context.GroupPart.NEVER;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HeapViews;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.service.control.CheckControl;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a leader runs an early check. Once per interval it looks for new commands, measures
 * the state, and then queues for the host's budget. None of that wakes a sleeping group.
 *
 * <p><b>Threads.</b> The loop's. Times are in ticks.
 */
@NullMarked
final class EarlyChecks {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  // Checking a larger state delays commands: by a copy and GC pauses, or by disk reads.
  private static final long MAX_HEAP_BYTES = 4L << 20;
  private static final long MAX_DATABASE_BYTES = 512L << 20;

  /** For the whole host. Even an empty state costs two log entries and some messages. */
  private static final int MAX_CHECKS_PER_INTERVAL = 30;

  private final HostContext context;
  private final GroupHandle group;
  private final CheckControl control;
  private final LocalChecks local;
  private final HeapViews views;
  private final long intervalNanos;
  private final long indexAtStart;
  private final Runnable onFirst;
  private long dueTick;
  private boolean hasPlanned;
  private boolean isQueued;
  private boolean hasExplained;

  EarlyChecks(
      HostContext context,
      GroupHandle group,
      CheckControl control,
      LocalChecks local,
      HeapViews views,
      long indexAtStart) {
    this.context = context;
    this.group = group;
    this.control = control;
    this.local = local;
    this.views = views;
    this.indexAtStart = indexAtStart;
    this.intervalNanos = context.options.earlyStateCheckInterval().toNanos();
    this.dueTick = intervalNanos == 0 ? NEVER : EACH_TICK;
    this.onFirst = () -> group.post(this::wake);
    boolean expectsChecks = !context.options.stateCheckInterval().isZero();
    if (intervalNanos == 0 && expectsChecks && context.checkBudget.isFirstToFindThemOff()) {
      LOG.info(
          "member {}: no group gets early state checks, because earlyStateCheckInterval is 0, which is its default once stateCheckInterval is set; to have them, set node.early-state-check-interval=1m",
          MemberId.text(context.identity.member().id()));
    }
  }

  long dueTick() {
    return dueTick;
  }

  /** Returns whether to begin a check now. Call it from {@link #dueTick} on, while none runs. */
  boolean maybeBegin(Status status, Findings last) {
    if (!hasPlanned) {
      hasPlanned = true;
      // Groups that start together must not all be due in one iteration.
      long offset = Math.floorMod(CheckSchedule.mix(group.id()), intervalNanos / 4 + 1);
      dueTick = tickAfter(intervalNanos + offset);
    } else if (!isNeeded(status, last)) {
      postpone();
    } else if (!isQueued) {
      measure();
    } else if (context.checkBudget.enter(onFirst)) {
      long nanos = context.checkBudget.remaining(context.clock.nanoTime());
      dueTick = tickAfter(nanos);
      return nanos == 0;
    } else {
      dueTick = NEVER;
    }
    return false;
  }

  private boolean isNeeded(Status status, Findings last) {
    // A higher index is from the cluster that this one was restored from.
    long checked = last.index() > status.last().index() ? 0 : last.index();
    // The stored state may have unchecked commands, unless it ends with the check's findings.
    long changed = Math.max(control.lastCommandIndex(), indexAtStart - 1);
    return changed > checked
        && status.role() == RoleType.LEADER
        && status.membership().members().size() > 1
        && MemberQueries.isAvailable(status)
        // A further check would end the operator's chooseState() in the middle of the repair.
        && !last.hasDifference();
  }

  private void measure() {
    if (views.isOnHeap()) {
      onMeasured(local.hashedBytes().orElseGet(views::storedBytes), MAX_HEAP_BYTES);
    } else {
      dueTick = NEVER;
      context.checks.add(Task.of(this::measureDatabase));
    }
  }

  /** Called by the check worker. */
  private void measureDatabase() {
    long bytes = Math.max(local.hashedBytes().orElse(0), views.storedBytes());
    group.post(() -> onMeasured(bytes, MAX_DATABASE_BYTES));
  }

  private void onMeasured(long bytes, long limit) {
    postpone();
    isQueued = bytes <= limit;
    if (!isQueued) {
      explain(
          "its state has %s bytes, and a check of more than %s delays commands; only node.state-check-interval applies"
              .formatted(bytes, limit));
    }
    wake();
  }

  private void explain(String why) {
    if (!hasExplained) {
      hasExplained = true;
      LOG.info(
          "member {}: group {} gets no early state checks, because {}",
          MemberId.text(context.identity.member().id()),
          group.id(),
          why);
    }
  }

  private void wake() {
    if (isQueued) {
      dueTick = EACH_TICK;
    }
    group.touch();
  }

  /** A check that this member ran has ended, early or not. */
  void onCheckEnded() {
    long gap = isQueued ? intervalNanos / MAX_CHECKS_PER_INTERVAL : 0;
    context.checkBudget.onCheckEnded(context.clock.nanoTime() + gap);
    postpone();
  }

  /** Leaves the host's queue, and looks again after an interval. */
  void postpone() {
    context.checkBudget.leave(onFirst);
    isQueued = false;
    dueTick = intervalNanos == 0 ? NEVER : tickAfter(intervalNanos);
  }

  private long tickAfter(long nanos) {
    return group.ticks() + nanos / context.options.tick().toNanos() + 1;
  }
}
