// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.nemesis.Faults;
import dev.balsa.raft.harness.network.Latency;
import dev.balsa.raft.harness.plan.Plan;
import dev.balsa.raft.harness.plan.Subject;
import dev.balsa.raft.harness.report.Results;
import dev.balsa.raft.harness.report.Store;
import dev.balsa.raft.harness.service.Services;
import dev.balsa.raft.harness.workload.Consistency;
import dev.balsa.raft.harness.workload.Settings;
import dev.balsa.raft.harness.workload.Topology;
import dev.balsa.raft.harness.workload.Verdict;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** A test of some kind of program: Maelstrom's own flags, and a few more. */
@Command(
    sortOptions = false,
    mixinStandardHelpOptions = true,
    description =
        "Starts nodes, drives them with clients while faults come and go, and judges what the"
            + " clients were told. Ends with 0 if it is valid, 1 if not, 2 if that cannot be said.")
abstract class TestCommand implements Callable<Integer> {
  /** What cannot even begin ends as a usage error does; see {@link Main}. */
  static final int UNKNOWN = 2;

  @Spec private CommandSpec spec;

  @Option(names = "--node-count", description = "How many nodes, named from n0 (default 5).")
  private Integer nodeCount;

  @Option(
      names = "--concurrency",
      defaultValue = "1n",
      description = "How many clients; 4n is four for each node (default 1n).")
  private String concurrency;

  @Option(
      names = "--rate",
      defaultValue = "5",
      description = "Requests a second, of all clients together; 0 for none (default 5).")
  private double rate;

  @Option(
      names = "--time-limit",
      defaultValue = "60",
      description = "For how many seconds (default 60).")
  private double timeLimit;

  @Option(
      names = "--latency",
      defaultValue = "0",
      description = "Mean latency between nodes, in ms (default 0).")
  private double latency;

  @Option(
      names = "--latency-dist",
      defaultValue = "constant",
      description = "How it varies: constant, uniform or exponential (default constant).")
  private Latency.Distribution latencyDistribution;

  @Option(
      names = "--nemesis",
      split = ",",
      paramLabel = "FAULT",
      description = "What goes wrong, in any combination: ${COMPLETION-CANDIDATES}.",
      completionCandidates = FaultNames.class)
  private List<String> nemesis = List.of();

  @Option(
      names = "--nemesis-interval",
      defaultValue = "10",
      description = "Mean seconds between two steps of the nemesis (default 10).")
  private double nemesisInterval;

  @Option(
      names = "--recovery-time",
      defaultValue = "10",
      description = "Seconds without faults before the final reads (default 10).")
  private double recoveryTime;

  @Option(
      names = "--key-count",
      defaultValue = "5",
      description = "How many keys are in use at a time (default 5).")
  private int keyCount;

  @Option(
      names = "--max-txn-length",
      defaultValue = "4",
      description = "How many steps a transaction has at most (default 4).")
  private int maxTransactionLength;

  @Option(
      names = "--max-writes-per-key",
      description = "After how many writes a key is left for a new one (default 16; kafka 256).")
  private Integer maxWritesPerKey;

  @Option(
      names = "--consistency-models",
      split = ",",
      defaultValue = "strict-serializable",
      paramLabel = "MODEL",
      description =
          "What transactions are held to: strict-serializable (default), serializable,"
              + " repeatable-read, snapshot-isolation, read-committed, read-uncommitted, or"
              + " another of Elle's models.")
  private List<String> consistencyModels;

  @Option(
      names = "--availability",
      paramLabel = "SHARE",
      description = "The share of requests that has to succeed, as 0.9; or total, for all.")
  private String availability;

  @Option(
      names = "--test-count",
      defaultValue = "1",
      description = "How many times; ends with the first that is not valid (default 1).")
  private int testCount;

  @Option(
      names = "--seed",
      defaultValue = "1",
      description =
          "Decides requests, latencies and faults; the machine's own pace remains (default 1).")
  private long seed;

  @Option(
      names = "--store",
      defaultValue = "store",
      paramLabel = "DIR",
      description = "Where results go (default: store, in the working directory).")
  private Path store;

  @Option(names = "--log-stderr", description = "Print what the nodes write to standard error.")
  private boolean logStderr;

  @Option(names = "--log-net-send", description = "Print each message when it is sent.")
  private boolean logSends;

  @Option(names = "--log-net-recv", description = "Print each message when it arrives.")
  private boolean logReceives;

  @Parameters(paramLabel = "ARGUMENT", description = "Handed to the node's program; after --.")
  private List<String> arguments = List.of();

  private final Subject subject;

  TestCommand(Subject subject) {
    this.subject = subject;
  }

  /** What clients do. */
  abstract String workload();

  /** The node's program. */
  abstract Path program();

  /** Whether reads may be answered without the others. */
  boolean ownReads() {
    return false;
  }

  /** The nodes' names unless --node-count is given; empty for the default. */
  List<String> nodeNames() throws IOException {
    return List.of();
  }

