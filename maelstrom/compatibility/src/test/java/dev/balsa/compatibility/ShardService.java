// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.consumer.Code;
import dev.balsa.compatibility.consumer.RemoteLoad;
import dev.balsa.compatibility.consumer.ShardHost;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts and the remote client of the sharded service in the package {@code consumer}, and what
 * their answers must be. The service is compiled against a release, and run unchanged on each
 * build.
 */
final class ShardService implements AutoCloseable {
  /** On SQLite, H2, RocksDB and the heap. */
  static final List<Long> SHARDS = List.of(1L, 2L, 3L, 4L);

  static final List<Long> GROUPS =
      Stream.concat(SHARDS.stream(), Stream.of(Shards.CATALOG_GROUP)).toList();

  final List<ServiceMember> hosts;
  private final ServiceMember client;
  final Build release;
  private final List<String> remoteAddresses;
  private final Map<Long, String> sessions = new HashMap<>();
  private final Map<Long, String> settings = new HashMap<>();

  /** Each request with a key or a sequence number, and its first answer. */
  private final Map<String, String> answers = new LinkedHashMap<>();

  private int writes;

  ShardService(Path home, Build release, int size) throws IOException {
    this(home, release, ServiceMember.freeAddresses(2 * size));
  }

  /** The first half of the addresses is for peers, and the second for clients. */
  ShardService(Path home, Build release, List<String> addresses) throws IOException {
    this.release = release;
    int size = addresses.size() / 2;
    hosts = ServiceMember.cluster(home, addresses.subList(0, size));
    remoteAddresses = addresses.subList(size, 2 * size);
    client = ServiceMember.cluster(home.resolve("client"), 1).get(0);
  }

  /** Unless {@code backup} is empty, the host first restores that file. */
  void start(ServiceMember host, Build build, Code code, String backup) throws IOException {
    List<String> all =
        new ArrayList<>(List.of(remoteAddresses.get(host.id() - 1), backup, code.text()));
    all.addAll(host.arguments());
    host.start(
        build,
        ShardHost.class,
        () -> ConsumerClasses.command(release, build, ShardHost.class),
        all);
  }

  void startClient(Build build) throws IOException {
    startClient(client, build, RemoteLoad.class);
  }

  /** Starts a client's program, whose arguments are the hosts' remote addresses. */
  void startClient(ServiceMember process, Build build, Class<?> main) throws IOException {
    process.kill();
    process.start(
        build, main, () -> ConsumerClasses.command(release, build, main), remoteAddresses);
  }

  /** Creates the shards on all hosts, with version 2, lease reads and a session each. */
  void create() {
    ServiceMember first = hosts.get(0);
    String ids = hosts.stream().map(host -> " " + host.id()).collect(Collectors.joining());
    SHARDS.forEach(shard -> order(first, "create " + shard + ids));
    order(first, "migrate 2");
    for (long group : GROUPS) {
      hosts.forEach(host -> host.call("leases " + group));
      await(first, "leases " + group, "true");
      recordSettings(first, group);
    }
    openSessions();
  }

  /** Opens a session in each shard, and continues after the writes that the shards have. */
  void openSessions() {
    ServiceMember first = hosts.get(0);
    SHARDS.forEach(shard -> sessions.put(shard, first.call("open " + shard)));
    writes = Integer.parseInt(first.call("state 1").replaceAll("local=(\\d+) .*", "$1")) / 2;
  }

  /** Each write so far, and the answer that a retry must get. */
  Map<String, String> answers() {
    return answers;
  }

  /** Records the founding, leases and version that {@link #verify} expects of a group. */
  private void recordSettings(ServiceMember host, long group) {
    settings.put(group, host.call("settings " + group));
    assertThat(settings.get(group)).endsWith("version 2");
  }

  static void order(ServiceMember host, String request) {
    assertThat(host.call(request)).as("%s: %s", host, request).isEqualTo("ok");
  }

