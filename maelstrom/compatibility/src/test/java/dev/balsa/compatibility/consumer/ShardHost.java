// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import static dev.balsa.compatibility.consumer.Requests.begun;
import static dev.balsa.compatibility.consumer.Requests.number;
import static dev.balsa.compatibility.consumer.Requests.ok;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.RemoteServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A host of a sharded service. It is compiled against a release, and run on that and on the working
 * tree. Arguments: {@code REMOTE_ADDRESS BACKUP CODE serve DIR ID MEMBER...}, with the text of a
 * {@link Code}. Unless {@code BACKUP} is empty, the host first restores that file.
 */
public final class ShardHost {
  private final RaftHost host;
  private final Shards<Counters.Command, Long, Counters> shards;

  /** The shards whose replicas cannot start in this host. */
  private final Set<Long> blocked = ConcurrentHashMap.newKeySet();

  private ShardHost(RaftHost host, Code code, String remote) throws IOException {
    this.host = host;
    shards =
        Shards.on(host, Counters.COMMANDS, shard -> newMachine(shard, code))
            .supportedVersion(code.version())
            .clientAddress(remote)
            .start();
  }

  public static void main(String[] arguments) throws Exception {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws Exception {
    String remote = arguments[0];
    String backup = arguments[1];
    Code code = Code.parse(arguments[2]);
    Path directory = Path.of(arguments[4]);
    long self = Long.parseLong(arguments[5]);
    Members members = Members.of(Arrays.copyOfRange(arguments, 6, arguments.length));
    RaftHostBuilder builder =
        (code.hasPreset() ? RaftHost.builder().preset() : RaftHost.builder())
            .self(self)
            .storage(Wal.in(WalConfig.of(directory.resolve("log")).withSegmentBytes(1 << 20)))
            .machineDirectory(directory.resolve("machines"))
            .transport(NettyTransport.builder().bind(members.addresses().get(self)).build())
            .bootstrap(members)
            .options(options -> options.balanceLeaders(false).trailingEntries(2))
            .options(options -> options.automaticSkipsPerMinute(code.skipsPerMinute()));
    if (!backup.isEmpty()) {
      Shards.restore(builder.bootstrap(members, "restore-1"), Backup.open(Path.of(backup)));
    }
    try (RaftHost host = builder.start()) {
      ShardHost program = new ShardHost(host, code, remote);
      try (var _ =
          RemoteServer.of(RemoteLoad.PROTOCOL, host, program.shards, Counters::value)
              .bind(remote)
              .start()) {
        new Requests(in, out).serve(program::answer);
      }
    }
  }

  private Counters newMachine(long shard, Code code) {
    if (blocked.contains(shard)) {
      throw new IllegalStateException("the test has blocked shard " + shard);
    }
    return Counters.of(shard, code);
  }

  private Object answer(String[] words) {
    return switch (words[0]) {
      case "groups" -> host.storedGroups().stream().sorted().toList();
      case "installed" -> host.metrics().snapshotsInstalled.value();
      case "block" -> {
        blocked.add(number(words, 1));
        yield "ok";
      }
      case "state" -> shards.read(number(words, 1), ShardHost::describe).join();
      case "alarms" -> shards.read(number(words, 1), machine -> machine.value("alarms")).join();
      case "value" -> shards.read(number(words, 1), machine -> machine.value(words[2])).join();
      case "backup", "verify", "ids", "replace" -> BackupRequests.answer(shards, words);
      case "open", "open-bound", "open-ordered", "once", "session", "alarm" ->
          CommandRequests.answer(shards.client(number(words, 1)), words);
      case "send", "begin-send", "send-bound", "send-ordered" ->
          CommandRequests.answer(shards.client(number(words, 1)), words);
      default -> onCatalog(words);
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

  private Object onCatalog(String[] words) {
    return switch (words[0]) {
      case "list" ->
          shards.list().join().stream()
              .map(each -> each.id() + " " + each.phase() + each.replicas() + " v" + each.version())
              .toList();
      case "info" -> shards.info(number(words, 1)).join().phase();
      case "version" -> shards.info(number(words, 1)).join().version();
      case "problem" -> shards.info(number(words, 1)).join().problem();
      case "placement" ->
          shards
              .info(number(words, 1))
              .thenApply(info -> info.phase() + " " + info.replicas())
              .join();
      case "unexpected" ->
          shards.unexpectedReplicas().join().stream()
              .map(each -> "shard " + each.shard() + " on " + each.host())
              .toList();
      case "create" -> ok(shards.create(number(words, 1), hosts(words, 2)));
      case "resize" -> ok(shards.resize(number(words, 1), hosts(words, 2)));
      case "begin-resize" -> begun(shards.resize(number(words, 1), hosts(words, 2)));
      case "delete" -> ok(shards.delete(number(words, 1)));
      case "recover" ->
          ok(shards.planRecovery(number(words, 1), number(words, 2)).thenCompose(shards::recover));
      case "discard" -> ok(shards.discardReplica(number(words, 1), number(words, 2)));
      case "catalog-voters" -> ok(shards.setCatalogVoters(hosts(words, 1)));
      case "migrate" -> migrate((int) number(words, 1));
      case "raise-level" -> ok(shards.catalog().raiseFeatureLevel());
      default -> GroupRequests.answer(node(number(words, 1)), words);
    };
  }

  /** "ok", or the code of a refused migration. */
  private String migrate(int version) {
    try {
      return ok(shards.raiseVersion(version));
    } catch (CompletionException e) {
      if (e.getCause() instanceof RefusedException refused
          && refused.code().equals(RefusedException.MIGRATION_REFUSED)) {
        return refused.code();
      }
      throw e;
    }
  }

  private RaftNode<?> node(long group) {
    // Shards does not hand out a halted replica.
    return host.find(group).orElseGet(() -> shards.replica(group).join().node());
  }

  private static Set<Long> hosts(String[] words, int first) {
    return Arrays.stream(words).skip(first).map(Long::valueOf).collect(Collectors.toSet());
  }
}
