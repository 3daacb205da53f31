// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.search.Counterexample;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;

/**
 * A seed has violated a property. The message says which, and how to replay it. The stack traces in
 * full, the faults and the last events are in the file that it names.
 */
public final class SimulationFailure extends AssertionError {
  private static final long serialVersionUID = 1;

  private final transient SeedResult result;

  private SimulationFailure(SeedResult result, String message) {
    super(message);
    this.result = result;
  }

  /** Writes the trace file, which begins with {@code steps} unless they are empty. */
  static SimulationFailure ofSeed(SeedResult result, String summary, String steps) {
    return new SimulationFailure(
        result,
        "seed %s: %s\nreplay with -D%s=%1$s ; trace hash %s ; trace in %s%s"
            .formatted(
                result.seed(),
                summary,
                Simulation.SEED_PROPERTY,
                result.traceHash(),
                write(result, steps.isEmpty() ? "" : steps + "\n\n"),
                result.picture() == null ? "" : " ; history in " + Simulation.picture(result)));
  }

  static SimulationFailure ofSearch(long seed, Counterexample found) {
    SeedResult result = withoutCluster(seed, found.property() + ": " + found.inFull());
    return new SimulationFailure(result, found.summary() + "\ndetails in " + write(result, ""));
  }

  static SimulationFailure ofWarnings(long seed, String warnings) {
    return new SimulationFailure(withoutCluster(seed, "Warning: " + warnings), warnings);
  }

  static SimulationFailure ofSchemaEdit(long seed, String edit) {
    return new SimulationFailure(withoutCluster(seed, Property.NO_FAILURE + ": " + edit), edit);
  }

  private static SeedResult withoutCluster(long seed, String violation) {
    return new SeedResult(
        seed,
        violation,
        "0".repeat(16),
        0,
        0,
        0,
        0,
        0,
        0,
        0,
        0,
        new TreeMap<>(),
        new TreeSet<>(),
        List.of(),
        null,
        "",
        0,
        new TreeMap<>());
  }

  private static Path write(SeedResult result, String preface) {
    try {
      return Simulation.write(result, preface);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot write the trace of seed " + result.seed() + ": " + result.violation(), e);
    }
  }

  /** Runs these seeds, or the one in the system property, and throws at the first violation. */
  static SimulationReport check(long firstSeed, int seeds, LongFunction<SeedResult> run) {
    Long only = Long.getLong(Simulation.SEED_PROPERTY);
    SimulationReport report = SimulationReport.NONE;
    for (int i = 0; i < (only == null ? seeds : 1); i++) {
      SeedResult result = run.apply(only == null ? firstSeed + i : only);
      if (result.violation() != null) {
        throw ofSeed(result, Verdict.summary(result.violation()), "");
      }
      report = report.plus(result);
    }
    return report;
  }

  /** The run that failed. Its counts are 0 for a failure that was found without a cluster. */
  public SeedResult result() {
    return result;
  }
}
