// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostFuture;
import dev.balsa.raft.node.sched.Task;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the operations on one group id one at a time, in the order of the calls, and those on
 * different ids concurrently. None begins before the host has started: until then {@code
 * RaftHost.group} uses the log engine on its caller's thread.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class Operations {
  private static final int MAX_OPEN = 100_000;

  private final HostContext context;

  /** By group id; the first of each has begun, once the host has started. */
  private final Map<Long, ArrayDeque<Operation<?>>> queues = new LinkedHashMap<>();

  /** Those whose futures may not be complete. */
  private final Set<Operation<?>> open = new LinkedHashSet<>();

  private boolean isStarted;

  Operations(HostContext context) {
    this.context = context;
  }

  /** {@code firstStep} runs on the first loop. */
  synchronized <T extends @Nullable Object> CompletableFuture<T> submit(
      long group, Consumer<Operation<T>> firstStep) {
    CompletableFuture<T> future = new HostFuture<>(context.threads::isNeededToStop);
    if (context.state.closing) {
      future.completeExceptionally(Operation.stopped());
    } else if (open.size() >= MAX_OPEN) {
      String why = MAX_OPEN + " starts, stops and deletions of groups are pending; wait for some";
      future.completeExceptionally(
          new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 0, why)));
    } else {
      context.state.outlivesGroups = true;
      Operation<T> operation =
          new Operation<>(group, future, firstStep, this::onEnded, context.state);
      open.add(operation);
      ArrayDeque<Operation<?>> queue = queues.computeIfAbsent(group, id -> new ArrayDeque<>(1));
      queue.add(operation);
      if (isStarted && queue.size() == 1) {
        begin(operation);
      }
    }
    return future;
  }

  synchronized void start() {
    isStarted = true;
    queues.values().forEach(queue -> begin(queue.element()));
  }

  private void begin(Operation<?> operation) {
    context.control.add(Task.of(() -> operation.begin(context.state.closing)));
  }

  private synchronized void onEnded(Operation<?> operation) {
    context.applies.add(Task.of(() -> answer(operation)));
    ArrayDeque<Operation<?>> queue = Objects.requireNonNull(queues.get(operation.group));
    queue.remove();
    if (queue.isEmpty()) {
      queues.remove(operation.group);
    } else {
      begin(queue.element());
    }
  }

  private void answer(Operation<?> operation) {
    synchronized (this) {
      open.remove(operation);
    }
    operation.answer();
  }

  /** The host has terminated: no step runs any more. */
  void answerAll() {
    List<Operation<?>> all;
    synchronized (this) {
      all = List.copyOf(open);
    }
    all.forEach(this::answer);
  }
}
