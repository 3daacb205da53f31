// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.copy.CopyBenchmark;
import dev.balsa.examples.bench.measure.MemberJvm;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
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

/** Measures the steps that move a whole shard. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "copy",
    description = {
      "Starts six hosts with TLS, and fills one shard. Times backup, a new replica, restore --shard, create --from and restore-from with balsa-admin, beside sha256sum, cp and sync of the backup. With SQLite it also times the pause of a division into four.",
      "Needs Linux, and about 25 times the size on disk. The bytes read and written include sockets."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class CopyCommand implements Callable<Integer> {
  @Option(
      names = "--megabytes",
      split = ",",
      defaultValue = "1000",
      paramLabel = "MB",
      description = "The sizes to compare. Default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes;

  @Option(
      names = "--store",
      defaultValue = "sqlite",
      description = "sqlite, rocksdb or heap. Default: ${DEFAULT-VALUE}.")
  private String store;

  @Option(
      names = "--steps",
      split = ",",
      defaultValue = "replica,restore,copy,divide,restore-from",
      paramLabel = "STEP",
      description = "What follows the backup. Default: ${DEFAULT-VALUE}.")
  private List<String> steps;

  @Option(
      names = "--admin",
      defaultValue = "${sys:balsa.admin:-balsa-admin}",
      paramLabel = "FILE",
      description = "The launcher of balsa-admin. Default: this checkout's.")
  private Path tool;

  @Option(
      names = "--release",
      paramLabel = "CLASS_PATH",
      description = "Run the hosts on these jars of another release. Name its tool with --admin.")
  private @Nullable String release;

  @Option(
      names = "--delete-in-pause",
      description = "Let the division delete rows and take its backup before the pause ends.")
  private boolean deletesInPause;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    sizes.forEach(size -> SizeReport.requireRange(spec, "--megabytes", size, 1, 20_000));
    if (!List.of("sqlite", "rocksdb", "heap").contains(store)) {
      throw new ParameterException(
          spec.commandLine(), "--store must be sqlite, rocksdb or heap, not " + store);
    } else if (!CopyBenchmark.STEPS.containsAll(steps)) {
      throw new ParameterException(
          spec.commandLine(), "--steps must be among " + CopyBenchmark.STEPS + ", not " + steps);
    } else if (!Files.isExecutable(tool)) {
      throw new ParameterException(
          spec.commandLine(), "--admin must name the launcher of balsa-admin, not " + tool);
    }
    String classPath = MemberJvm.classPath(release);
    var setup =
        new CopyBenchmark.Setup(store, classPath, tool.toAbsolutePath(), steps, deletesInPause);
    PrintWriter progress = spec.commandLine().getErr();
    report.run(
        spec,
        sizes,
        (directory, figures) -> {
          for (int size : sizes) {
            new CopyBenchmark(setup, size, directory, figures, progress).run();
          }
        });
    return 0;
  }
}
