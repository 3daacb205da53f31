// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.grown.GrownBenchmark;
import dev.balsa.examples.bench.measure.MemberJvm;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** See {@link GrownBenchmark}. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "grown",
    description = {
      "Starts three members on SQLite, each with a heap of 256 MiB and a large table of orders. A remote client writes and reads at a quarter of the capacity. Gives the slowest write during and after each step.",
      "Needs about 2 GB of disk for each million orders."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class GrownCommand implements Callable<Integer> {
  @Option(
      names = "--orders",
      split = ",",
      defaultValue = "10000000",
      paramLabel = "COUNT",
      description = "The sizes to compare. Default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes;

  @Option(
      names = "--steps",
      split = ",",
      defaultValue = "nothing,report,backup,catch-up,check,runaway",
      paramLabel = "STEP",
      description = "What runs beside the writes. Default: ${DEFAULT-VALUE}.")
  private List<String> steps;

  @Option(
      names = "--seconds",
      defaultValue = "15",
      description =
          "The length of nothing, of the runaway report, and of the time after each step. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--release",
      paramLabel = "CLASS_PATH",
      description = "Run the members on these jars of another release.")
  private @Nullable String release;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    sizes.forEach(size -> SizeReport.requireRange(spec, "--orders", size, 1, 100_000_000));
    SizeReport.requireRange(spec, "--seconds", seconds, 1, 600);
    if (!GrownBenchmark.STEPS.containsAll(steps)) {
      throw new ParameterException(
          spec.commandLine(), "--steps must be among " + GrownBenchmark.STEPS + ", not " + steps);
    }
    var setup =
        new GrownBenchmark.Setup(MemberJvm.classPath(release), steps, Duration.ofSeconds(seconds));
    report.run(
        spec,
        sizes,
        (directory, figures) -> {
          for (int size : sizes) {
            try (var benchmark =
                new GrownBenchmark(setup, size, directory, figures, spec.commandLine().getErr())) {
              benchmark.run();
            }
          }
        });
    return 0;
  }
}
