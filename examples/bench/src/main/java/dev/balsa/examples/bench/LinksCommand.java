// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.ShapedCluster;
import dev.balsa.examples.bench.cluster.ShapedCluster.CatchUp;
import dev.balsa.examples.bench.cluster.ShapedCluster.Overload;
import dev.balsa.examples.bench.cluster.TimedCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures goodput, catch-up time and elections over slow links. */
@Command(
    name = "links",
    description = {
      "Starts a cluster of three on links with a delay and a rate limit. Needs Linux.",
      "First the quorum needs a member that is behind. Then clients offer more than the links carry."
    },
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    versionProvider = Bench.Version.class)
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class LinksCommand implements Callable<Integer> {
  private static final int MAX_PUTS = 1_000_000;

  private record Run(CatchUp catchUp, Overload overload) {}

  @Mixin private LocalClusters programs;

  @Option(
      names = "--megabits",
      defaultValue = "5",
      description = "Mbit/s in each direction between two members.")
  private double megabits;

  @Option(
      names = "--round-trip",
      defaultValue = "40",
      paramLabel = "MS",
      description = "The round-trip time between two members.")
  private double roundTripMillis;

  @Option(
      names = "--behind",
      defaultValue = "11",
      paramLabel = "MB",
      description = "How much a member has missed.")
  private double megabytes;

  @Option(names = "--value-bytes", defaultValue = "16000", description = "The size of each value.")
  private int valueBytes;

  @Option(
      names = "--load",
      defaultValue = "1.5",
      description = "What clients offer, as a multiple of a link's capacity.")
  private double load;

  @Option(names = "--seconds", defaultValue = "40", description = "How long they offer it.")
  private double seconds;

  @Option(names = "--runs", defaultValue = "3", description = "Runs for each program.")
  private int runs;

  @Option(names = "--json", description = "A JSON object a line on stdout, and nothing else there.")
  private boolean json;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    OptionRanges.require(spec, "--megabits", megabits, 1, 1_000);
    OptionRanges.require(spec, "--round-trip", roundTripMillis, 0, 900);
    OptionRanges.require(spec, "--behind", megabytes, 0.01, 1_000);
    OptionRanges.require(spec, "--value-bytes", valueBytes, 100, 1_000_000);
    OptionRanges.require(spec, "--load", load, 0.1, 4);
    long bytesPerSecond = (long) (megabits * 125_000);
    OptionRanges.require(
        spec, "--seconds", seconds, 0.1, MAX_PUTS / (load * bytesPerSecond / valueBytes));
    OptionRanges.require(spec, "--runs", runs, 1, 100);
    List<ShapedCluster> shaped = new ArrayList<>();
    try {
      programs.use(
          List.of(),
          clusters -> {
            for (TimedCluster cluster : clusters) {
              shaped.add(new ShapedCluster(cluster, bytesPerSecond, roundTripMillis, valueBytes));
            }
          },
          clusters -> report(clusters, measure(shaped)));
    } finally {
      shaped.forEach(ShapedCluster::close);
    }
    return 0;
  }

  private List<List<Run>> measure(List<ShapedCluster> shaped) throws InterruptedException {
    List<List<Run>> results = new ArrayList<>();
    shaped.forEach(cluster -> results.add(new ArrayList<>()));
    for (int run = 1; run <= runs; run++) {
      spec.commandLine().getErr().printf("run %d of %d%n", run, runs);
      for (int i = 0; i < shaped.size(); i++) {
        ShapedCluster cluster = shaped.get(i);
        results
            .get(i)
            .add(
                new Run(
                    cluster.catchUp((long) (megabytes * 1e6)), cluster.overload(load, seconds)));
      }
    }
    return results;
  }

  private void report(List<TimedCluster> clusters, List<List<Run>> all) {
    SpreadReport report = new SpreadReport(spec.commandLine().getOut(), "links", clusters, json);
    report.result("catch-up, % of transfer time", each(all, run -> run.catchUp.percent()));
    report.result("catch-up given up", each(all, run -> run.catchUp.isComplete() ? 0 : 1));
    report.result("elections in catch-up", each(all, run -> (double) run.catchUp.elections()));
    report.result("goodput, % of the link", each(all, run -> run.overload.goodput()));
    report.result("refused, % of puts", each(all, run -> run.overload.refused()));
    report.result("unknown, % of puts", each(all, run -> run.overload.unknown()));
    report.result("elections under load", each(all, run -> (double) run.overload.elections()));
  }

  private static List<List<Double>> each(List<List<Run>> all, ToDoubleFunction<Run> figure) {
    return all.stream().map(runs -> runs.stream().map(figure::applyAsDouble).toList()).toList();
  }
}
