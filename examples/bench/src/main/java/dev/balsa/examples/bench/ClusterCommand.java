// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.Load;
import dev.balsa.examples.bench.cluster.LoadGenerator;
import dev.balsa.examples.bench.cluster.Operation;
import dev.balsa.examples.bench.cluster.Target;
import dev.balsa.examples.bench.cluster.Workload;
import dev.balsa.examples.bench.measure.Measurement;
import dev.balsa.examples.kv.tls.CallFlags;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Measures whole clusters by closed-loop clients, one against another if two are given. */
@Command(
    name = "cluster",
    description = {
      "Clients of a running cluster that speaks etcd's v3 API, each with one request outstanding.",
      "Each figure is the median over the rounds. With --against the rounds of the two clusters"
          + " alternate, so that a noisy neighbour meets both, and ratios are printed.",
      "CPU time and disk bytes are summed over the members, if all are local Linux processes. Disk"
          + " bytes are write_bytes of /proc/PID/io, which counts whole page-cache folios: for a"
          + " log that was read at a restart, it can far exceed what the device receives."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class ClusterCommand implements Callable<Integer> {
  @Option(
      names = "--endpoints",
      required = true,
      split = ",",
      paramLabel = "HOST:PORT",
      description = "The members that take load.")
  private List<String> endpoints;

  @Option(
      names = "--against",
      split = ",",
      paramLabel = "HOST:PORT",
      description = "The members of a second cluster to compare with.")
  private List<String> against;

  @Mixin private CallFlags certificates;

  @Option(
      names = "--ops",
      split = ",",
      defaultValue = "put,lrange,srange",
      paramLabel = "OP",
      description =
          "put, lrange (linearizable range of one key), srange (serializable), mixed (half put,"
              + " half lrange), watch (as many watches of all keys as there are clients, while 64"
              + " others put; events are counted, and timed from the put on). Default: ${DEFAULT-VALUE}.")
  private List<String> operationNames;

  @Option(
      names = "--clients",
      split = ",",
      defaultValue = "1,64,256",
      paramLabel = "COUNT",
      description =
          "Callers, each with one request outstanding; they share 4 connections up to 16 of them,"
              + " 8 up to 64, 16 up to 256, then 32, at least one a member. A lone one calls the leader. Default:"
              + " ${DEFAULT-VALUE}.")
  private List<Integer> clientCounts;

  @Option(
      names = "--rate",
      defaultValue = "0",
      paramLabel = "REQUESTS",
      description =
          "Begin so many requests a second, whether earlier ones are answered or not; --clients then"
              + " decides the connections and watches only.")
  private int perSecond;

  @Mixin private Rounds rounds;

  @Option(
      names = "--jit-warm-up",
      defaultValue = "0",
      paramLabel = "SECONDS",
      description =
          "Each cluster's unmeasured first load of each operation. Default: ${DEFAULT-VALUE}.")
  private int jitWarmUpSeconds;

  @Option(names = "--progress", description = "Also print each round's figures, on stderr.")
  private boolean hasProgress;

  @Option(
      names = "--keys",
      defaultValue = "1000000",
      description =
          "Keys are drawn at random from this many, of 8 bytes. Default: ${DEFAULT-VALUE}.")
  private int keys;

  @Option(
      names = "--value-bytes",
      defaultValue = "256",
      description = "Size of a value. Default: ${DEFAULT-VALUE}.")
  private int valueBytes;

  @Option(
      names = "--load",
      description =
          "First write every key once; else ranges of keys that nobody wrote find nothing.")
  private boolean load;

  @Option(
      names = "--seed",
      defaultValue = "1",
      description = "Of the random choice of keys and values. Default: ${DEFAULT-VALUE}.")
  private long seed;

  @Option(names = "--json", description = "A JSON object a line on stdout, and nothing else there.")
  private boolean json;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    check();
    List<Operation> operations;
    List<Target> targets = new ArrayList<>();
    try {
      operations = Operation.parse(operationNames);
      targets.add(Target.parse(endpoints, certificates::context));
      if (against != null) {
        targets.add(Target.parse(against, certificates::context));
      }
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage());
    }
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter err = spec.commandLine().getErr();
    Report report = json ? new JsonReport(out, err, targets) : new TableReport(out, targets);
    Workload workload = new Workload(keys, valueBytes, seed);
    List<LoadGenerator> generators =
        targets.stream().map(target -> new LoadGenerator(target, workload)).toList();
    try {
      for (LoadGenerator generator : generators) {
        generator.connect(1);
      }
      if (load) {
        for (LoadGenerator generator : generators) {
          generator.load(256);
        }
      }
      return measure(operations, generators, report, err);
    } finally {
      generators.forEach(LoadGenerator::close);
    }
  }

  private int measure(
      List<Operation> operations, List<LoadGenerator> generators, Report report, PrintWriter err)
      throws InterruptedException {
    long errors = 0;
    report.begin();
    for (Operation operation : operations) {
      warmUp(operation, generators);
      for (int clients : clientCounts) {
        List<Measurement> medians = alternate(operation, clients, generators);
        report.result(operation, clients, medians);
        errors += medians.stream().mapToLong(Measurement::errors).sum();
      }
    }
    for (LoadGenerator generator : generators) {
      generator
          .firstError()
          .ifPresent(error -> err.println("bench: requests failed, the first: " + error));
    }
    err.flush();
    return errors == 0 ? 0 : 1;
  }

  /** Each number of clients takes other branches, so each gets a share of the time. */
  private void warmUp(Operation operation, List<LoadGenerator> generators)
      throws InterruptedException {
    if (jitWarmUpSeconds == 0) {
      return;
    }
    Duration share = Duration.ofSeconds(jitWarmUpSeconds).dividedBy(clientCounts.size());
    for (LoadGenerator generator : generators) {
      for (int clients : clientCounts) {
        var unused = generator.run(new Load(operation, clients, perSecond), Duration.ZERO, share);
      }
    }
  }

  private void printRound(int round, int target, int clients, Measurement run) {
    PrintWriter err = spec.commandLine().getErr();
    err.printf(
        Locale.ROOT,
        "round %d, %c, %d clients: %.0f ops/s, p50 %.0f us, p99 %.0f us%n",
        round + 1,
        'A' + target,
        clients,
        run.operationsPerSecond(),
        run.p50Micros(),
        run.p99Micros());
    err.flush();
  }

  /** The medians of the targets' rounds; which target begins changes from round to round. */
  private List<Measurement> alternate(
      Operation operation, int clients, List<LoadGenerator> generators)
      throws InterruptedException {
    List<List<Measurement>> runs = new ArrayList<>();
    generators.forEach(generator -> runs.add(new ArrayList<>()));
    for (int round = 0; round < rounds.count(); round++) {
      for (int i = 0; i < generators.size(); i++) {
        int turn = (round + i) % generators.size();
        Measurement run =
            generators
                .get(turn)
                .run(new Load(operation, clients, perSecond), rounds.warmUp(), rounds.measured());
        runs.get(turn).add(run);
        if (hasProgress) {
          printRound(round, turn, clients, run);
        }
      }
    }
    return runs.stream().map(Measurement::median).toList();
  }

  private void check() {
    rounds.check();
    OptionRanges.require(spec, "--jit-warm-up", jitWarmUpSeconds, 0, 3600);
    require(perSecond >= 0 && perSecond <= 1_000_000, "--rate must be 0 to 1000000 a second");
    require(
        keys > 0 && keys <= Workload.MAX_KEYS,
        "--keys must be 1 to " + Workload.MAX_KEYS + ", since a key has 8 digits");
    require(valueBytes >= 0 && valueBytes <= 1 << 20, "--value-bytes must be 0 to 1048576");
    for (int clients : clientCounts) {
      require(clients > 0 && clients <= 10_000, "--clients must each be 1 to 10000");
    }
  }

  private void require(boolean holds, String message) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }
}
