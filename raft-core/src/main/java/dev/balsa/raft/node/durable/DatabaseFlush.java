// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.spi.DurableStateMachine;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Calls a machine's {@code flush()}, and derives from its result how far the log may be compacted.
 * {@link Flusher} schedules the call and sets its deadline.
 *
 * <p><b>Threads.</b> Called by an apply task. The result is computed on the thread that completes
 * the machine's future.
 */
@NullMarked
public final class DatabaseFlush {
  /** A completed flush: the log may be compacted up to {@code index}, with this marker. */
  public record Flushed(long index, Marker marker, boolean isPartial) {}

  private final GroupHealth health;
  private final DurableStateMachine<?> machine;
  private final DatabaseState state;
  private final CorruptionHandler corruption;

  DatabaseFlush(
      GroupHealth health,
      DurableStateMachine<?> machine,
      DatabaseState state,
      CorruptionHandler corruption) {
    this.health = health;
    this.machine = machine;
    this.state = state;
    this.corruption = corruption;
  }

  /**
   * Ends an apply task with a flush of the database, and completes {@code result} on any thread.
   */
  void run(CompletableFuture<Flushed> result) {
    health.runSlow(() -> begin(result), () -> {});
  }

  private void begin(CompletableFuture<Flushed> result) {
    long index = state.applied();
    long needed = state.stored();
    long generation = corruption.generation();
    try {
      state.requireSound();
      Objects.requireNonNull(machine.flush(), "flush() returned null")
          .whenComplete(
              (durable, failure) -> {
                if (failure != null) {
                  corruption.onFailure(failure, generation);
                  result.completeExceptionally(failure);
                } else if (durable == null || durable < 0 || durable > state.given()) {
                  // Its index cannot be trusted, and entries that it lacks would be deleted.
                  result.completeExceptionally(impossibleIndex(durable));
                } else if (durable < needed) {
                  result.complete(new Flushed(durable, new Marker(durable), true));
                } else {
                  result.complete(new Flushed(index, new Marker(needed), false));
                }
              });
    } catch (Exception e) {
      corruption.onFailure(e, generation);
      result.completeExceptionally(e);
    } catch (Error e) {
      health.fail("the state machine could not flush at index " + index, e);
    }
  }

  private IOException impossibleIndex(@Nullable Long durable) {
    return new IOException(
        "flush() reported index "
            + durable
            + ", but the state machine has applied up to "
            + state.given()
            + "; report the Batch.lastIndex() that is durable in the database");
  }
}
