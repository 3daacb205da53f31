// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.cluster;

import dev.balsa.examples.bench.cluster.ColdStart.Program;
import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Measurement;
import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.proto.TxnResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * One member that is filled with keys, overwritten at random, and restarted.
 *
 * @param fill after every key was written once, in ascending order
 * @param puts after the random puts, which add to the history
 * @param restart after it was killed and has answered a read again
 * @param load the random puts
 */
@NullMarked
public record LargeStore(Phase fill, Phase puts, Phase restart, Measurement load) {
  /** The default of both Balsa and etcd. */
  public static final int ELECTION_TIMEOUT_MILLIS = 1000;

  private static final int MAX_TXN_PUTS = 128;
  private static final int MAX_TXN_BYTES = 1 << 20;
  private static final int TXNS_IN_FLIGHT = 8;

  /** More than a store needs per key beyond its bytes. */
  private static final int KEY_OVERHEAD_BYTES = 128;

  private static final Pattern PAUSE = Pattern.compile("GC\\(\\d+\\) Pause .* (\\d+[.,]\\d+)ms");

  /**
   * The figures of one phase.
   *
   * @param residentOverData resident memory at its end, over the keys and values of all versions
   * @param longestPauseMillis 0 if the member logged no GC pause
   */
  public record Phase(double residentOverData, double longestPauseMillis) {}

  /** Launches a member in the empty {@code directory}, measures it, and kills it. */
  public static LargeStore measure(
      Program program, Path directory, Workload workload, int clients, Duration duration)
      throws InterruptedException {
    long heapMebibytes =
        2048 + 2L * workload.keys() * (workload.putBytes() + KEY_OVERHEAD_BYTES) / (1 << 20);
    String options = "-Xlog:gc -Xmx" + heapMebibytes + "m " + program.javaOptions();
    List<String> flags =
        List.of("--quota-backend-bytes=-1", "--election-timeout=" + ELECTION_TIMEOUT_MILLIS);
    try (TimedCluster cluster = new TimedCluster(program.file(), flags, List.of("m0"), directory)) {
      MemberProcess member = cluster.member(1);
      member.use(new Program(program.file(), options).command());
      cluster.start(cluster.members());
      fill(member, workload);
      long dataBytes = (long) workload.keys() * workload.putBytes();
      Phase fill = phase(member, 0, dataBytes);

      int logStart = member.log().length();
      Measurement load;
      try (LoadGenerator generator = new LoadGenerator(cluster.target(), workload)) {
        load = generator.run(new Load(Operation.PUT, clients, 0), Duration.ZERO, duration);
      }
      dataBytes +=
          Math.round(load.operationsPerSecond() * duration.toMillis() / 1e3) * workload.putBytes();
      Phase puts = phase(member, logStart, dataBytes);

      member.kill();
      logStart = member.log().length();
      cluster.start(cluster.members());
      return new LargeStore(fill, puts, phase(member, logStart, dataBytes), load);
    }
  }

  private static void fill(MemberProcess member, Workload workload) throws InterruptedException {
    int putsPerTxn = Math.max(1, Math.min(MAX_TXN_PUTS, MAX_TXN_BYTES / workload.putBytes()));
    SplittableRandom random = workload.random(0);
    Deque<Future<TxnResponse>> inFlight = new ArrayDeque<>();
    int key = 0;
    while (key < workload.keys() || !inFlight.isEmpty()) {
      if (key == workload.keys() || inFlight.size() == TXNS_IN_FLIGHT) {
        await(inFlight.remove(), member);
        continue;
      }
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      while (key < workload.keys() && txn.getSuccessCount() < putsPerTxn) {
        txn.addSuccessBuilder().setRequestPut(workload.put(key++, random));
      }
      inFlight.add(
          KVGrpc.newFutureStub(member.channel())
              .withDeadlineAfter(1, TimeUnit.MINUTES)
              .txn(txn.build()));
    }
  }

  private static void await(Future<TxnResponse> reply, MemberProcess member)
      throws InterruptedException {
    try {
      reply.get();
    } catch (ExecutionException e) {
      throw new BenchException(
          "filling failed (%s); the end of the member's log:%n%s"
              .formatted(e.getMessage(), member.logTail()));
    }
  }

  private static Phase phase(MemberProcess member, int logStart, long dataBytes) {
    return new Phase(
        TimedCluster.residentMegabytes(member) * 1e6 / dataBytes,
        longestPauseMillis(member.log().substring(logStart)));
  }

  /** The longest pause in the output of {@code -Xlog:gc}; 0 if there is none. */
  public static double longestPauseMillis(String log) {
    return PAUSE
        .matcher(log)
        .results()
        .mapToDouble(pause -> Double.parseDouble(pause.group(1).replace(',', '.')))
        .max()
        .orElse(0);
  }
}
