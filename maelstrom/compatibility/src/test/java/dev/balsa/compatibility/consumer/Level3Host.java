// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * A {@link ShardHost} with the preset and the calls of feature level 3. It may use only the API of
 * d34fcf15. Arguments: {@code REMOTE_ADDRESS BACKUP serve DIR ID MEMBER...}. Unless {@code BACKUP}
 * is empty, the host first restores that file.
 */
public class Level3Host extends ShardHost {
  /** The shards whose replicas cannot start in this process. */
  private static final Set<Long> BLOCKED = ConcurrentHashMap.newKeySet();

  Level3Host(RaftHost host, Shards<Counters.Command, Long, Counters> shards) {
    super(host, shards);
  }

  public static void main(String[] arguments) throws Exception {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws Exception {
    serve(
        withPresetAndBackup(arguments),
        arguments[0],
        2,
        unlessBlocked(FaultyCounters::of),
        Level3Host::new,
        new Requests(in, out));
  }

  static RaftHostBuilder withPresetAndBackup(String[] arguments) throws Exception {
    String backup = arguments[1];
    RaftHostBuilder builder = configure(RaftHost.builder().preset(), arguments);
    if (!backup.isEmpty()) {
      int serve = Arrays.asList(arguments).indexOf("serve");
      Members members = Members.of(Arrays.copyOfRange(arguments, serve + 3, arguments.length));
      Shards.restore(builder.bootstrap(members, "restore-1"), Backup.open(Path.of(backup)));
    }
    return builder;
  }

  static LongFunction<Counters> unlessBlocked(LongFunction<Counters> machines) {
    return shard -> {
      if (BLOCKED.contains(shard)) {
        throw new IllegalStateException("the test has blocked shard " + shard);
      }
      return machines.apply(shard);
    };
  }

  @Override
  Object answer(String[] words) {
    return switch (words[0]) {
      case "backup", "verify" -> onBackup(words);
      case "send", "begin-send", "open-bound", "send-bound" -> onClient(words);
      case "halted", "skip", "check", "undecided", "group-settings", "recoveries" -> onNode(words);
      case "catalog-voters" -> ok(shards.setCatalogVoters(hosts(words, 1)));
      case "resize" -> ok(shards.resize(number(words, 1), hosts(words, 2)));
      case "begin-resize" -> begun(shards.resize(number(words, 1), hosts(words, 2)));
      case "block" -> {
        BLOCKED.add(number(words, 1));
        yield "ok";
      }
      case "recover" ->
          ok(shards.planRecovery(number(words, 1), number(words, 2)).thenCompose(shards::recover));
      case "discard" -> ok(shards.discardReplica(number(words, 1), number(words, 2)));
      case "unexpected" ->
          shards.unexpectedReplicas().join().stream()
              .map(each -> "shard " + each.shard() + " on " + each.host())
              .toList();
      case "placement" ->
          shards
              .info(number(words, 1))
              .thenApply(info -> info.phase() + " " + info.replicas())
              .join();
      default -> super.answer(words);
    };
  }

  /** The requests are {@code send SHARD COUNTER KEY} and {@code send-bound SHARD OWNER SESSION}. */
  private Object onClient(String[] words) {
    TypedClient<Counters.Command, Long> client = shards.client(number(words, 1));
    return switch (words[0]) {
      case "send" -> outcome(client.proposeOnce(words[3], new Counters.Add(words[2], 1)));
      case "begin-send" -> begun(client.proposeOnce(words[3], new Counters.Add(words[2], 1)));
      case "open-bound" -> client.onBehalfOf(owner(words[2])).openSession().join().id();
      default ->
          outcome(
              client
                  .onBehalfOf(owner(words[2]))
                  .proposeInSession(number(words, 3), 1, 0, new Counters.Add("bound", 1)));
    };
  }

  private static Session.Owner owner(String name) {
    return Session.Owner.of(name, 10, true);
  }

  /** The result, the rejection or the skip. Any other failure is thrown. */
  static Object outcome(CompletableFuture<Applied<Long>> call) {
    try {
      return call.join().value();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RejectedException rejection) {
        boolean isStored = !rejection.code().isEmpty();
        return isStored ? rejection.getMessage().replace('\n', ' ') : rejection.reason();
      }
      if (e.getCause() instanceof OutcomeUnknownException unknown
          && unknown.reasonName().equals("SKIPPED")) {
        // The wording is not stored, and differs between versions. The index is.
        return unknown.getMessage().replaceFirst("^SKIPPED: .*(at index \\d+).*", "SKIPPED: $1");
      }
      throw e;
    }
  }

  private Object onNode(String[] words) {
    long shard = number(words, 1);
    // Shards does not hand out a halted replica.
    RaftNode<?> node = host.find(shard).orElseGet(() -> shards.replica(shard).join().node());
    return switch (words[0]) {
      case "halted" -> node.haltedEntry().map(HaltedEntry::index).orElse(0L);
      case "skip" -> ok(node.skipEntry(number(words, 2), Set.of()));
      case "check" -> {
        StateCheck check = node.checkState().join();
        yield check.verdict() + " " + check.replicas().get(0).stateHash();
      }
      case "undecided" -> node.read(() -> Unexported.call(node, "undecidedMembers")).join();
      case "recoveries" -> Founding.generationOf(current(node).founding().index());
      default -> {
        GroupSettings settings = node.read(() -> GroupSettings.of(node)).join();
        yield "recorded=%s strict=%s schema=%s"
            .formatted(settings.isRecorded(), settings.isStrict(), settings.schemaSteps());
      }
    };
  }

  /** Writes or verifies a backup, and describes it. */
  private String onBackup(String[] words) {
    Path file = file(words, 1);
    try {
      if (words[0].equals("backup")) {
        return describe(shards.backup(BackupWriter.to(file)));
      }
      try (InputStream in = Files.newInputStream(file)) {
        return describe(Backup.verify(in, progress -> {}));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String describe(BackupInfo backup) {
    return backup.id() + " " + backup.parts().stream().map(Level3Host::describe).toList();
  }

  /** Not the record's toString, which changes when the record gains a component. */
  private static String describe(BackupPart part) {
    return "group=%s level=%s version=%s durable=%s cluster=%s index=%s at=%s lease=%s bytes=%s"
        .formatted(
            part.group(),
            part.featureLevel(),
            part.applicationVersion(),
            part.isDurable(),
            part.clusterId(),
            part.index(),
            part.takenAt(),
            part.leaseReads().lengthNanos(),
            part.bytes());
  }

  /** Does not wait for the call. The test waits for its effect. */
  private static String begun(CompletableFuture<?> call) {
    return call.isDone() ? ok(call) : "ok";
  }

  /** The rest of the request, because a path may contain blanks. */
  static Path file(String[] words, int first) {
    return Path.of(String.join(" ", Arrays.copyOfRange(words, first, words.length)));
  }

  static long number(String[] words, int position) {
    return Long.parseLong(words[position]);
  }

  private static Set<Long> hosts(String[] words, int first) {
    return Arrays.stream(words).skip(first).map(Long::valueOf).collect(Collectors.toSet());
  }
}
