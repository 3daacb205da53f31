// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Outcome;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HeapViews;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.util.ExponentialBackoff;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs this member's state checks one at a time: on request, as the leader periodically and after a
 * difference of results, and as an odd member after its state has been replaced. It also answers
 * those of other members. See docs/3-build/failures.md#state-checks.
 *
 * <p><b>Threads.</b> The loop's, unless a method says otherwise.
 */
@NullMarked
public final class StateChecks implements GroupPart {
  /** The longest pause between an odd member's attempts to be compared, in election timeouts. */
  private static final int MAX_RECHECK_TIMEOUTS = 600;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final RequestInbox requests;
  private final CheckControl control;
  private final LocalChecks local;
  private final EarlyChecks early;
  private final ReleaseComparison releases;
  private final CheckReporter reporter;
  private final @Nullable CheckSchedule schedule;
  private final EffectComparison effects;
  private @Nullable CheckRun run;

  /** When this member, if it is named, may next check its loaded state. */
  private long recheckAt;

  private int rechecks;

  /** The {@link CheckControl#loads} of the state that a check has last compared. */
  private long comparedLoads = -1;

  private boolean isRecheckDue;

  /** When to consult the schedule; the first time only sets the next. */
  private long scheduleAt;

  private boolean hasPlanned;

  // Guarded by this. A caller never joins the running check, which may be older than its call.
  private @Nullable CompletableFuture<StateCheck> current;
  private @Nullable CompletableFuture<StateCheck> next;
  private boolean isStopped;

