// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.Protocol;
import dev.balsa.server.BalsaServer;
import dev.balsa.server.ShardedServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;

/**
 * A sharded service whose shards can be copied. Odd shards are on the heap, and even ones are
 * durable.
 *
 * <p>Arguments: those of {@link ServerProgram}.
 */
public final class DividedServer {
  private static final Set<Long> HOSTS = Set.of(1L, 2L);

  private final ShardedServer<Amount, Long, TypedMachine<Amount, Long>> server;

  private DividedServer(ShardedServer<Amount, Long, TypedMachine<Amount, Long>> server) {
    this.server = server;
  }

  public static void main(String[] arguments) throws IOException {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws IOException {
    Protocol<Amount, Long, Long, Long> protocol =
        new Protocol<>(Amount.CODEC, Codec.LONG, Codec.LONG, Codec.LONG);
    try (var server =
        BalsaServer.sharded(
                protocol, DividedServer::machineOf, (machine, query) -> totalOf(machine).value())
            .start(ServerProgram.flags(arguments))) {
      ServerProgram.serve(in, out, new DividedServer(server)::answer);
    }
  }

  private static TypedMachine<Amount, Long> machineOf(long shard) {
    return shard % 2 == 1 ? new MemoryTotal() : new DurableTotal();
  }

  private static Amount totalOf(TypedMachine<Amount, Long> machine) {
    return machine instanceof MemoryTotal heap ? heap.state() : ((DurableTotal) machine).total();
  }

  private Object answer(String[] words) {
    Shards<Amount, Long, TypedMachine<Amount, Long>> shards = server.shards();
    long shard = words.length > 1 && !words[0].equals("backup") ? Long.parseLong(words[1]) : 0;
    return switch (words[0]) {
      case "groups" -> shards.catalog().host().storedGroups();
      case "ready" -> server.isReady();
      case "level" -> shards.catalog().status().membership().featureLevel();
      case "create" -> shards.create(shard, HOSTS).join().id();
      case "backup" -> backUp(ServerProgram.pathIn(words));
      case "copy" ->
          copy(
              shard,
              Long.parseLong(words[2]),
              ServerProgram.pathIn(Arrays.copyOfRange(words, 2, words.length)));
      case "shards" ->
          shards.list().join().stream()
              .map(each -> each.id() + " " + each.phase() + " on " + each.replicas())
              .toList();
      case "add-once" ->
          ServiceProgram.receipt(
              shards.client(shard).proposeOnce(words[2], Amount.of(Long.parseLong(words[3]))));
      case "read" -> shards.read(shard, DividedServer::totalOf).join().describe();
      default -> throw new IllegalArgumentException("unknown request " + words[0]);
    };
  }

  private String backUp(Path file) {
    try (BackupWriter writer = BackupWriter.to(file)) {
      server.shards().backup(writer);
      return "ok";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns false if the copy was there already. */
  private boolean copy(long shard, long source, Path file) {
    try (Backup backup = Backup.open(file)) {
      return server.shards().createFrom(shard, HOSTS, backup, source).join();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
