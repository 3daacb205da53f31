// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.heap.HeapBenchmark;
import dev.balsa.examples.bench.measure.Figures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures snapshots and state checks of a large state on the heap. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "heap",
    description = {
      "Asks a member whose state() copies a map for a snapshot and a state check at once, in a heap of twice its state. Then fills three members that use a persistent map, and measures snapshots, checks and a backup at 1,000 commands a second, a catch-up and a restart.",
      "Needs about 2.5 GB of memory for a million entries."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class HeapCommand implements Callable<Integer> {
  @Option(
      names = "--entries",
      split = ",",
      defaultValue = "100000,1000000",
      paramLabel = "COUNT",
      description = "The sizes to compare. Default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes;

  @Option(
      names = "--runs",
      defaultValue = "5",
      paramLabel = "COUNT",
      description = "Rounds under load at each size; may be 0. Default: ${DEFAULT-VALUE}.")
  private int runs;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    sizes.forEach(size -> SizeReport.requireRange(spec, "--entries", size, 1, 20_000_000));
    SizeReport.requireRange(spec, "--runs", runs, 0, 100);
    report.run(spec, sizes, this::measure);
    return 0;
  }

  private void measure(Path directory, Figures figures) throws IOException {
    for (int size : sizes) {
      HeapBenchmark benchmark = new HeapBenchmark(directory.resolve("heap-" + size), figures, size);
      benchmark.runCopying();
      benchmark.runPersistent(runs);
    }
  }
}
