// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.ColdStart.Program;
import dev.balsa.examples.bench.cluster.LargeStore;
import dev.balsa.examples.bench.cluster.Workload;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures the resident memory and GC pauses of a member with a large store. */
@Command(
    name = "memory",
    description = {
      "Fills a new cluster of one member in every round, overwrites random keys, and restarts it.",
      "Reports for each phase the resident memory over the keys and values stored, history"
          + " included, and the longest GC pause over the election timeout of 1 s. The member's"
          + " maximum heap is 2 GiB plus twice the store."
    },
    showDefaultValues = true,
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class MemoryCommand implements Callable<Integer> {
  @Mixin private LocalClusters programs;

  @Option(names = "--megabytes", description = "Keys and values to store, in MB.")
  private int megabytes = 1000;

  @Option(names = "--value-bytes", description = "Size of a value.")
  private int valueBytes = 1024;

  @Option(names = "--rounds", description = "Launches of each program.")
  private int rounds = 5;

  @Option(names = "--seconds", description = "Length of the random puts.")
  private double seconds = 20;

  @Option(names = "--clients", description = "Clients, each with one put outstanding.")
  private int clients = 64;

  @Option(
      names = "--java-options",
      paramLabel = "OPTIONS",
      description = "JVM options for --program, appended to BALSA_JAVA_OPTS.")
  private String javaOptions = "";

  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    OptionRanges.require(spec, "--value-bytes", valueBytes, 0, 1 << 20);
    int putBytes = Workload.KEY_BYTES + valueBytes;
    OptionRanges.require(spec, "--megabytes", megabytes, 1, Workload.MAX_KEYS / 1e6 * putBytes);
    OptionRanges.require(spec, "--rounds", rounds, 1, 1000);
    OptionRanges.require(spec, "--seconds", seconds, 0.1, 3600);
    OptionRanges.require(spec, "--clients", clients, 1, 10_000);

    List<Program> all = new ArrayList<>(List.of(new Program(programs.program(), javaOptions)));
    programs.against().ifPresent(file -> all.add(new Program(file, "")));
    Comparison comparison = new Comparison("memory", all.stream().map(programs::name).toList(), 1);
    Workload workload = new Workload((int) Math.ceil(megabytes * 1e6 / putBytes), valueBytes, 1);
    Duration duration = Duration.ofMillis(Math.round(seconds * 1000));
    long errors = 0;
    for (int round = 0; round < rounds; round++) {
      for (int target : comparison.order(round)) {
        LargeStore store;
        try (Scratch scratch = programs.scratch()) {
          store = LargeStore.measure(all.get(target), scratch.path(), workload, clients, duration);
        }
        add(comparison, target, "fill", store.fill());
        add(comparison, target, "puts", store.puts());
        add(comparison, target, "restart", store.restart());
        comparison.add("puts/s", target, store.load().operationsPerSecond());
        errors += store.load().errors();
      }
    }
    comparison.print(spec.commandLine().getOut(), json);
    if (errors > 0) {
      PrintWriter err = spec.commandLine().getErr();
      err.println("bench: " + errors + " puts failed; if the store was full, lower --seconds");
      err.flush();
    }
    return errors == 0 ? 0 : 1;
  }

  private static void add(Comparison comparison, int target, String name, LargeStore.Phase phase) {
    comparison.add(name + ": resident / data", target, phase.residentOverData());
    comparison.add(
        name + ": GC pause / timeout",
        target,
        phase.longestPauseMillis() / LargeStore.ELECTION_TIMEOUT_MILLIS);
  }
}
