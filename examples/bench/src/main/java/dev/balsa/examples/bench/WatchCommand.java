// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.library.WatchBenchmark;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Measures what remote watchers cost, and how soon one learns of a write. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "watch",
    description = {
      "Starts three members and their remote clients in this process. Each watcher follows its own key, and the writes change those keys.",
      "Measures writes with and without the watchers in alternating rounds, the CPU time of all Java threads when idle, and the delay of one watcher."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class WatchCommand implements Callable<Integer> {
  @Option(
      names = "--watchers",
      split = ",",
      defaultValue = "1000",
      paramLabel = "COUNT",
      description = "The numbers to compare. Default: ${DEFAULT-VALUE}.")
  private List<Integer> counts;

  @Option(
      names = "--machines",
      split = ",",
      defaultValue = "heap,sqlite",
      paramLabel = "NAME",
      description = "Default: ${DEFAULT-VALUE}.")
  private List<String> machines;

  @Option(
      names = "--in-flight",
      defaultValue = "256",
      paramLabel = "COUNT",
      description = "Writes in flight. Default: ${DEFAULT-VALUE}.")
  private int inFlight;

  @Option(
      names = "--rounds",
      defaultValue = "7",
      paramLabel = "COUNT",
      description = "Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--millis",
      defaultValue = "1500",
      paramLabel = "MS",
      description =
          "The length of each half of a round. The warm-up and each idle period take four times as long. Default: ${DEFAULT-VALUE}.")
  private int millis;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    counts.forEach(count -> SizeReport.requireRange(spec, "--watchers", count, 1, 8_000));
    SizeReport.requireRange(spec, "--in-flight", inFlight, 1, 1_024);
    SizeReport.requireRange(spec, "--rounds", rounds, 1, 100);
    SizeReport.requireRange(spec, "--millis", millis, 10, 60_000);
    if (!List.of("heap", "sqlite").containsAll(machines)) {
      throw new ParameterException(
          spec.commandLine(), "--machines must be heap, sqlite or both, not " + machines);
    }
    var benchmark = new WatchBenchmark(inFlight, rounds, Duration.ofMillis(millis));
    report.run(
        spec,
        counts,
        (directory, figures) -> {
          for (String machine : machines.stream().distinct().toList()) {
            for (int count : counts) {
              benchmark.run(machine, count, directory.resolve(machine + "-" + count), figures);
            }
          }
        });
    return 0;
  }
}
