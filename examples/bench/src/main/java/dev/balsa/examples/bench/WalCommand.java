// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.wal.LogWrites;
import dev.balsa.raft.wal.WalConfig;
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

/** {@code bench wal}: what the second sync of a log without repair costs. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "wal",
    description =
        "Times the writes of a log with two syncs, as a host of RawNode has it, and with one.",
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class WalCommand implements Callable<Integer> {
  @Option(
      names = "--entries",
      defaultValue = "1,32,512",
      split = ",",
      paramLabel = "COUNT",
      description = "The entries of 100 bytes in each write. Default: ${DEFAULT-VALUE}.")
  private List<Integer> entries;

  @Mixin private Rounds rounds;
  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    rounds.check();
    entries.forEach(count -> SizeReport.requireRange(spec, "--entries", count, 1, 100_000));
    report.run(spec, entries, this::measure);
    return 0;
  }

  private void measure(Path directory, Figures figures) throws IOException {
    try (LogWrites twice = new LogWrites(WalConfig.of(directory.resolve("twice")));
        LogWrites once =
            new LogWrites(WalConfig.of(directory.resolve("once")).withDiscardTornWrite(true))) {
      for (int count : entries) {
        twice.microsPerWrite(count, rounds.warmUp());
        once.microsPerWrite(count, rounds.warmUp());
        for (int round = 0; round < rounds.count(); round++) {
          double slow = twice.microsPerWrite(count, rounds.measured());
          double fast = once.microsPerWrite(count, rounds.measured());
          figures.add("a write with two syncs, us", count, slow);
          figures.add("a write with one sync, us", count, fast);
          figures.add("two syncs / one", count, slow / fast);
        }
      }
    }
  }
}
