// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.LoopbackCertificate;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.raft.harness.network.Latency;
import dev.balsa.raft.harness.network.TcpNetwork;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Three member processes. Their peer traffic passes the harness's proxies; clients connect
 * directly.
 */
@NullMarked
final class DayCluster implements AutoCloseable {
  static final List<Integer> IDS = List.of(1, 2, 3);

  /** A member that leads, and since when by the wall clock. */
  record Leader(int id, long sinceMillis) {}

  private record MemberPorts(int peer, int proxy, int client) {
    static MemberPorts reserve() {
      int first = Ports.reserve(3);
      return new MemberPorts(first, first + 1, first + 2);
    }
  }

  private final Path directory;
  private final Conditions conditions;
  private final Map<Integer, MemberJvm> members = new ConcurrentHashMap<>();
  private final Map<String, Long> pids = new ConcurrentHashMap<>();
  private final List<MemberPorts> ports = IDS.stream().map(id -> MemberPorts.reserve()).toList();
  private final TcpNetwork network =
      new TcpNetwork(new Latency(0, Latency.Distribution.CONSTANT), new Random(1), () -> pids);

  /** A frozen member would not notice that the benchmark was interrupted. */
  private final Thread killAtExit = new Thread(this::killAll);

  DayCluster(Path directory, Conditions conditions) {
    this.directory = directory;
    this.conditions = conditions;
  }

  void start() throws IOException, InterruptedException {
    Runtime.getRuntime().addShutdownHook(killAtExit);
    LoopbackCertificate.createForBothPorts(directory);
    for (int id : IDS) {
      spawn(id);
      openProxy(id);
    }
    member(1).ask("found");
    awaitCaughtUp();
  }

  /** A client with the default options, but for the ping timeout. */
  RemoteClient<Counters.Command, Long, Counters.Query, Long> newClient() throws IOException {
    return clientOf(ports).pingTimeout(conditions.pingTimeout()).build(Counters.PROTOCOL);
  }

  private RemoteClient.Builder clientOf(List<MemberPorts> seeds) throws IOException {
    Certificates tls = LoopbackCertificate.ofRemotePort(directory);
    String[] addresses = seeds.stream().map(each -> address(each.client())).toArray(String[]::new);
    return RemoteClient.builder(addresses).tls(tls.keyManager(), tls.trustManager());
  }

  /** Starts a member again. No client connects to it yet. */
  void restart(int id) throws IOException {
    spawn(id);
    member(id).ask("leader-since"); // any answer shows that it listens
    openProxy(id);
  }

  /** Checks a member's remote port, as an operator does before going on. */
  void probe(int id) throws IOException {
    try (var probe =
        clientOf(List.of(ports.get(id - 1))).discovery(false).build(Counters.PROTOCOL)) {
      probe.query(new Counters.Size()).join();
    }
  }

  private void openProxy(int id) throws IOException {
    MemberPorts own = ports.get(id - 1);
    network.represent(name(id), own.peer(), own.proxy());
  }

  private void spawn(int id) throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of(directory.toString(), address(ports.get(id - 1).peer())));
    for (MemberPorts each : ports) {
      arguments.add(address(each.proxy()));
      arguments.add(address(each.client()));
    }
    arguments.add(conditions.tick().toString());
    MemberJvm member =
        new MemberJvm(
            DayMember.class, id, directory, List.of(MemberJvm.heapOption(1024)), arguments);
    members.put(id, member);
    pids.put(name(id), member.process().pid());
  }

  /** Waits until every member serves a linearizable read. */
  void awaitCaughtUp() throws IOException, InterruptedException {
    for (int id : IDS) {
      Questions.await("member " + id + " to catch up", () -> member(id).ask("is-current") == 1);
    }
  }

  Leader awaitLeader() throws IOException, InterruptedException {
    return awaitLeaderOtherThan(0);
  }

  Leader awaitLeaderOtherThan(int excluded) throws IOException, InterruptedException {
    List<Leader> found = new ArrayList<>();
    Questions.await(
        "a leader",
        () -> {
          for (int id : IDS) {
            long since = id == excluded ? 0 : member(id).ask("leader-since");
            if (since != 0) {
              found.add(new Leader(id, since));
            }
          }
          return !found.isEmpty();
        });
    return found.get(0);
  }

  /** All members take a snapshot at the same time. */
  void snapshot() throws IOException {
    IDS.forEach(id -> member(id).send("snapshot"));
    for (int id : IDS) {
      member(id).answer();
    }
  }

  /** Fails unless the replicas are equal. */
  void checkState() throws IOException, InterruptedException {
    member(awaitLeader().id()).ask("check");
  }

  void stopGracefully(int id) throws IOException {
    member(id).ask("close");
    kill(id);
  }

  void kill(int id) {
    // Without a proxy, the peers would find the port closed.
    network.refuse(name(id));
    member(id).close();
  }

  void signal(int id, String signal) {
    if (!Processes.signal(member(id).process().pid(), signal)) {
      throw new BenchException("cannot send SIG" + signal + " to member " + id);
    }
  }

  void isolate(int id) {
    network.isolate(name(id));
  }

  void reconnect() {
    network.reconnect();
  }

  @Override
  public void close() {
    killAll();
    network.close();
    Runtime.getRuntime().removeShutdownHook(killAtExit);
  }

  private void killAll() {
    members.values().forEach(MemberJvm::close);
  }

  private MemberJvm member(int id) {
    return Objects.requireNonNull(members.get(id));
  }

  private static String name(int id) {
    return "m" + id;
  }

  private static String address(int port) {
    return "127.0.0.1:" + port;
  }
}
