// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a query that changes a machine on the heap. Only the saved state counts, so a query may
 * fill a cache or count its calls. For one thread.
 */
@NullMarked
public final class ReadCheck {
  /**
   * After it has encoded so much, it checks no more, so that a test of a large state stays fast.
   */
  private static final long MAX_ENCODED_BYTES = 16 << 20;

  private static final long MIN_DELAY_MILLIS = Duration.ofDays(2).toMillis();
  private static final long MAX_DELAY_MILLIS = Duration.ofDays(400).toMillis();

  private record Saved(@Nullable Object state, ByteBuffer bytes) {}

  private final Consumer<Warning> warnings;
  private final Consumer<String> notes;
  private long encodedBytes;

  public ReadCheck(Consumer<Warning> warnings, Consumer<String> notes) {
    this.notes = notes;
    this.warnings = warnings;
  }

  /** Returns or throws what the query does. A warning calls it {@code name}. */
  public <T extends @Nullable Object> T run(
      TypedMachine<?, ?> machine, String name, Supplier<T> query) {
    if (encodedBytes >= MAX_ENCODED_BYTES) {
      notes.accept(
          "the check for queries that change the state stopped after 16 MiB of encoded states. To check later queries, run them in a shorter test or on a smaller state.");
      return query.get();
    }
    Saved before = save(machine);
    try {
      return query.get();
    } finally {
      compare(machine, name, before, "It");
    }
  }

  /**
   * Runs the query at a time past the next deadline. A read's time can be ahead of the log's, and
   * only then does a query find expired entries to remove. Discard the machine afterwards.
   */
  public void runLater(TypedMachine<?, ?> machine, String name, Callable<?> query) {
    TypedControl control = TypedControl.find(machine).orElseThrow();
    Saved before = control.usesTime() ? save(machine) : null;
    if (before == null) {
      return;
    }
    long untilDeadline = control.deadlineMillis() - control.nowMillis();
    long delay =
        MIN_DELAY_MILLIS + (untilDeadline > MAX_DELAY_MILLIS ? 0 : Math.max(0, untilDeadline));
    control.runReads(
        control.nowMillis() + delay,
        () -> {
          try {
            var _ = query.call();
          } catch (Exception | AssertionError expected) {
            // The test did not ask at this time, so only the query's effect matters.
          }
        });
    compare(machine, name, before, "If its now() is later than the last entry's, it");
  }

  private void compare(
      TypedMachine<?, ?> machine, String name, @Nullable Saved before, String subject) {
    Saved after = before == null ? null : save(machine);
    String change = change(before, after);
    // Two copies of one state can differ too, as with a hash table of objects without equals.
    if (change != null && change(after, save(machine)) == null) {
      warnings.accept(
          Warning.ofFault(
              name + " changes the state",
              "%s changes %s.\nA query runs on one member, which then differs from the others. Change the state only in apply and onTime; a query may skip expired entries."
                  .formatted(subject, change)));
    }
  }

  private static @Nullable String change(@Nullable Saved before, @Nullable Saved after) {
    return before == null || after == null || before.bytes.equals(after.bytes)
        ? null
        : RejectionCheck.change(before.state, after.state);
  }

  private @Nullable Saved save(TypedMachine<?, ?> machine) {
    if (!Twin.supports(machine)) {
      return null;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      StateMachine.Snapshot view =
          machine instanceof Checked checked ? checked.canonicalState() : machine.snapshot();
      try {
        SnapshotMode.write(view, bytes);
      } finally {
        view.release();
      }
      encodedBytes += bytes.size();
      return new Saved(StateView.take(machine), ByteBuffer.wrap(bytes.toByteArray()));
    } catch (Exception e) {
      return null; // the twin reports a state that cannot be saved
    }
  }
}
