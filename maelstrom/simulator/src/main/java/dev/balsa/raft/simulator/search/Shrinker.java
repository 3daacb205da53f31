// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.search.LogEntry.Kind;
import dev.balsa.raft.simulator.search.Replay.Failure;
import dev.balsa.raft.simulator.search.Replay.Step;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Removes commands and waits from a failed run for as long as it fails in the same way. */
@NullMarked
public final class Shrinker<R, M extends TypedMachine<?, R>> {
  /** In applied entries, not in time, so that every computer prints the same result. */
  private static final int BUDGET = 500_000;

  /**
   * What an entry costs with the twin, checked reads or a database, and what opening a database
   * costs.
   */
  private static final int SLOW_ENTRY_COST = 15;

  private static final int DATABASE_COST = 1_000;
  private static final int MAX_STEPS_FOR_PAIRS = 30;

  private final MachineSpec<R, M> spec;
  private final Failure failure;

  /** The settings, the raises and the first time, without which the log would be invalid. */
  private final List<LogEntry> fixed = new ArrayList<>();

  private Replay<R, M> shortest;
  private long spent;

  Shrinker(MachineSpec<R, M> spec, Replay<R, M> failed) {
    this.spec = spec;
    this.failure = Objects.requireNonNull(failed.failure);
    this.shortest = failed;
  }

  /** Shrinks a cluster's log; null if it passes on a machine that meets no fault. */
  public static <R, M extends TypedMachine<?, R>> @Nullable Counterexample ofLog(
      MachineSpec<R, M> spec, Collection<LogEntry> log) {
    Replay<R, M> replay = new Replay<>(spec, /* wantsTwin= */ true, /* checksReads= */ true);
    try (replay) {
      log.forEach(replay::apply);
      replay.finish();
    }
    return replay.failure == null ? null : new Shrinker<>(spec, replay).shrink();
  }

  Counterexample shrink() {
    List<LogEntry> kept = new ArrayList<>();
    boolean hasTime = false;
    for (Step step : shortest.steps) {
      boolean isFixed = step.kind() == Kind.OTHER || (step.kind() == Kind.TIME && !hasTime);
      hasTime |= step.kind() == Kind.TIME;
      (isFixed ? fixed : kept).add(step.entry());
    }
    Minimizer<LogEntry> minimizer = new Minimizer<>(this::fails);
    while (kept != null) {
      kept = withoutAPair(minimizer.minimize(kept));
    }
    return withStates();
  }

  /** Two commands that cancel each other, such as an acquire and its release, only go together. */
  private @Nullable List<LogEntry> withoutAPair(List<LogEntry> entries) {
    if (entries.size() > MAX_STEPS_FOR_PAIRS) {
      return null;
    }
    for (int second = 1; second < entries.size(); second++) {
      for (int first = 0; first < second; first++) {
        List<LogEntry> rest = new ArrayList<>(entries);
        rest.remove(second);
        rest.remove(first);
        if (fails(rest)) {
          return rest;
        }
      }
    }
    return null;
  }

  private boolean fails(List<LogEntry> entries) {
    if (spent > BUDGET) {
      return false;
    }
    try (Replay<R, M> replay = newReplay()) {
      Stream.concat(fixed.stream(), entries.stream())
          .sorted(Comparator.comparingLong(LogEntry::index))
          .forEachOrdered(replay::repeat);
      replay.finish();
      boolean checksReads = failure.isWarning() && !spec.queries().isEmpty();
      long entryCost =
          failure.needsTwin() || checksReads || !replay.isOnHeap() ? SLOW_ENTRY_COST : 1;
      spent += replay.steps.size() * entryCost + (replay.isOnHeap() ? 0 : DATABASE_COST);
      if (failsAlike(replay)) {
        shortest = replay;
        return true;
      }
      return false;
    }
  }

  private Replay<R, M> newReplay() {
    Replay<R, M> replay = new Replay<>(spec, failure.needsTwin(), failure.isWarning());
    replay.upgradeAt(shortest.upgradeIndex);
    return replay;
  }

  private boolean failsAlike(Replay<R, M> replay) {
    return replay.failure != null && replay.failure.key().equals(failure.key());
  }

  private Counterexample withStates() {
    List<Step> steps = shortest.steps;
    try (Replay<R, M> replay = newReplay()) {
      steps.subList(0, steps.size() - 1).forEach(step -> replay.repeat(step.entry()));
      Optional<String> before = replay.showState();
      replay.repeat(steps.get(steps.size() - 1).entry());
      Optional<String> after = replay.showState();
      replay.finish();
      // A machine that is not deterministic may not fail again at that step.
      boolean isRepeated = failsAlike(replay) && replay.steps.size() == steps.size();
      Replay<R, M> shown = isRepeated ? replay : shortest;
      Failure last = Objects.requireNonNull(shown.failure);
      return new Counterexample(
          last.property(),
          StepText.steps(shown),
          // After many throws, the JVM omits the stack trace, which the first failure still has.
          last.detail().contains(Verdict.NO_STACK_TRACE) ? failure.detail() : last.detail(),
          (isRepeated ? StepText.states(before, after) : "") + shown.versionAdvice(),
          steps.get(steps.size() - 1).outcome() == null);
    }
  }
}
