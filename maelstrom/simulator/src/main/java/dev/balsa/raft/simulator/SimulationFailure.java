// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.check.Verdict;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.function.LongFunction;

/**
 * A seed has violated a property. The message says which, and how to replay it. The stack traces in
 * full, the faults and the last events are in the file that it names.
 */
public final class SimulationFailure extends AssertionError {
  private static final long serialVersionUID = 1;

  private final transient SeedResult result;

  private SimulationFailure(SeedResult result, Path file) {
    super(
        "seed %s: %s\nreplay with -D%s=%1$s ; trace hash %s ; trace in %s%s"
            .formatted(
                result.seed(),
                Verdict.summary(result.violation()),
                Simulation.SEED_PROPERTY,
                result.traceHash(),
                file,
                result.picture() == null ? "" : " ; history in " + Simulation.picture(result)));
    this.result = result;
  }

  /** Runs these seeds, or the one in the system property, and throws at the first violation. */
  static SimulationReport check(long firstSeed, int seeds, LongFunction<SeedResult> run) {
    Long only = Long.getLong(Simulation.SEED_PROPERTY);
    SimulationReport report = SimulationReport.NONE;
    for (int i = 0; i < (only == null ? seeds : 1); i++) {
      SeedResult result = run.apply(only == null ? firstSeed + i : only);
      if (result.violation() != null) {
        try {
          throw new SimulationFailure(result, Simulation.write(result));
        } catch (IOException e) {
          throw new UncheckedIOException(
              "cannot write the trace of seed " + result.seed() + ": " + result.violation(), e);
        }
      }
      report = report.plus(result);
    }
    return report;
  }

  /** The run that failed. */
  public SeedResult result() {
    return result;
  }
}
