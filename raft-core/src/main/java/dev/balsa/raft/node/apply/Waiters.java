// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.Delays;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.Refusals;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.sched.Task;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One group's reads that wait for a condition. Each passes a read barrier, is parked, and has its
 * query run again after the state has changed. Queries run in slices, which are apply tasks of
 * their own behind the commands and which {@link WaiterPacer} spaces out. {@link WaiterGuard} ends
 * the waiters of a replica that may be stale.
 *
 * <p><b>Threads.</b> The group's apply tasks, unless a method says otherwise.
 */
@NullMarked
public final class Waiters {
  /** How long a slice goes on starting queries, and so about how long it delays a write. */
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** What an answer is taken to cost on other threads, where its caller gets it and calls again. */
  private static final long ANSWER_NANOS = TimeUnit.MICROSECONDS.toNanos(20);

  private final HostContext context;
  private final GroupHandle group;
  private final ReadServer reads;
  private final Delays delays;
  private final RequestGate gate;
  private final WaiterPacer pacer;
  private final WaiterQueue parked = new WaiterQueue();

  /** All unfinished waiters, also those that are not parked yet. Guarded by itself. */
  private final Set<Waiter<?>> open = new LinkedHashSet<>();

  /** Told of each waiter that has passed its barrier. */
  private Runnable onParked = () -> {};

  private boolean isSliceScheduled;

  /** The answers of the running slice. */
  private int answers;

  public Waiters(HostContext context, GroupHandle group, ReadServer reads, Delays delays) {
    this.context = context;
    this.group = group;
    this.reads = reads;
    this.delays = delays;
    this.gate = new RequestGate(context.waiters, context.options.inboxCapacity(), 0);
    this.pacer = new WaiterPacer(context);
  }

  void onParked(Runnable listener) {
    onParked = listener;
  }

  /** Returns the barrier that the caller must submit; null if too many wait. For any thread. */
  public @Nullable Read<Long> admit(Waiter<?> waiter) {
    if (!gate.maybeEnter(0)) {
      return null;
    }
    synchronized (open) {
      open.add(waiter);
    }
    CompletableFuture<Long> passed = new CompletableFuture<>();
    var _ =
        passed.whenComplete(
            (index, failure) -> {
              if (failure == null) {
                park(waiter);
              } else {
                // Perhaps not on the apply worker, but the waiter is not parked.
                close(waiter);
                waiter.future.completeExceptionally(failure);
              }
            });
    return Read.barrier(passed);
  }

  private void park(Waiter<?> waiter) {
    if (waiter.future.isDone()) {
      close(waiter);
      return;
    }
    try {
      parked.add(waiter);
    } catch (Throwable e) {
      // From the hashCode or equals of the caller's key.
      close(waiter);
      waiter.future.completeExceptionally(e);
      return;
    }
    long elapsed = context.clock.nanoTime() - waiter.startNanos;
    waiter.timer = after(waiter.timeout.minusNanos(elapsed), () -> expire(waiter));
    var _ = waiter.future.whenComplete((answer, failure) -> onEnded(waiter));
    onParked.run();
    if (!maybeEndAll()) {
      scheduleSlice();
    }
  }

  /** The caller may have cancelled or completed the future. For any thread. */
  private void onEnded(Waiter<?> waiter) {
    if (isOpen(waiter)) {
      group.applies().add(Task.of(() -> remove(waiter)));
    }
  }

  private void expire(Waiter<?> waiter) {
    if (isOpen(waiter)) {
      waiter.isExpired = true;
      parked.expedite(waiter);
      scheduleSlice();
    }
  }

  /** Runs an action after a delay, or never if the group stops, which ends all waiters. */
  CompletableFuture<@Nullable Void> after(Duration delay, Runnable action) {
    CompletableFuture<@Nullable Void> timer = new CompletableFuture<>();
    var _ = timer.thenRun(action);
    var unusedRefusal =
        delays.add(Delays.Kind.INTERNAL, group.health(), group::isOut, delay, timer);
    return timer;
  }

  // ---------------------------------------------------------------- running the queries

  /** Entries were applied, a snapshot was installed, or the replica has stopped applying. */
  public void onChange() {
    if (!parked.isEmpty()) {
      parked.onStateChanged();
      if (!maybeEndAll()) {
        scheduleSlice();
      }
    }
  }

  private void scheduleSlice() {
    if (isSliceScheduled || !parked.hasDue()) {
      return;
    }
    isSliceScheduled = true;
    long pause = pacer.beginPause(context.clock.nanoTime());
    if (pause == 0) {
      group.applies().add(Task.of(this::runSlice));
    } else {
      var _ = after(Duration.ofNanos(pause), this::onPaused);
    }
  }

