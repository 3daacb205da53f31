// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.RemoteServer;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * A host of a sharded service. It is compiled against a release, and run on that and on the working
 * tree. Arguments: {@code REMOTE_ADDRESS PRESET serve DIR ID MEMBER...}.
 */
public class ShardHost {
  final RaftHost host;
  final Shards<Counters.Command, Long, Counters> shards;

  ShardHost(RaftHost host, Shards<Counters.Command, Long, Counters> shards) {
    this.host = host;
    this.shards = shards;
  }

  public static void main(String[] arguments) throws Exception {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws Exception {
    RaftHostBuilder builder = RaftHost.builder();
    if (Boolean.parseBoolean(arguments[1])) {
      RaftHostBuilder.class.getMethod("preset").invoke(builder); // 1a2188a8 has none
    }
    serve(
        configure(builder, arguments),
        arguments[0],
        2,
        Counters::of,
        ShardHost::new,
        new Requests(in, out));
  }

  static RaftHostBuilder configure(RaftHostBuilder builder, String[] arguments) throws Exception {
    int serve = Arrays.asList(arguments).indexOf("serve");
    Path directory = Path.of(arguments[serve + 1]);
    long self = Long.parseLong(arguments[serve + 2]);
    Members members = Members.of(Arrays.copyOfRange(arguments, serve + 3, arguments.length));
    return builder
        .self(self)
        .storage(Wal.in(WalConfig.of(directory.resolve("log")).withSegmentBytes(1 << 20)))
        .machineDirectory(directory.resolve("machines"))
        .transport(NettyTransport.builder().bind(members.addresses().get(self)).build())
        .bootstrap(members)
        .options(options -> options.balanceLeaders(false).repair(true).trailingEntries(2));
  }

  static void serve(
      RaftHostBuilder builder,
      String remote,
      int version,
      LongFunction<Counters> machines,
      BiFunction<RaftHost, Shards<Counters.Command, Long, Counters>, ShardHost> program,
      Requests requests)
      throws Exception {
    try (RaftHost host = builder.start()) {
      Shards<Counters.Command, Long, Counters> shards =
          Shards.on(host, Counters.COMMANDS, machines)
              .supportedVersion(version)
              .clientAddress(remote)
              .start();
      RemoteServer server =
          RemoteServer.of(RemoteLoad.PROTOCOL, host, shards, Counters::value).bind(remote).start();
      try (server) {
        requests.serve(program.apply(host, shards)::answer);
      }
    }
  }

  Object answer(String[] words) {
    long[] numbers = Arrays.stream(words).skip(1).mapToLong(Long::parseLong).toArray();
    return switch (words[0]) {
      case "groups" -> host.storedGroups().stream().sorted().toList();
      case "installed" -> host.metrics().snapshotsInstalled.value();
      case "list" ->
          shards.list().join().stream()
              .map(each -> each.id() + " " + each.phase() + each.replicas() + " v" + each.version())
              .toList();
      case "info" -> shards.info(numbers[0]).join().phase();
      case "create" ->
          ok(
              shards.create(
                  numbers[0], Arrays.stream(numbers).skip(1).boxed().collect(Collectors.toSet())));
      case "move" -> ok(shards.move(numbers[0], numbers[1], numbers[2]));
      case "delete" -> ok(shards.delete(numbers[0]));
      case "raise-version" -> ok(shards.raiseVersion(2));
      case "raise-level" -> ok(shards.catalog().raiseFeatureLevel());
      case "state" -> shards.read(numbers[0], ShardHost::describe).join();
      case "alarms" -> shards.read(numbers[0], machine -> machine.value("alarms")).join();
      case "once", "open", "session", "alarm" -> command(words[0], numbers);
      default -> onGroup(words[0], numbers);
    };
  }

  private static String describe(Counters machine) {
    return "local=%s remote=%s due=%s history=%s"
        .formatted(
            machine.value("local"),
            machine.value("remote"),
            machine.value("due"),
            machine.value("history"));
  }

  private Object command(String kind, long[] numbers) {
    TypedClient<Counters.Command, Long> client =
        shards.client(numbers[0]).withRetryTime(Duration.ofSeconds(2));
    Counters.Command add = new Counters.Add("local", 1);
    return switch (kind) {
      case "open" -> client.openSession().join().id();
      case "once" -> value(client.proposeOnce("key-" + numbers[1], add));
      case "session" -> value(client.proposeInSession(numbers[1], numbers[2], 0, add));
      default -> value(client.propose(new Counters.SetAlarm(Duration.ofMillis(numbers[1]))));
    };
  }

  private Object onGroup(String kind, long[] numbers) {
    RaftNode<?> node =
        numbers[0] == Shards.CATALOG_GROUP
            ? shards.catalog()
            : shards.replica(numbers[0]).join().node();
    return switch (kind) {
      case "leader" -> node.status().leader();
      case "transfer" -> ok(node.transferLeadership(numbers[1]));
      case "snapshot" -> ok(node.takeSnapshot());
      case "hears" ->
          node.status().progress().stream()
              .anyMatch(peer -> peer.id() == numbers[1] && peer.active());
      case "leases" -> {
        node.setLeaseReads(LeaseReads.ofMillis(200));
        yield node.status().membership().leaseReads().equals(LeaseReads.ofMillis(200));
      }
      case "level" -> current(node).featureLevel();
      case "settings" -> {
        Membership membership = current(node);
        yield "%s %s version %s"
            .formatted(membership.founding(), membership.leaseReads(), node.applicationVersion());
      }
      default -> throw new IllegalArgumentException("unknown request: " + kind);
    };
  }

  static Membership current(RaftNode<?> node) {
    node.read(() -> true).join();
    return node.status().membership();
  }

  private static long value(CompletableFuture<Applied<Long>> applied) {
    return applied.join().value();
  }

  static String ok(CompletableFuture<?> future) {
    future.join();
    return "ok";
  }
}
