// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.lasting.LastingBenchmark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures whether exactly-once commands hold their rate while keys come and go. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "lasting",
    description = {
      "Starts three servers with TLS, and sends exactly-once commands at a steady rate for several shortened times to live.",
      "Prints the rate, the slowest command, heap and disk over time. Fails if a call fails or the balance is wrong."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class LastingCommand implements Callable<Integer> {
  @Option(
      names = "--rate",
      defaultValue = "1000",
      paramLabel = "COUNT",
      description = "New keys per second. As many commands have no key. Default: ${DEFAULT-VALUE}.")
  private int rate;

  @Option(
      names = "--time-to-live-seconds",
      defaultValue = "20",
      paramLabel = "SECONDS",
      description = "The session table is sized for it. Default: ${DEFAULT-VALUE}.")
  private int timeToLiveSeconds;

  @Option(
      names = "--periods",
      defaultValue = "6",
      paramLabel = "COUNT",
      description = "The length of the run, in times to live. Default: ${DEFAULT-VALUE}.")
  private int periods;

  @Option(names = "--plot", paramLabel = "FILE", description = "Draw the figures, as SVG.")
  private @Nullable Path plot;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Where the members write; their files are removed afterwards. Default: the temporary directory.")
  private @Nullable Path directory;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    OptionRanges.require(spec, "--rate", rate, 10, 20_000);
    OptionRanges.require(spec, "--time-to-live-seconds", timeToLiveSeconds, 8, 3_600);
    OptionRanges.require(spec, "--periods", periods, 3, 24);
    OptionRanges.requireOutputFile(spec, "--plot", plot);
    try (Scratch scratch = Scratch.in(directory)) {
      new LastingBenchmark(rate, timeToLiveSeconds, periods)
          .run(scratch.path(), spec.commandLine().getOut(), plot);
    }
    return 0;
  }
}
