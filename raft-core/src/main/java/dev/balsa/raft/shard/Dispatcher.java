// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs all of a host's shard logic one step at a time, on the catalog's apply worker. It has no
 * thread: it uses the catalog node's timers, so the simulator can run it.
 *
 * <p><b>Threads.</b> {@link #execute}, {@link #then} and {@link #begin} are for any thread, the
 * rest for a step.
 */
@NullMarked
final class Dispatcher {
  private static final Logger LOG = LoggerFactory.getLogger(ShardConstants.LOGGER_NAME);
  private static final long MIN_POLL_MILLIS = 10;
  private static final long MAX_POLL_MILLIS = 500;

  /** The key of the waits that concern no single shard. */
  static final long NO_SHARD = 0;

  /** Follows the catalog. */
  interface Follower {
    /** {@code isPoll} asks it to look at all unfinished work again. Returns how much there is. */
    int run(Set<Long> changedShards, boolean isPoll);
  }

  private final Catalog catalog;
  private final RunningNode<?> node;
  private final CompletableFuture<Void> terminated;
  private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isSignalled = new AtomicBoolean();
  private final Set<Task<?>> open = Collections.synchronizedSet(new LinkedHashSet<>());
  private final Map<Long, List<BooleanSupplier>> waits = new TreeMap<>();
  private List<Follower> followers = List.of();

  private long changedAt;
  private long pollAt;
  private @Nullable CompletableFuture<Void> timer;

  /** One call of a user. A step that fails or throws fails its future. */
  final class Task<T extends @Nullable Object> {
    /** Derived from the node's future, so that it too refuses a wait that would deadlock. */
    final CompletableFuture<T> result = terminated.<T>newIncompleteFuture();

    volatile boolean mayHaveEffect;

    <V extends @Nullable Object> void then(CompletableFuture<V> future, Consumer<V> next) {
      Dispatcher.this.then(
          future,
          (value, failure) -> {
            if (failure == null) {
              run(() -> next.accept(value));
            } else {
              result.completeExceptionally(failure);
            }
          });
    }

    /** Tests the condition now, at each change of the shard and at each poll, and then goes on. */
    void await(long shard, BooleanSupplier condition, Runnable next) {
      AtomicBoolean isMet = new AtomicBoolean();
      BooleanSupplier isOver =
          () -> {
            run(
                () -> {
                  if (condition.getAsBoolean()) {
                    isMet.set(true);
                    next.run();
                  }
                });
            return isMet.get() || result.isDone();
          };
      if (!isOver.getAsBoolean()) {
        addWait(shard, isOver);
        changedAt = millis();
      }
    }

    void run(Runnable step) {
      try {
        if (!result.isDone()) {
          step.run();
        }
      } catch (RuntimeException e) {
        result.completeExceptionally(e);
      }
    }

    private void stop() {
      result.completeExceptionally(
          mayHaveEffect
              ? new OutcomeUnknownException(
                  "the catalog has stopped on this host; repeat the call on another host")
              : new RefusedException(new Refusal(Refusal.Reason.STOPPED, 0)));
    }
  }

  Dispatcher(Catalog catalog, RaftNode<?> node) {
    this.catalog = catalog;
    this.node = RunningNode.of(node);
    this.terminated = node.terminated();
    this.changedAt = millis();
    this.pollAt = changedAt;
  }

  void start(List<Follower> all) {
    catalog.onChange = this::signal;
    var _ = terminated.whenComplete((done, failure) -> List.copyOf(open).forEach(Task::stop));
    execute(() -> followers = all);
  }

  long millis() {
    return TimeUnit.NANOSECONDS.toMillis(node.clock().nanoTime());
  }

  <T extends @Nullable Object> CompletableFuture<T> begin(Consumer<Task<T>> firstStep) {
    Task<T> task = new Task<>();
    open.add(task);
    var _ = task.result.whenComplete((value, failure) -> open.remove(task));
    if (terminated.isDone()) {
      task.stop();
    } else if (node.condition().has(Limit.APPLY_BEHIND)) {
      String why = "this host's apply thread is blocked or far behind; use another host";
      task.result.completeExceptionally(
          new RefusedException(
              new Refusal(Refusal.Reason.NOT_LEADER, node.status().leader(), why)));
    } else {
      execute(() -> task.run(() -> firstStep.accept(task)));
    }
    return task.result;
  }

  void execute(Runnable step) {
    steps.add(step);
    signal();
  }

  <V extends @Nullable Object> void then(
      CompletableFuture<V> future, BiConsumer<V, @Nullable Throwable> next) {
    var _ =
        future.whenComplete(
            (value, failure) ->
                execute(
                    () ->
                        next.accept(
                            value,
                            failure instanceof CompletionException
                                ? failure.getCause()
                                : failure)));
  }

  private void signal() {
    while (isSignalled.compareAndSet(false, true)) {
      AtomicBoolean isAttaching = new AtomicBoolean(true);
      CompletableFuture<Void> delay = node.afterInternal(Duration.ZERO);
      var _ =
          delay.whenComplete(
              (none, failure) -> {
                isSignalled.set(false);
                // A callback that comes while it is being attached may be on the caller's thread.
                if (!isAttaching.getAndSet(false) && failure == null) {
                  run();
                }
              });
      if (isAttaching.getAndSet(false) || delay.isCompletedExceptionally()) {
        return;
      }
    }
  }

  private void run() {
    int unfinished = waits.size();
    boolean isPoll = millis() >= pollAt;
    try {
      for (Runnable step = steps.poll(); step != null; step = steps.poll()) {
        step.run();
      }
      Set<Long> changed = new TreeSet<>(catalog.changed);
      if (!changed.isEmpty() && !followers.isEmpty()) {
        catalog.changed.clear();
        changedAt = millis();
      }
      for (Follower follower : followers) {
        unfinished += follower.run(changed, isPoll);
      }
      (isPoll ? List.copyOf(waits.keySet()) : changed).forEach(this::testWaits);
      if (isPoll) {
        maybeAbandonTasks();
      }
    } catch (RuntimeException e) {
      LOG.error("a step of the shard catalog failed", e);
    }
    // Polls slow down while nothing changes, and when each has much to look at.
    long pause =
        Math.min(
            MAX_POLL_MILLIS,
            Math.max(MIN_POLL_MILLIS, (millis() - changedAt) / 8) + unfinished / 20);
    if (isPoll || timer == null || timer.isDone() || millis() + pause < pollAt) {
      if (timer != null) {
        timer.cancel(false);
      }
      pollAt = millis() + pause;
      timer = node.afterInternal(Duration.ofMillis(pause));
      var _ = timer.thenRun(this::run);
    }
  }

  /**
   * A removed host can miss the entry that drops it from the catalog's members. No leader contacts
   * it after that, so its calls would wait forever.
   */
  private void maybeAbandonTasks() {
    long self = node.status().self().id();
    if (!catalog.removed.contains(self) || !node.isLeaderless()) {
      return;
    }
    for (Task<?> task : List.copyOf(open)) {
      if (task.mayHaveEffect) {
        task.result.completeExceptionally(
            new OutcomeUnknownException(
                "host %s is being removed, and has lost the catalog's leader; repeat the call on another host"
                    .formatted(self)));
      }
    }
  }

  private void addWait(long shard, BooleanSupplier isOver) {
    waits.computeIfAbsent(shard, any -> new ArrayList<>()).add(isOver);
  }

  private void testWaits(long shard) {
    for (BooleanSupplier isOver :
        Objects.requireNonNullElse(waits.remove(shard), List.<BooleanSupplier>of())) {
      if (!isOver.getAsBoolean()) {
        addWait(shard, isOver);
      }
    }
  }
}
