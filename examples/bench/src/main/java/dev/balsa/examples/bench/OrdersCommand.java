// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.grown.OrderMix;
import dev.balsa.examples.bench.grown.OrdersBenchmark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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

/** {@code bench orders}. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "orders",
    description = {
      "Compares three members on SQLite with another release and with replicated PostgreSQL. Bytes and system calls are per order and member. Finally kills a follower under load, and times its restart.",
      "Each cluster needs about 1 GB of disk for each million orders."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class OrdersCommand implements Callable<Integer> {
  @Option(
      names = "--orders",
      split = ",",
      defaultValue = "1000000",
      paramLabel = "COUNT",
      description = "The sizes to compare. Default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes;

  @Option(
      names = "--outstanding",
      split = ",",
      defaultValue = "1,16,64,256",
      paramLabel = "COUNT",
      description = "The orders in flight. Default: ${DEFAULT-VALUE}.")
  private List<Integer> outstanding;

  @Option(
      names = "--mixes",
      split = ",",
      paramLabel = "MIX",
      description =
          "Also send READS, HALF_READS, KEYS or REJECTIONS, with the last number of orders in flight.")
  private List<OrderMix> mixes = new ArrayList<>();

  @Option(
      names = "--rounds",
      defaultValue = "3",
      description = "Each figure is their median. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--warm-up",
      defaultValue = "60",
      description = "Seconds of load before each cluster is measured. Default: ${DEFAULT-VALUE}.")
  private int warmUp;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "The length of each measurement. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--release",
      paramLabel = "CLASS_PATH",
      description = "Also measure these jars of another release.")
  private @Nullable String release;

  @Option(
      names = "--postgres",
      paramLabel = "DIR",
      description =
          "Also start PostgreSQL from these programs, such as /usr/lib/postgresql/15/bin.")
  private @Nullable Path postgres;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    sizes.forEach(size -> SizeReport.requireRange(spec, "--orders", size, 1, 100_000_000));
    outstanding.forEach(count -> SizeReport.requireRange(spec, "--outstanding", count, 1, 1024));
    SizeReport.requireRange(spec, "--rounds", rounds, 1, 100);
    SizeReport.requireRange(spec, "--warm-up", warmUp, 0, 3600);
    SizeReport.requireRange(spec, "--seconds", seconds, 1, 600);
    if (postgres != null && !Files.isExecutable(postgres.resolve("initdb"))) {
      throw new ParameterException(
          spec.commandLine(),
          "--postgres "
              + postgres
              + " has no initdb; install the package postgresql, and name its bin directory");
    }
    var setup =
        new OrdersBenchmark.Setup(
            release,
            postgres,
            outstanding,
            mixes,
            rounds,
            Duration.ofSeconds(warmUp),
            Duration.ofSeconds(seconds));
    report.run(
        spec,
        sizes,
        (directory, figures) -> {
          for (int size : sizes) {
            try (var benchmark =
                new OrdersBenchmark(setup, size, directory, figures, spec.commandLine().getErr())) {
              benchmark.run();
            }
          }
        });
    return 0;
  }
}