  static void await(ServiceMember host, String request, String answer) {
    Waits.await(
        host + " to answer '" + request + "' with " + answer,
        () -> host.call(request).equals(answer));
  }

  /** Writes to each shard with a key and in its session. */
  void write(ServiceMember host) {
    writes++;
    for (long shard : SHARDS) {
      write(host, "once " + shard + " " + writes, 2L * writes - 1);
      write(host, "session " + shard + " " + sessions.get(shard) + " " + writes, 2L * writes);
    }
  }

  private void write(ServiceMember host, String request, long expected) {
    assertThat(host.call(request)).as("%s: %s", host, request).isEqualTo("" + expected);
    answers.put(request, "" + expected);
  }

  /** Repeats the first and last writes, which must not apply again. */
  private void repeatWrites(ServiceMember host) {
    List<String> requests = List.copyOf(answers.keySet());
    int round = 2 * SHARDS.size();
    for (int start : new int[] {0, requests.size() - round}) {
      for (String request : requests.subList(start, start + round)) {
        assertThat(host.call(request)).as("%s: %s", host, request).isEqualTo(answers.get(request));
      }
    }
  }

  /** Repeats writes, and checks each group's settings and level. */
  void verify(ServiceMember host, int level) {
    repeatWrites(host);
    for (long group : GROUPS) {
      assertThat(host.call("settings " + group))
          .as("%s, group %s", host, group)
          .isEqualTo(settings.get(group));
      assertThat(host.call("level " + group)).as("%s, group %s", host, group).isEqualTo("" + level);
    }
  }

  /** The result of one command from the remote client, or its exception. */
  String addRemotely(long shard, String counter) {
    return client.call("add " + shard + " " + counter);
  }

  void startLoad() {
    order(client, "start");
  }

  /** Returns the shards' states, which all running hosts must share. */
  List<String> stopLoad() {
    String remoteCounts = client.call("stop");
    assertThat(remoteCounts).as("what the remote client has added").matches("\\[[\\d, ]+]");
    List<String> states = states(running().get(0));
    running().forEach(host -> assertThat(states(host)).as("%s", host).isEqualTo(states));
    assertThat(states.stream().map(state -> state.replaceAll(".* remote=(\\d+) .*", "$1")).toList())
        .hasToString(remoteCounts);
    assertThat(states).allMatch(state -> state.startsWith("local=" + 2 * writes + " "));
    return states;
  }

  static List<String> states(ServiceMember host) {
    return SHARDS.stream().map(shard -> host.call("state " + shard)).toList();
  }

  /** Stops a host, and compacts the others' logs so that it will need their snapshots. */
  void stopAndCompact(ServiceMember host) throws IOException, InterruptedException {
    host.stop();
    for (int i = 0; i < 3; i++) {
      write(running().get(0));
    }
    for (long group : GROUPS) {
      // A leader keeps the entries of a follower that has answered within an election timeout.
      running().forEach(other -> await(other, "hears " + group + " " + host.id(), "false"));
      running().forEach(other -> order(other, "snapshot " + group));
    }
  }

  static void assertInstalledEveryShard(ServiceMember host) {
    assertThat(Long.parseLong(host.call("installed")))
        .as("snapshots and checkpoints that %s installed", host)
        .isGreaterThanOrEqualTo(SHARDS.size());
  }

  void moveLeadersTo(ServiceMember target) {
    for (long group : GROUPS) {
      Waits.await(
          target + " as the leader of group " + group,
          () -> {
            int leader = Integer.parseInt(target.call("leader " + group));
            if (leader != 0 && leader != target.id()) {
              hosts.get(leader - 1).attempt("transfer " + group + " " + target.id());
            }
            return leader == target.id();
          });
    }
    write(target);
  }

  List<ServiceMember> running() {
    return hosts.stream().filter(ServiceMember::isUp).toList();
  }

  @Override
  public void close() {
    client.kill();
    hosts.forEach(ServiceMember::kill);
  }
}
