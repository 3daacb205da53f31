// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.state.CheckBenchmark;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Measures a state check, and what it costs the clients that write meanwhile. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "check",
    description = {
      "Starts three members in this process, and fills their databases with random rows of 1,000 bytes. Measures a state check while 16 clients overwrite rows, and the same writes without a check.",
      "Needs about four times the largest size on disk."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class CheckCommand implements Callable<Integer> {
  @Option(
      names = "--megabytes",
      split = ",",
      defaultValue = "1000",
      paramLabel = "MB",
      description = "The sizes to compare. Default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes;

  @Option(
      names = "--databases",
      split = ",",
      defaultValue = "sqlite,rocksdb",
      paramLabel = "NAME",
      description = "Default: ${DEFAULT-VALUE}.")
  private List<String> databases;

  @Option(
      names = "--runs",
      defaultValue = "3",
      paramLabel = "COUNT",
      description = "Checks at each size. Default: ${DEFAULT-VALUE}.")
  private int runs;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    sizes.forEach(size -> SizeReport.requireRange(spec, "--megabytes", size, 1, 20_000));
    SizeReport.requireRange(spec, "--runs", runs, 1, 100);
    if (!List.of("sqlite", "rocksdb").containsAll(databases)) {
      throw new ParameterException(
          spec.commandLine(), "--databases must be sqlite, rocksdb or both, not " + databases);
    }
    report.run(spec, sizes, new CheckBenchmark(databases, sizes, runs)::run);
    return 0;
  }
}