  public StateChecks(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      MemberQueries queries,
      RequestInbox requests,
      CheckControl control,
      HeapViews views) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.requests = requests;
    this.control = control;
    this.releases = new ReleaseComparison(context, group, queries, control);
    this.local = new LocalChecks(context, group, control, views, releases);
    this.early =
        new EarlyChecks(context, group, control, local, views, core.status().appliedIndex());
    this.effects = new EffectComparison(context, group, core, queries, control);
    this.reporter = new CheckReporter(context, group.id(), control);
    this.schedule =
        context.options.stateCheckInterval().isZero()
            ? null
            : new CheckSchedule(
                context.options.stateCheckInterval(), context.identity.clusterId(), group.id());
    this.scheduleAt = schedule == null ? NEVER : EACH_TICK;
    control.observe(local);
    queries.answer(Topics.STATE_CHECK, (from, question, reply) -> answer(question, reply));
  }

  private void answer(byte[] question, Consumer<byte[]> reply) {
    if (question.length == Gathering.QUESTION_BYTES) {
      ByteBuffer in = ByteBuffer.wrap(question);
      Status status = core.status();
      reply.accept(local.answer(in.getLong(), in.getLong(), status.appliedIndex()).encode());
    }
  }

  /** The result of a check that begins after this call; shared by callers. For any thread. */
  public synchronized CompletableFuture<StateCheck> request() {
    if (isStopped) {
      return CompletableFuture.failedFuture(stopped());
    }
    if (next == null) {
      next = new CompletableFuture<>();
      group.post(this::maybeStart);
    }
    return next;
  }

  /** The group's findings about the members that it still has. For any thread. */
  public Findings findings(Membership members) {
    Findings all = control.findings();
    return new Findings(
        all.index(),
        all.epochMillis(),
        all.odd().stream().filter(members::contains).toList(),
        all.undecided().stream().filter(members::contains).toList());
  }

  private synchronized void maybeStart() {
    if (run == null && next != null) {
      early.postpone();
      start(next, CheckRun.Kind.REQUESTED);
      next = null;
    }
  }

  private synchronized void start(CompletableFuture<StateCheck> result, CheckRun.Kind kind) {
    current = result;
    run = new CheckRun(context, queries, requests, control, releases, effects, kind, group.ticks());
    group.touch();
  }

  @Override
  public void onStatus(Status status) {
    effects.onStatus(status);
    Findings found = control.findings();
    long self = status.self().id();
    if (!found.hasDifference() || !found.odd().contains(self)) {
      isRecheckDue = false;
      rechecks = 0;
    } else {
      // A replaced state still has the findings that name this member, and so does a restart.
      long loads = control.loads();
      boolean isCompared = comparedLoads == loads || (rechecks == 0 && local.hasViewed(loads));
      isRecheckDue = !isCompared && status.leader() != 0 && context.options.refuseWhenOdd();
    }
  }

  @Override
  public long dueTick() {
    long byDifference = Math.min(effects.dueTick(), isRecheckDue ? recheckAt : NEVER);
    return run == null && !releases.isGathering()
        ? Math.min(Math.min(scheduleAt, early.dueTick()), byDifference)
        : EACH_TICK;
  }

  private void maybeRecheck(long now) {
    boolean canPropose = group.condition().with(Limit.ODD, false).permits(Use.PROPOSE);
    long timeouts = canPropose ? ExponentialBackoff.delay(1, MAX_RECHECK_TIMEOUTS, rechecks++) : 1;
    recheckAt = now + timeouts * context.options.electionTicks();
    if (canPropose) {
      start(new CompletableFuture<>(), CheckRun.Kind.RECHECK);
    }
  }

  private void maybeCheckDifference() {
    Status status = core.status();
    List<Long> odd = findings(status.membership()).odd();
    // A further check would end the operator's chooseState() in the middle of the repair, unless
    // the chosen state has a majority by now.
    boolean hasNewSuspect =
        Quorum.of(status.membership()).isMetBy(id -> !odd.contains(id))
            && status.membership().members().stream()
                .anyMatch(member -> !odd.contains(member.id()) && effects.hasDiffered(member.id()));
    if (status.role() == RoleType.LEADER && (odd.isEmpty() || hasNewSuspect)) {
      start(new CompletableFuture<>(), CheckRun.Kind.DIFFERENCE);
    }
  }

  @Override
  public void onTick(long now) {
    if (releases.isGathering()) {
      releases.advance(core.status().membership(), now);
    }
    effects.onTick(now);
    if (run != null) {
      advance(run, now);
    } else if (isRecheckDue && now >= recheckAt) {
      maybeRecheck(now);
    } else if (effects.takeCheck(now)) {
      maybeCheckDifference();
    } else if (schedule != null && now >= scheduleAt) {
      consult(schedule, now);
    } else if (now >= early.dueTick()) {
      Status status = core.status();
      if (early.maybeBegin(status, findings(status.membership()))) {
        start(new CompletableFuture<>(), CheckRun.Kind.EARLY);
      }
    }
  }

  private void consult(CheckSchedule periods, long now) {
    Status status = core.status();
    long millis = context.clock.epochMillis();
    if (hasPlanned
        && status.role() == RoleType.LEADER
        && MemberQueries.isAvailable(status)
        && periods.isDue(control.findings(), millis)) {
      early.postpone();
      start(new CompletableFuture<>(), CheckRun.Kind.SCHEDULED);
    }
    hasPlanned = true;
    long nanos = TimeUnit.MILLISECONDS.toNanos(periods.delay(control.findings(), millis));
    scheduleAt = now + nanos / context.options.tick().toNanos() + 1;
  }

  private void advance(CheckRun running, long now) {
    try {
      StateCheck result = running.advance(core.status(), now);
      if (result != null) {
        reporter.onResult(result, running.isEarly);
        onResult(result);
        end(running, future -> future.complete(result));
      }
    } catch (CompletionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      reporter.onFailure(cause, running.isEarly);
      end(running, future -> future.completeExceptionally(cause));
    }
  }

  private void onResult(StateCheck result) {
    effects.onEqual(result.members(Outcome.EQUAL));
    long self = context.identity.member().id();
    if (!result.members(Outcome.NOT_COMPARED).contains(self) && local.hasViewed(control.loads())) {
      comparedLoads = control.loads();
      isRecheckDue = false;
    }
  }

  private synchronized void end(CheckRun ended, Consumer<CompletableFuture<StateCheck>> how) {
    CompletableFuture<StateCheck> future = Objects.requireNonNull(current);
    // Callbacks must not run on the loop.
    group.applies().add(Task.of(() -> how.accept(future)));
    ended.close();
    run = null;
    early.onCheckEnded();
    if (ended.kind == CheckRun.Kind.DIFFERENCE) {
      effects.onCheckEnded(group.ticks() - ended.began);
    }
    maybeStart();
  }

  @Override
  public void stop() {
    early.postpone();
    releases.close();
    if (run != null) {
      run.close();
    }
    if (local.stop()) {
      // Queued before the task that closes the database.
      group.applies().add(Task.of(() -> group.health().runClose(local::releaseView)));
    }
    abort(action -> group.applies().add(Task.of(action)));
  }

  /** Fails the futures that wait, on {@code callbacks}. For any thread. */
  public void abort(Executor callbacks) {
    List<CompletableFuture<StateCheck>> waiting;
    synchronized (this) {
      isStopped = true;
      waiting = Stream.of(current, next).filter(Objects::nonNull).toList();
    }
    for (CompletableFuture<StateCheck> future : waiting) {
      if (!future.isDone()) {
        callbacks.execute(() -> future.completeExceptionally(stopped()));
      }
    }
  }

  private static RefusedException stopped() {
    return new RefusedException(new Refusal(Refusal.Reason.STOPPED, 0));
  }
}
