// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.ColdStart;
import dev.balsa.examples.bench.cluster.ColdStart.Program;
import dev.balsa.examples.bench.cluster.Workload;
import dev.balsa.examples.bench.measure.Measurement;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures newly launched clusters. */
@Command(
    name = "cold-start",
    description = {
      "Launches a new cluster of three in every round. Measures the time to the first write, and"
          + " then the throughput of puts. One cluster runs at a time, and the programs take turns.",
      "Unmeasured launches warm up the load generator first. Progress goes to stderr."
    },
    showDefaultValues = true,
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class ColdStartCommand implements Callable<Integer> {
  private static final int KEYS = 100_000;

  /** The load generator is warm once it compiles for less than this share of the load's time. */
  private static final double WARM_JIT_SHARE = 0.05;

  /** Lets the file system finish deleting the previous cluster's data. */
  private static final long SETTLE_MILLIS = 500;

  @Mixin private LocalClusters programs;

  @Option(
      names = "--java-options",
      paramLabel = "OPTIONS",
      description =
          "Also measure --program with these JVM options appended to BALSA_JAVA_OPTS. Repeat it to"
              + " compare several sets.")
  private List<String> javaOptions = new ArrayList<>();

  @Option(names = "--rounds", description = "Measured launches of each program.")
  private int rounds = 5;

  @Option(names = "--seconds", description = "Length of a period of load.")
  private double seconds = 10;

  @Option(names = "--periods", description = "Consecutive periods, each reported separately.")
  private int periods = 1;

  @Option(names = "--clients", description = "Clients, each with one put outstanding.")
  private int clients = 64;

  @Option(names = "--value-bytes", description = "Size of a value.")
  private int valueBytes = 256;

  @Option(
      names = "--max-warm-ups",
      description = "Limit on the unmeasured launches, which end once the load generator is warm.")
  private int maxWarmUps = 8;

  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    OptionRanges.require(spec, "--rounds", rounds, 1, 1000);
    OptionRanges.require(spec, "--seconds", seconds, 0.1, 3600);
    OptionRanges.require(spec, "--periods", periods, 1, 1000);
    OptionRanges.require(spec, "--clients", clients, 1, 10_000);
    OptionRanges.require(spec, "--value-bytes", valueBytes, 0, 1 << 20);
    OptionRanges.require(spec, "--max-warm-ups", maxWarmUps, 0, 1000);

    List<Program> all = new ArrayList<>(List.of(new Program(programs.program(), "")));
    javaOptions.forEach(options -> all.add(new Program(programs.program(), options.strip())));
    int candidates = all.size();
    programs.against().ifPresent(file -> all.add(new Program(file, "")));
    Comparison comparison =
        new Comparison("cold-start", all.stream().map(programs::name).toList(), candidates);

    warmUp(all.get(0), all.get(programs.against().isPresent() ? candidates : 0));
    long errors = 0;
    for (int round = 0; round < rounds; round++) {
      for (int target : comparison.order(round)) {
        ColdStart start = launch("round " + (round + 1), all.get(target), periods);
        add(comparison, target, start);
        errors += start.errors();
      }
    }
    comparison.print(spec.commandLine().getOut(), json);
    return errors == 0 ? 0 : 1;
  }

  /**
   * Warms up with whole launches, because opening and closing connections deoptimizes code that a
   * steady load has compiled. Both programs take part: their replies take different paths.
   */
  private void warmUp(Program first, Program second) throws IOException, InterruptedException {
    for (int i = 0; i < maxWarmUps; i++) {
      ColdStart start = launch("warm-up", i == 0 ? first : second, 1);
      if (i > 0 && start.generatorJitMillis() < WARM_JIT_SHARE * seconds * 1000) {
        return;
      }
    }
    PrintWriter err = spec.commandLine().getErr();
    err.printf(
        "bench: the load generator may still be compiling after %d warm-ups; raise --max-warm-ups%n",
        maxWarmUps);
    err.flush();
  }

  private ColdStart launch(String phase, Program program, int periodCount)
      throws IOException, InterruptedException {
    Thread.sleep(SETTLE_MILLIS);
    ColdStart start;
    try (Scratch scratch = programs.scratch()) {
      Duration period = Duration.ofMillis(Math.round(seconds * 1000));
      Workload workload = new Workload(KEYS, valueBytes, 1);
      start = ColdStart.measure(program, scratch.path(), workload, clients, period, periodCount);
    }
    PrintWriter err = spec.commandLine().getErr();
    err.printf(
        Locale.ROOT,
        "%s, %s: first write %.0f ms, puts/s %s, %d errors, load generator's JIT %d ms%n",
        phase,
        programs.name(program),
        start.firstWriteMillis(),
        start.periods().stream().map(period -> Math.round(period.operationsPerSecond())).toList(),
        start.errors(),
        start.generatorJitMillis());
    err.flush();
    return start;
  }

  private void add(Comparison comparison, int target, ColdStart start) {
    comparison.add("first write, ms", target, start.firstWriteMillis());
    comparison.add("load start, ms", target, start.loadStartMillis());
    for (int i = 0; i < periods; i++) {
      Measurement period = start.periods().get(i);
      String span =
          OptionRanges.text(i * seconds) + "-" + OptionRanges.text((i + 1) * seconds) + " s";
      comparison.add("puts/s, " + span, target, period.operationsPerSecond());
      comparison.add("p99 ms, " + span, target, period.p99Micros() / 1e3);
    }
  }
}
