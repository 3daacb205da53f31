// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.groups.GroupsBenchmark;
import dev.balsa.examples.bench.groups.MovesBenchmark;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures how the cost of a group depends on the number of groups. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "groups",
    description = {
      "Starts three host processes for each size and creates that many groups. Measures the time to create and to delete one more, idle CPU, leaders per host, heap per group, and the disk space that deleting groups frees.",
      "Then starts four hosts with that many shards, and moves shards under keyed writes. Fails if a write fails, is lost or is applied twice."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class GroupsCommand implements Callable<Integer> {
  @Option(
      names = "--groups",
      split = ",",
      defaultValue = "1000,10000",
      paramLabel = "COUNT",
      description = "The sizes to compare. Default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes;

  @Option(
      names = "--samples",
      defaultValue = "200",
      paramLabel = "COUNT",
      description =
          "Groups to create and delete, and shards to move, one at a time, after as many to warm up. Default: ${DEFAULT-VALUE}.")
  private int samples;

  @Option(
      names = "--idle-millis",
      defaultValue = "5000",
      paramLabel = "MILLIS",
      description = "Length of each of the three idle periods. Default: ${DEFAULT-VALUE}.")
  private int idleMillis;

  @Option(
      names = "--data-megabytes",
      defaultValue = "200",
      paramLabel = "MB",
      description =
          "Data in the groups whose deletion frees disk space, 2 MB each. Default: ${DEFAULT-VALUE}.")
  private int dataMegabytes;

  @Option(names = "--only-moves", description = "Measure only the moves of shards.")
  private boolean onlyMoves;

  @Mixin private SizeReport report;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    sizes.forEach(size -> SizeReport.requireRange(spec, "--groups", size, 2, 100_000));
    SizeReport.requireRange(spec, "--samples", samples, 1, 1_000);
    SizeReport.requireRange(spec, "--idle-millis", idleMillis, 100, 600_000);
    SizeReport.requireRange(spec, "--data-megabytes", dataMegabytes, 2, 2_000);
    report.run(
        spec,
        sizes,
        (directory, figures) -> {
          if (!onlyMoves) {
            new GroupsBenchmark(sizes, samples, Duration.ofMillis(idleMillis), dataMegabytes)
                .run(directory, figures);
          }
          new MovesBenchmark(sizes, samples).run(directory, figures);
        });
    return 0;
  }
}
