// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.search.Counterexample;
import dev.balsa.raft.simulator.search.MachineSpec;
import dev.balsa.raft.simulator.search.Minimizer;
import dev.balsa.raft.simulator.search.Shrinker;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Explains a failed seed of a {@link TypedSimulation} by its commands and the faults it needs. */
@NullMarked
final class FailedSeed {
  /** Each rerun can take as long as a seed. */
  private static final int MAX_RERUNS = 16;

  private static final int SHOWN_LINES = 10;

  /** One run of a seed. */
  record Run(SeedResult result, Timeline timeline) {
    /** The violated property; empty if there is none. */
    String property() {
      String violation = result.violation();
      return violation == null ? "" : violation.substring(0, violation.indexOf(':'));
    }
  }

  private final Run original;
  private final Function<List<String>, Run> rerun;
  private Run shortest;
  private int reruns;

  /** {@code rerun} runs the same seed with only the given faults. */
  FailedSeed(Run original, Function<List<String>, Run> rerun) {
    this.original = original;
    this.rerun = rerun;
    this.shortest = original;
  }

  /** Shrinks the commands if they fail by themselves, and otherwise the faults. */
  SimulationFailure shrink(MachineSpec<?, ?> spec) {
    try {
      Counterexample found = Shrinker.ofLog(spec, original.timeline.entries());
      if (found != null) {
        return SimulationFailure.ofSeed(
            original.result, withOriginal(found.summary()), found.inFull());
      }
      List<String> faults = Timeline.faultsOf(original.result);
      if (!faults.isEmpty() && !failsWith(List.of())) {
        var _ = new Minimizer<>(this::failsWith).minimize(faults);
      }
      return describe();
    } catch (RuntimeException e) {
      // The user's supplier or generator has thrown, which must not hide the seed's failure.
      SimulationFailure failure = describe();
      failure.addSuppressed(e);
      return failure;
    }
  }

  private boolean failsWith(List<String> faults) {
    if (reruns++ >= MAX_RERUNS) {
      return false;
    }
    Run run = rerun.apply(faults);
    if (!run.property().equals(original.property())) {
      return false;
    }
    shortest = run;
    return true;
  }

  /** The shortest failing run so far. */
  SimulationFailure describe() {
    SeedResult result = shortest.result;
    String summary =
        shortest.timeline.text(result, SHOWN_LINES) + "\n" + Verdict.summary(result.violation());
    return SimulationFailure.ofSeed(
        original.result, withOriginal(summary), shortest.timeline.text(result, Integer.MAX_VALUE));
  }

  /** The trace and a replay of the seed show the original failure, so the message names it too. */
  private String withOriginal(String summary) {
    String first = Verdict.summary(original.result.violation());
    return summary.endsWith(first) ? summary : summary + "\n\nbefore shrinking: " + first;
  }
}
