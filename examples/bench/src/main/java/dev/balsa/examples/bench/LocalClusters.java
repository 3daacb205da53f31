// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.ColdStart.Program;
import dev.balsa.examples.bench.cluster.TimedCluster;
import dev.balsa.examples.kv.launcher.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Which programs' clusters a benchmark starts by itself, and where. */
final class LocalClusters {
  @Option(
      names = "--program",
      required = true,
      defaultValue = "${sys:balsa.kv}",
      paramLabel = "FILE",
      description = "A member's program; it has etcd's flags and API (default: balsa-kv).")
  private Path program;

  @Option(
      names = "--against",
      paramLabel = "FILE",
      description = "A second program to compare with, such as etcd. Their rounds alternate.")
  private Path against;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Where the members write; what is made there is removed again. Default: the directory for"
              + " temporary files.")
  private Path directory;

  Path program() {
    return program;
  }

  Optional<Path> against() {
    return Optional.ofNullable(against);
  }

  /** The file name and options; the whole path if two builds of one program are compared. */
  String name(Program program) {
    Path name = program.file().getFileName();
    boolean ambiguous =
        program().endsWith(name) && against().filter(other -> other.endsWith(name)).isPresent();
    return ((ambiguous ? program.file() : name) + " " + program.javaOptions()).strip();
  }

  Scratch scratch() throws IOException {
    return Scratch.in(directory);
  }

  /** Uses clusters that are up. */
  interface Benchmark {
    void run(List<TimedCluster> clusters) throws IOException, InterruptedException;
  }

  /** Starts the clusters, all at once, and ends them when the benchmark is over, or the JVM. */
  void use(List<String> flags, Benchmark benchmark) throws IOException, InterruptedException {
    use(flags, clusters -> {}, benchmark);
  }

  /** The same, with a step that gets the clusters before their members start. */
  void use(List<String> flags, Benchmark setUp, Benchmark benchmark)
      throws IOException, InterruptedException {
    try (Scratch scratch = Scratch.in(directory)) {
      List<TimedCluster> clusters = new ArrayList<>();
      Thread killer =
          new Thread(
              () -> {
                clusters.forEach(TimedCluster::close);
                LocalCluster.deleteTree(scratch.path());
              });
      Runtime.getRuntime().addShutdownHook(killer);
      try {
        clusters.add(new TimedCluster(program, flags, scratch.path().resolve("a")));
        if (against != null) {
          clusters.add(new TimedCluster(against, flags, scratch.path().resolve("b")));
        }
        setUp.run(clusters);
        for (TimedCluster cluster : clusters) {
          cluster.start(cluster.members());
        }
        benchmark.run(clusters);
      } finally {
        clusters.forEach(TimedCluster::close);
        Runtime.getRuntime().removeShutdownHook(killer);
      }
    }
  }
}
