// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.HostState;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One start, stop or deletion of a group: a chain of steps on the host's agents.
 *
 * <p><b>Threads.</b> One step at a time; the mailboxes order them.
 */
@NullMarked
final class Operation<T extends @Nullable Object> {
  /** Ends the operation or hands it to the next step. An exception fails it. */
  interface Step {
    void run() throws IOException;
  }

  final long group;
  final CompletableFuture<T> future;
  private final Consumer<Operation<T>> firstStep;
  private final Consumer<Operation<T>> onEnded;
  private final HostState host;

  /** Completes the future, with what is known so far. */
  private volatile Runnable answer;

  Operation(
      long group,
      CompletableFuture<T> future,
      Consumer<Operation<T>> firstStep,
      Consumer<Operation<T>> onEnded,
      HostState host) {
    this.group = group;
    this.future = future;
    this.firstStep = firstStep;
    this.onEnded = onEnded;
    this.host = host;
    this.answer = () -> future.completeExceptionally(stopped());
  }

  static RefusedException stopped() {
    return new RefusedException(new Refusal(Refusal.Reason.STOPPED, 0));
  }

  void begin(boolean isHostClosing) {
    if (isHostClosing) {
      fail(stopped());
      return;
    }
    answer = () -> future.completeExceptionally(interrupted(""));
    guard(() -> firstStep.accept(this)).run();
  }

  private OutcomeUnknownException interrupted(String detail) {
    return new OutcomeUnknownException(
        "the host stopped while group " + group + " was being changed" + detail);
  }

  /** Runs the next step on the agent of this mailbox. */
  void on(Mailbox agent, Step step) {
    agent.add(Task.of(guard(step)));
  }

  /** The step, such that what it throws fails this operation and not the host. */
  Runnable guard(Step step) {
    return () -> {
      try {
        step.run();
      } catch (IOException e) {
        // A stopping host closes its log without waiting for the later steps of an operation.
        fail(host.stopping ? interrupted(": " + e) : e);
      } catch (Throwable e) {
        fail(e);
      }
    };
  }

  @SuppressWarnings("NullAway") // Null is the result only where T is Void.
  void succeed(@Nullable T result) {
    answer = () -> future.complete(result);
    onEnded.accept(this);
  }

  void fail(Throwable cause) {
    answer = () -> future.completeExceptionally(cause);
    onEnded.accept(this);
  }

  void answer() {
    answer.run();
  }
}
