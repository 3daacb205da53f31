// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.search.LogEntry.Kind;
import dev.balsa.raft.simulator.service.Outcome;
import dev.balsa.raft.simulator.service.Reference;
import dev.balsa.raft.simulator.service.RejectionCheck;
import dev.balsa.raft.simulator.service.Rule;
import dev.balsa.raft.simulator.service.StateView;
import dev.balsa.raft.simulator.service.Twin;
import dev.balsa.raft.spi.MachineControl;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies entries to a new machine, without a host or faults, until one fails a check. */
@NullMarked
final class Replay<R, M extends TypedMachine<?, R>> implements AutoCloseable {
  /**
   * Why an entry has failed.
   *
   * @param key equal for failures of one cause, so that shrinking does not drift to another
   */
  record Failure(Property property, String key, String detail) {
    boolean needsTwin() {
      return property == Property.REFERENCE;
    }
  }

  /** An applied entry, and the time and application version after it. No outcome if it threw. */
  record Step(
      LogEntry entry,
      Kind kind,
      @Nullable Outcome outcome,
      long nowMillis,
      int version,
      boolean hasFiredDeadline) {}

  final M machine;
  final MachineControl control;
  final List<Step> steps = new ArrayList<>();
  @Nullable Failure failure;

  private final MachineSpec<R, M> spec;
  private final Reference<R, M> reference;
  private final boolean usesTwin;
  private @Nullable Twin twin;

  Replay(MachineSpec<R, M> spec, boolean wantsTwin) {
    this.spec = spec;
    this.machine = spec.machines().get();
    this.control = machine.machineControl().orElseThrow();
    this.reference = new Reference<>(machine);
    this.usesTwin = wantsTwin && isOnHeap();
  }

  boolean isOnHeap() {
    return Twin.supports(machine);
  }

  /** Applies an entry at the next index. */
  @Nullable Outcome append(byte[] bytes) {
    return apply(new LogEntry(steps.size() + 1L, bytes));
  }

  /** Returns null if the entry has thrown. After a failure it does nothing. */
  @Nullable Outcome apply(LogEntry entry) {
    if (failure != null) {
      return null;
    }
    Kind kind = entry.kind(control);
    long deadline = control.deadlineMillis();
    Outcome outcome = null;
    try {
      // A database's description includes the session rows, which a command with a key changes.
      RejectionCheck before =
          kind == Kind.COMMAND && (isOnHeap() || entry.isPlain())
              ? new RejectionCheck(machine)
              : null;
      outcome = reference.apply(entry.index(), entry.bytes());
      if (before != null && outcome.kind() == Outcome.Kind.REJECTION) {
        onWarning(before.onRejected(entry.bytes(), outcome.code()));
      }
      checkMigration();
      checkRules();
      checkTwin(entry);
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      Throwable cause = Verdict.causes(e).reduce(e, (outer, inner) -> inner);
      fail(Property.NO_FAILURE, cause.getClass().getName(), Verdict.describe(e));
    }
    long now = machine instanceof Timed timed ? timed.now().toEpochMilli() : 0;
    // With an absolute time, an entry means the same after earlier ones are removed.
    LogEntry kept =
        kind == Kind.TIME ? new LogEntry(entry.index(), control.exactTimeEntry(0, now)) : entry;
    steps.add(new Step(kept, kind, outcome, now, control.version(), deadline <= now));
    return outcome;
  }

  private void onWarning(@Nullable Warning warning) {
    if (warning == null) {
      return;
    }
    if (spec.warnings().isFatal(warning)) {
      fail(Property.OUTCOMES, warning.name(), warning.toString());
    } else {
      spec.warnings().add(warning);
    }
  }

  private void checkMigration() {
    String refusal = control.migrationControl().orElseThrow().refusal();
    if (refusal != null) {
      fail(Property.NO_FAILURE, "migration", "the migration is refused: " + refusal);
    }
  }

  private void checkRules() {
    Rule.Breach breach = reference.firstBreach(spec.rules());
    if (breach != null) {
      fail(Property.INVARIANT, breach.name(), breach.detail());
    }
  }

  private void checkTwin(LogEntry entry) {
    if (!usesTwin) {
      return;
    }
    try {
      if (twin == null) {
        twin = new Twin(spec.machines(), reportedAbove -> {});
      }
      twin.apply(entry.index(), entry.bytes());
    } catch (AssertionError e) {
      fail(Property.REFERENCE, "twin", Twin.describe(e));
    }
  }

  private void fail(Property property, String key, String detail) {
    if (failure == null) {
      failure = new Failure(property, key, detail);
    }
  }

  /** Empty if the machine cannot describe it, which may be so after a failure. */
  Optional<String> describeState() {
    try {
      return Optional.ofNullable(StateView.describe(machine));
    } catch (RuntimeException e) {
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    reference.close();
  }
}