  Topology topology() {
    return Topology.GRID;
  }

  double initTimeoutSeconds() {
    return 30;
  }

  private static final class FaultNames extends ArrayList<String> {
    private static final long serialVersionUID = 1;

    FaultNames() {
      super(Faults.names());
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    require(testCount >= 1, "--test-count is at least 1");
    for (int i = 0; i < testCount; i++) {
      Results results;
      try {
        results = new TestRun(plan(seed + i), spec.commandLine().getErr()).run();
      } catch (OutOfMemoryError e) {
        // Uncaught, this would exit with 1, which means invalid.
        throw new IOException(
            "out of memory; raise -Xmx in BALSA_JAVA_OPTS, or lower --time-limit", e);
      }
      PrintWriter out = spec.commandLine().getOut();
      results.report().toPrettyString().lines().map(Json::printable).forEach(out::println);
      results.reasons().forEach(reason -> out.println("maelstrom: " + reason));
      out.println(results.verdict().jepsenLine());
      out.println(results.summary());
      out.println(Store.latest(store, workload()).toAbsolutePath());
      out.flush();
      if (results.verdict() != Verdict.VALID) {
        return results.verdict() == Verdict.INVALID ? 1 : UNKNOWN;
      }
    }
    return 0;
  }

  /** Validates the flags. */
  Plan plan(long ofSeed) throws IOException {
    try {
      subject.workloads().of(workload(), settings());
      nemesis.forEach(Faults::require);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
    Path program = program();
    if (!Files.isExecutable(program)) {
      throw new ParameterException(
          spec.commandLine(), program + ": there is no such program, or it may not be run");
    }
    List<String> names = names();
    require(rate >= 0, "--rate must be at least 0, not " + rate);
    require(latency >= 0, "--latency must be at least 0, not " + latency);
    require(timeLimit >= 0, "--time-limit must be at least 0, not " + timeLimit);
    require(recoveryTime >= 0, "--recovery-time must be at least 0, not " + recoveryTime);
    require(nemesisInterval >= 0, "--nemesis-interval must be at least 0, not " + nemesisInterval);
    require(
        initTimeoutSeconds() > 0, "--init-timeout must be above 0, not " + initTimeoutSeconds());
    require(keyCount >= 1, "--key-count is at least 1");
    require(maxTransactionLength >= 1, "--max-txn-length is at least 1");
    require(settings().writesPerKey() >= 1, "--max-writes-per-key is at least 1");
    List<String> command = new ArrayList<>(List.of(program.toAbsolutePath().toString()));
    command.addAll(arguments);
    return new Plan(
        subject,
        workload(),
        settings(),
        command,
        names,
        clients(names.size()),
        rate,
        seconds(timeLimit),
        seconds(recoveryTime),
        new Latency(latency, latencyDistribution),
        nemesis,
        seconds(nemesisInterval),
        leastAvailability(spec, availability),
        seconds(initTimeoutSeconds()),
        logStderr,
        logSends,
        logReceives,
        ofSeed,
        store);
  }

  private Settings settings() {
    int writes = maxWritesPerKey != null ? maxWritesPerKey : workload().equals("kafka") ? 256 : 16;
    Consistency consistency = Consistency.of(consistencyModels);
    return new Settings(
        keyCount, maxTransactionLength, writes, consistency, ownReads(), topology());
  }

  private List<String> names() throws IOException {
    List<String> names = nodeNames();
    if (nodeCount != null || names.isEmpty()) {
      int count = nodeCount == null ? 5 : nodeCount;
      require(count >= 1, "--node-count is at least 1");
      return IntStream.range(0, count).mapToObj(i -> "n" + i).toList();
    }
    for (String name : names) {
      // Names become file names, and must not capture the messages of a client or a service.
      require(
          name.matches("\\w[\\w.-]{0,63}")
              && !name.matches("c[0-9]+")
              && !Services.NAMES.contains(name),
          "invalid node name '"
              + name
              + "': use up to 64 letters, digits, dots and hyphens,"
              + " and not the name of a client (c1) or a service");
      require(Collections.frequency(names, name) == 1, "the node " + name + " is named twice");
    }
    return names;
  }

  static double leastAvailability(CommandSpec spec, String availability) {
    if (availability == null || availability.equals("total")) {
      return availability == null ? 0 : 1;
    }
    if (!availability.matches("0|0?\\.[0-9]+|1(\\.0+)?")) {
      throw new ParameterException(
          spec.commandLine(), "--availability is total, or a number from 0 to 1");
    }
    return Double.parseDouble(availability);
  }

  private void require(boolean holds, String rule) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), rule);
    }
  }

  private int clients(int nodes) {
    require(concurrency.matches("[1-9][0-9]{0,4}n?"), "--concurrency is a number, as 10 or 4n");
    int number = Integer.parseInt(concurrency.replace("n", ""));
    return concurrency.endsWith("n") ? number * nodes : number;
  }

  private static Duration seconds(double seconds) {
    return Duration.ofNanos((long) (seconds * 1e9));
  }
}
