// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.heap.ExpiryBenchmark;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures a large session table. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "expiry",
    description =
        "Fills one member's session table with idempotency keys, and times commands while the keys expire as fast as they came.",
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class ExpiryCommand implements Callable<Integer> {
  @Option(
      names = "--keys",
      defaultValue = "2000000",
      paramLabel = "COUNT",
      description = "The keys in the table. Default: ${DEFAULT-VALUE}.")
  private int keys;

  @Option(names = "--sqlite", description = "Keep the state in SQLite, not on the heap.")
  private boolean usesSqlite;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    SizeReport.requireRange(spec, "--keys", keys, 1, 20_000_000);
    report.run(
        spec,
        List.of(keys),
        (directory, figures) -> new ExpiryBenchmark(figures, keys, usesSqlite).run(directory));
    return 0;
  }
}
