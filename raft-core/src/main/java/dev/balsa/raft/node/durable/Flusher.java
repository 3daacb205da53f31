// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static dev.balsa.raft.model.GatedFeature.CHECKPOINTS;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.util.ExponentialBackoff;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks a durable state machine to flush, and gives up on one that does not answer: the group
 * neither compacts nor fetches while it waits.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class Flusher {
  /** The first deadline, in election timeouts. It doubles, so that a slow flush gets through. */
  private static final int PATIENCE = 60;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final DurableMachine machine;
  private CompletableFuture<DatabaseFlush.Flushed> pending = new CompletableFuture<>();
  private long timeouts;
  private long deadline = Long.MAX_VALUE;

  public Flusher(HostContext context, GroupHandle group, GroupCore core, DurableMachine machine) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.machine = machine;
  }

  /**
   * Calls one of the two consumers on the loop, unless the group stops.
   *
   * @param report an apply task that reports the applied index to the loop
   */
  public void flush(
      Runnable report, Consumer<DatabaseFlush.Flushed> onFlushed, Consumer<Throwable> onFailed) {
    CompletableFuture<DatabaseFlush.Flushed> result = new CompletableFuture<>();
    pending = result;
    deadline = group.ticks() + patienceTicks();
    group.touch();
    CompletableFuture<?> _ =
        result.whenComplete(
            (flushed, failure) ->
                group.post(
                    () -> {
                      deadline = Long.MAX_VALUE;
                      Throwable problem = failure == null ? problemOf(flushed) : failure;
                      if (problem == null) {
                        onFlushed.accept(flushed);
                      } else {
                        onFailed.accept(problem);
                      }
                    }));
    group
        .applies()
        .add(
            new Task() {
              @Override
              public void run() {
                if (!result.isDone() && !machine.isStopping()) {
                  report.run();
                  machine.flush().run(result);
                }
              }

              @Override
              public boolean mayTakeLong() {
                return true;
              }
            });
  }

  private @Nullable IOException problemOf(DatabaseFlush.Flushed flushed) {
    Status status = core.status();
    if (flushed.index() <= status.snapshotIndex()) {

      return flushed.isPartial()
          ? new IOException(
              "flush() reported index "
                  + flushed.index()
                  + ", but the state machine has applied up to "
                  + status.appliedIndex()
                  + "; flush every applied batch together with its Batch.lastIndex()")
          : null;
    }
    // The previous release would hand a marker to its state machine; it cannot open this level.
    int level = core.snapshotMetadata(flushed.index()).membership().featureLevel();
    return CHECKPOINTS.isOn(level)
        ? null
        : new IOException(
            "a durable state machine needs feature level "
                + CHECKPOINTS.level()
                + " to compact the log, and the group is at level "
                + level
                + "; it rises by itself under a leader of this release");
  }

  private long patienceTicks() {
    long first = (long) PATIENCE * context.options.electionTicks();
    return ExponentialBackoff.delay(first, Long.MAX_VALUE, timeouts);
  }

  public long dueTick() {
    return deadline;
  }

  public void onTick(long now) {
    if (now >= deadline) {
      deadline = Long.MAX_VALUE;
      long millis = context.options.tick().multipliedBy(patienceTicks()).toMillis();
      timeouts++;
      pending.completeExceptionally(
          new IOException("flush() did not complete in " + millis + " ms"));
    }
  }
}