  private void onPaused() {
    isSliceScheduled = false;
    pacer.onPaused(context.clock.nanoTime());
    scheduleSlice();
  }

  private void runSlice() {
    isSliceScheduled = false;
    if (!parked.hasDue() || maybeEndAll()) {
      return;
    }
    long start = context.clock.nanoTime();
    answers = 0;
    Refusal refusal = reads.runQueries(() -> runDueQueries(start));
    if (refusal != null) {
      fail(all(), new RefusedException(refusal));
    }
    long now = context.clock.nanoTime();
    context.metrics.waiterNanos.add(now - start);
    // On a test clock that stands still, a pause would never end.
    pacer.charge(now, now - start, now == start ? 0 : answers * ANSWER_NANOS);
    scheduleSlice();
  }

  private void runDueQueries(long sliceStart) {
    long start = context.clock.nanoTime();
    // Each slice pays for a database's commit, which must not leave too little for the queries.
    long length = Math.max(SLICE_NANOS, 2 * (start - sliceStart));
    do {
      runQuery(parked.takeDue());
    } while (parked.hasDue()
        && context.clock.nanoTime() - start + answers * ANSWER_NANOS < length
        && !maybeEndAll()); // a query may find the database broken
  }

  private void runQuery(List<Waiter<?>> waiters) {
    Supplier<?> query = waiters.get(0).query;
    long start = context.clock.nanoTime();
    Object answer;
    try {
      // A waiter's timeout does not stop the run, since its last run comes after that.
      answer = context.queries.run(group.id(), query, () -> haveAllLeft(waiters));
    } catch (Throwable e) {
      answers += waiters.size();
      fail(waiters, reads.blame(e));
      return;
    } finally {
      context.calls.onQueryRan(group.id(), query, context.clock.nanoTime() - start);
    }
    for (Waiter<?> waiter : waiters) {
      answers += offer(waiter, answer) ? 1 : 0;
    }
  }

  private static boolean haveAllLeft(List<Waiter<?>> waiters) {
    for (Waiter<?> waiter : waiters) {
      if (!waiter.future.isDone()) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the waiter has ended. */
  private boolean offer(Waiter<?> waiter, @Nullable Object answer) {
    try {
      if (waiter.accepts(answer)) {
        remove(waiter);
        waiter.complete(answer);
        return true;
      }
    } catch (Throwable e) {
      fail(List.of(waiter), e);
      return true;
    }
    if (waiter.isExpired) {
      Refusal refusal = Refusals.conditionNotMet(waiter.timeout);
      fail(List.of(waiter), new RefusedException(refusal, RefusedException.CONDITION_NOT_MET));
    }
    return waiter.isExpired;
  }

  // ---------------------------------------------------------------- ending

  /** Ends all waiters if this replica must not serve reads, and returns whether it must not. */
  public boolean maybeEndAll() {
    Refusal refusal = obstacle();
    if (refusal != null) {
      fail(all(), new RefusedException(refusal));
    }
    return refusal != null;
  }

  /** Why the state may be older than what was served, or will not change. For any thread. */
  @Nullable Refusal obstacle() {
    return group.refusalOf(Use.WAITING_READ);
  }

  void fail(List<Waiter<?>> waiters, Throwable cause) {
    for (Waiter<?> waiter : waiters) {
      remove(waiter);
      waiter.future.completeExceptionally(cause);
    }
  }

  /** Comes before the future ends, so that its callback finds capacity to wait again. */
  private void remove(Waiter<?> waiter) {
    if (close(waiter) && waiter.timer != null) {
      parked.remove(waiter);
      waiter.timer.complete(null);
    }
  }

  /** Returns false if the waiter was closed before. For any thread. */
  private boolean close(Waiter<?> waiter) {
    synchronized (open) {
      if (!open.remove(waiter)) {
        return false;
      }
    }
    gate.leave(0);
    return true;
  }

  private boolean isOpen(Waiter<?> waiter) {
    synchronized (open) {
      return open.contains(waiter);
    }
  }

  /** For any thread. */
  List<Waiter<?>> all() {
    synchronized (open) {
      return List.copyOf(open);
    }
  }

  /** For any thread. */
  boolean isEmpty() {
    return gate.count() == 0;
  }

  /** Fails, on {@code callbacks}, the waiters that a stuck apply worker holds. For any thread. */
  public void abort(Executor callbacks) {
    Refusal stopped = new Refusal(Refusal.Reason.STOPPED, 0);
    for (Waiter<?> waiter : all()) {
      callbacks.execute(() -> waiter.future.completeExceptionally(new RefusedException(stopped)));
    }
  }

  /** Gives the group's share of the host's limit back to the other groups. For any thread. */
  void release() {
    gate.release();
  }
}
