// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The futures of {@code RaftNode.after}, and the timers of waiting reads, for the groups of one
 * loop. They are kept by the clock and not by ticks, so they can be shorter than a tick, and a
 * group takes no turn for them.
 *
 * <p><b>Threads.</b> Any. No future is completed under the lock.
 */
@NullMarked
public final class Delays {
  /** Longer delays are cut to this, so that no deadline overflows. */
  private static final Duration LONGEST = Duration.ofDays(100 * 365);

  private static final Refusal STOPPED = new Refusal(Refusal.Reason.STOPPED, 0);

  /** Each kind is counted separately, so that none can crowd out another. */
  public enum Kind {
    /** The application's, up to {@code inboxCapacity} for each group. */
    APPLICATION,
    /** The pauses and deadlines of retried calls, up to {@code inboxCapacity} for each group. */
    RETRY,
    /** Balsa's own timers. Their callers bound them, for example to one for each session. */
    INTERNAL
  }

  private record Owner(GroupHealth group, Kind kind) {}

  private record Delay(long dueNanos, long order, Owner owner, CompletableFuture<?> future) {
    GroupHealth group() {
      return owner.group;
    }
  }

  private final HostContext context;
  private final NanoClock clock;
  private final Runnable wakeLoop;
  private final TreeSet<Delay> waiting =
      new TreeSet<>(Comparator.comparingLong(Delay::dueNanos).thenComparingLong(Delay::order));

  /** All that are unfinished: those that wait, and those on their way to the apply worker. */
  private final Map<Owner, Set<Delay>> open = new HashMap<>();

  private long lastOrder;
  private volatile long dueNanos = Long.MAX_VALUE;

  /** {@code wakeLoop} makes the loop ask for {@link #dueNanos} again. */
  public Delays(HostContext context, Runnable wakeLoop) {
    this.context = context;
    this.clock = context.clock;
    this.wakeLoop = wakeLoop;
  }

  /**
   * Completes {@code future} after {@code duration}; returns null, or why it does not.
   *
   * @param isStopped whether the group has stopped; true before {@link #stop} is called for it
   */
  public @Nullable Refusal add(
      Kind kind,
      GroupHealth group,
      BooleanSupplier isStopped,
      Duration duration,
      CompletableFuture<?> future) {
    Owner owner = new Owner(group, kind);
    long nanos =
        duration.isNegative()
            ? 0
            : (duration.compareTo(LONGEST) > 0 ? LONGEST : duration).toNanos();
    Delay delay;
    boolean isFirst;
    synchronized (this) {
      // Checked under the lock, or a delay could be added behind the back of stop and never end.
      if (context.state.closing || isStopped.getAsBoolean()) {
        return STOPPED;
      }
      Set<Delay> ofGroup = open.computeIfAbsent(owner, key -> new LinkedHashSet<>());
      if (kind != Kind.INTERNAL && ofGroup.size() >= context.options.inboxCapacity()) {
        return new Refusal(
            Refusal.Reason.OVERLOADED,
            0,
            ofGroup.size()
                + " delays of group "
                + owner.group.id()
                + " are pending, which is the limit set by inboxCapacity; cancel those that are no"
                + " longer needed or raise the option");
      }
      delay = new Delay(clock.nanoTime() + nanos, ++lastOrder, owner, future);
      ofGroup.add(delay);
      waiting.add(delay);
      isFirst = delay.dueNanos < dueNanos;
      updateDue();
    }
    // The caller may cancel or complete it.
    var _ = future.whenComplete((result, failure) -> remove(delay));
    if (isFirst) {
      wakeLoop.run();
    }
    return null;
  }

  /** When the next one is due; {@link Long#MAX_VALUE} if none waits. */
  public long dueNanos() {
    return dueNanos;
  }

  /** Passes those that are due to the apply worker; returns how many. */
  public int fire(long now) {
    if (now < dueNanos) {
      return 0;
    }
    int count = 0;
    synchronized (this) {
      while (!waiting.isEmpty() && waiting.first().dueNanos <= now) {
        Delay delay = waiting.first();
        waiting.remove(delay);
        delay.group().applies().add(Task.of(() -> complete(delay)));
        count++;
      }
      updateDue();
    }
    return count;
  }

  /** Refuses those of a group that has stopped. */
  public void stop(GroupHealth group) {
    for (Delay delay : openOf(group)) {
      group.applies().add(Task.of(() -> refuse(delay)));
    }
  }

  /** Refuses a group's retry timers at once. For its apply worker. */
  public void refuseRetries(GroupHealth group, Refusal refusal) {
    List<Delay> retries;
    synchronized (this) {
      retries = List.copyOf(open.getOrDefault(new Owner(group, Kind.RETRY), Set.of()));
    }
    RefusedException refused = new RefusedException(refusal);
    retries.forEach(delay -> delay.future.completeExceptionally(refused));
  }

  /** As {@link #stop}, but on {@code callbacks}, because the apply worker may be stuck. */
  public void abort(GroupHealth group, Executor callbacks) {
    for (Delay delay : openOf(group)) {
      callbacks.execute(() -> refuse(delay));
    }
  }

  private synchronized List<Delay> openOf(GroupHealth group) {
    List<Delay> delays = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      delays.addAll(open.getOrDefault(new Owner(group, kind), Set.of()));
    }
    delays.forEach(waiting::remove);
    updateDue();
    return delays;
  }

  private void complete(Delay delay) {
    if (delay.group().hasFailed()) {
      // A job must not run on a state machine that has failed.
      refuse(delay);
      return;
    }
    // First, so that the callback finds capacity for the next delay.
    remove(delay);
    delay.future.complete(null);
  }

  private static void refuse(Delay delay) {
    delay.future.completeExceptionally(new RefusedException(STOPPED));
  }

  private synchronized void remove(Delay delay) {
    Set<Delay> ofGroup = open.get(delay.owner);
    if (ofGroup != null && ofGroup.remove(delay) && ofGroup.isEmpty()) {
      open.remove(delay.owner);
    }
    waiting.remove(delay);
    updateDue();
  }

  private void updateDue() {
    dueNanos = waiting.isEmpty() ? Long.MAX_VALUE : waiting.first().dueNanos;
  }
}
