// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.GeneratedCluster;
import dev.balsa.examples.bench.cluster.GeneratedCluster.Restock;
import dev.balsa.examples.bench.measure.BenchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures the start of a generated service. */
@Command(
    name = "start",
    description = {
      "Starts three members of a project from the SQLite archetype, with TLS and this JVM. Measures"
          + " the time and their CPU time until the first write, and then a lone caller's rate. Then"
          + " it restarts one member, and measures until that is ready and a write through it is done.",
      "Build each project as its deploy/README.md shows. The projects take turns, after one"
          + " unmeasured launch. Progress goes to stderr. Needs Linux, bash and openssl."
    },
    showDefaultValues = true,
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class StartCommand implements Callable<Integer> {
  private static final int ITEMS = 1000;
  private static final double WARM_UP_SECONDS = 3;

  @Option(
      names = "--project",
      required = true,
      paramLabel = "DIR",
      description = "A generated project. Repeat it to measure several.")
  private List<Path> projects;

  @Option(names = "--against", paramLabel = "DIR", description = "A project to compare with.")
  private List<Path> baselines = new ArrayList<>();

  @Option(names = "--rounds", description = "Measured launches of each project.")
  private int rounds = 5;

  @Option(names = "--seconds", description = "How long the lone caller writes.")
  private double seconds = 20;

  @Option(names = "--dir", description = "Where the members keep their data; by default in /tmp.")
  private Path directory;

  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    OptionRanges.require(spec, "--rounds", rounds, 1, 1000);
    OptionRanges.require(spec, "--seconds", seconds, 0.1, 3600);
    List<Path> all = new ArrayList<>(projects);
    all.addAll(baselines);
    for (Path project : all) {
      if (!Files.isDirectory(project.resolve("target/dependency"))) {
        throw new BenchException(project + " has no target/dependency; run 'mvn package' there");
      }
    }
    List<String> names = all.stream().map(Path::toString).toList();
    Comparison comparison = new Comparison("start", names, projects.size()).withRatioRanges();

    launch("warm-up", all.get(0), Math.min(seconds, WARM_UP_SECONDS));
    for (int round = 0; round < rounds; round++) {
      for (int target : comparison.order(round)) {
        launch("round " + (round + 1), all.get(target), seconds)
            .forEach((figure, value) -> comparison.add(figure, target, value));
      }
    }
    comparison.print(spec.commandLine().getOut(), json);
    return 0;
  }

  private Map<String, Double> launch(String phase, Path project, double loadSeconds)
      throws IOException, InterruptedException {
    Map<String, Double> figures = new LinkedHashMap<>();
    try (Scratch scratch = Scratch.in(directory);
        var cluster = new GeneratedCluster(project, scratch.path())) {
      cluster.orderFounding();
      long start = System.nanoTime();
      for (int id = 1; id <= 3; id++) {
        cluster.start(id);
      }
      cluster.awaitReady(1);
      try (var client = cluster.connect(1)) {
        client.execute(new Restock("first", 1)).join();
        figures.put("first write, s", secondsSince(start));
        double startCpu = cpuSeconds(cluster.pids(1, 2, 3));
        figures.put("first write, CPU s", startCpu);

        start = System.nanoTime();
        int calls = 0;
        while (secondsSince(start) < loadSeconds) {
          client.execute(new Restock("item-" + calls++ % ITEMS, 1)).join();
        }
        figures.put("lone caller, calls/s", calls / secondsSince(start));
        double loadCpu = cpuSeconds(cluster.pids(1, 2, 3)) - startCpu;
        figures.put("lone caller, CPU ms/call", 1000 * loadCpu / calls);
      }

      cluster.stop(1);
      start = System.nanoTime();
      cluster.start(1);
      cluster.awaitReady(1);
      try (var client = cluster.connect(1)) {
        client.execute(new Restock("first", 1)).join();
        figures.put("restart, s", secondsSince(start));
        figures.put("restart, CPU s", cpuSeconds(cluster.pids(1)));
      }
    }
    var err = spec.commandLine().getErr();
    err.println(phase + ", " + project + ":");
    figures.forEach((figure, value) -> err.printf("  %s: %.2f%n", figure, value));
    err.flush();
    return figures;
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private static double cpuSeconds(long[] pids) {
    double sum = 0;
    for (long pid : pids) {
      var time = ProcessHandle.of(pid).flatMap(process -> process.info().totalCpuDuration());
      sum += time.map(total -> total.toNanos() / 1e9).orElse(Double.NaN);
    }
    return sum;
  }
}
