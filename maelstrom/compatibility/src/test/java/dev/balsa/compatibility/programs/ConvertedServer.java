// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.Protocol;
import dev.balsa.server.BalsaServer;
import dev.balsa.server.ShardedServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The sharded successor of {@link ServerProgram}.
 *
 * <p>Arguments: those of {@link ServerProgram}.
 */
public final class ConvertedServer {
  private final ShardedServer<Amount, Long, MemoryTotal> server;

  private ConvertedServer(ShardedServer<Amount, Long, MemoryTotal> server) {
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
                protocol, shard -> new MemoryTotal(), (machine, query) -> machine.state().value())
            .start(ServerProgram.flags(arguments))) {
      ServerProgram.serve(in, out, new ConvertedServer(server)::answer);
    }
  }

  private Object answer(String[] words) {
    Shards<Amount, Long, MemoryTotal> shards = server.shards();
    RaftHost host = shards.catalog().host();
    long group = words.length > 1 ? Long.parseLong(words[1]) : 0;
    return switch (words[0]) {
      case "groups" -> host.storedGroups();
      case "ready" -> server.isReady();
      case "remote" -> server.remoteAddress();
      case "create" -> shards.create(group, Set.of(1L, 2L)).join().id();
      case "shards" ->
          shards.list().join().stream()
              .map(shard -> shard.id() + " " + shard.phase() + " on " + shard.replicas())
              .toList();
      case "zones" ->
          storedMembership(host, group).members().stream()
              .map(ConvertedServer::describe)
              .collect(Collectors.joining(", "));
      case "add-once" ->
          ServiceProgram.receipt(shards.client(group).proposeOnce(words[2], Amount.of(1)));
      case "read" -> shards.read(group, MemoryTotal::state).join().describe();
      case "snapshot" -> shards.replica(group).join().node().takeSnapshot().join();
      default -> throw new IllegalArgumentException("unknown request " + words[0]);
    };
  }

  private static String describe(Member member) {
    return "%s in %s with priority %s"
        .formatted(member.id(), member.zone().orElse("no zone"), member.priority());
  }

  private static Membership storedMembership(RaftHost host, long group) {
    return RunningHost.of(host).inspect(group, Long.MAX_VALUE).join().orElseThrow().membership();
  }
}
