// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.http;

import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.bench.measure.Spread;
import dev.balsa.examples.kv.trial.Ports;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Measures a member's CPU time per call. A single member replicates nothing, so the port's share of
 * that time is as large as it gets. As usual for each protocol, gRPC's callers share one
 * connection, and each HTTP caller has its own.
 */
@NullMarked
public final class HttpBenchmark {
  private static final long TURN_NANOS = 1_000_000_000;
  private static final long TABLE_BYTES = 256 << 20;
  private static final long KEY_SECONDS = 10;

  private final int clients;
  private final int warmUp;
  private final int rounds;

  /** The member's CPU time per call in one round, in microseconds. */
  private record Round(double http, double grpc) {}

  public HttpBenchmark(int clients, int warmUp, int rounds) {
    this.clients = clients;
    this.warmUp = warmUp;
    this.rounds = rounds;
  }

  /** Runs the member in this directory, and prints a table. */
  public void run(Path directory, PrintWriter out) throws Exception {
    int grpcPort = Ports.reserve(1);
    int httpPort = Ports.reserve(1);
    List<String> settings =
        List.of(
            "--members=" + MemberJvm.reserveAddresses(1).get(0),
            "--remote.bind=127.0.0.1:" + grpcPort,
            "--remote.http-bind=127.0.0.1:" + httpPort);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", grpcPort)
            .usePlaintext()
            .proxyDetector(target -> null)
            .build();
    ExecutorService threads = Executors.newFixedThreadPool(clients);
    List<Socket> sockets = new ArrayList<>();
    try (var member = new MemberJvm(AccountMember.class, 1, directory, List.of(), settings)) {
      Questions.await("the member to be ready", () -> member.ask("is-ready") == 1);
      Questions.await("the limits", () -> member.ask("limit", TABLE_BYTES, KEY_SECONDS) == 1);
      List<JsonCaller> http = new ArrayList<>();
      List<JsonCaller> grpc = new ArrayList<>();
      for (int i = 0; i < clients; i++) {
        sockets.add(new Socket(InetAddress.getLoopbackAddress(), httpPort));
        http.add(JsonCaller.http(sockets.get(i)));
        grpc.add(JsonCaller.grpc(channel));
      }
      List<Round> commands = new ArrayList<>();
      List<Round> queries = new ArrayList<>();
      for (int round = 0; round < warmUp + rounds; round++) {
        for (boolean isQuery : List.of(false, true)) {
          // The order alternates, so that neither protocol always pays for the turn before it.
          boolean isHttpFirst = round % 2 == 0;
          double first = measure(member, threads, isHttpFirst ? http : grpc, isQuery);
          double second = measure(member, threads, isHttpFirst ? grpc : http, isQuery);
          (isQuery ? queries : commands)
              .add(isHttpFirst ? new Round(first, second) : new Round(second, first));
        }
      }
      out.println("|member's CPU per call, median (range)|HTTP, us|gRPC with JSON, us|ratio|");
      out.println("|---|---|---|---|");
      out.println(row("command with a key", commands));
      out.println(row("query", queries));
    } finally {
      threads.shutdownNow();
      channel.shutdownNow();
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static double measure(
      MemberJvm member, ExecutorService threads, List<JsonCaller> callers, boolean isQuery)
      throws Exception {
    long before = cpuNanos(member);
    long begin = System.nanoTime();
    List<Callable<Long>> loops = new ArrayList<>();
    for (JsonCaller caller : callers) {
      loops.add(
          () -> {
            long calls = 0;
            do {
              caller.call(isQuery);
              calls++;
            } while (System.nanoTime() - begin < TURN_NANOS);
            return calls;
          });
    }
    long calls = 0;
    for (Future<Long> loop : threads.invokeAll(loops)) {
      calls += loop.get();
    }
    return (cpuNanos(member) - before) / 1e3 / calls;
  }

  private static long cpuNanos(MemberJvm member) {
    return member.process().info().totalCpuDuration().orElseThrow().toNanos();
  }

  private String row(String name, List<Round> all) {
    StringBuilder row = new StringBuilder("|" + name + "|");
    for (var figure :
        List.<ToDoubleFunction<Round>>of(Round::http, Round::grpc, it -> it.http() / it.grpc())) {
      Spread spread = Spread.of(all.stream().skip(warmUp).map(figure::applyAsDouble).toList());
      row.append(
          String.format(
              Locale.ROOT, "%.2f (%.2f to %.2f)|", spread.median(), spread.least(), spread.most()));
    }
    return row.toString();
  }
}
