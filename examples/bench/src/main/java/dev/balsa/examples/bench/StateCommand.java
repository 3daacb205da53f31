// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.state.StateBenchmark;
import dev.balsa.examples.ledger.LedgerMember;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures how restarts, catching up and backups depend on the size of a durable state machine. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "state",
    description = {
      "Starts three members with a heap of 256 MiB for each size, and fills their RocksDB databases with random data. Measures a follower's restart, its disk usage, and the bytes that it receives after missing 1%% of the data. Then backs up and restores the leader while clients write.",
      "Needs about five times the sum of the sizes on disk. Bytes read are reported on Linux only."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class StateCommand implements Callable<Integer> {
  @Option(
      names = "--megabytes",
      split = ",",
      defaultValue = "200,2000",
      paramLabel = "MB",
      description = "The sizes to compare. Default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes;

  @Option(
      names = "--runs",
      defaultValue = "3",
      paramLabel = "COUNT",
      description = "Restarts at each size. Default: ${DEFAULT-VALUE}.")
  private int runs;

  @Option(
      names = "--log-mebibytes",
      paramLabel = "MIB",
      description =
          "The WAL's segment size and snapshotEveryBytes; also trailingBytes, up to 16. Default: ${DEFAULT-VALUE}, as in the ledger example. 64 gives the defaults of the library.")
  private int logMebibytes = LedgerMember.LOG_BYTES >> 20;

  @Option(names = "--backup-only", description = "Measure only the backup and the restore.")
  private boolean isBackupOnly;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    sizes.forEach(size -> SizeReport.requireRange(spec, "--megabytes", size, 1, 20_000));
    SizeReport.requireRange(spec, "--runs", runs, 1, 100);
    SizeReport.requireRange(spec, "--log-mebibytes", logMebibytes, 1, 64);
    report.run(spec, sizes, new StateBenchmark(sizes, runs, logMebibytes, isBackupOnly)::run);
    return 0;
  }
}
