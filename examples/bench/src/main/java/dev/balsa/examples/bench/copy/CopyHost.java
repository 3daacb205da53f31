// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.copy;

import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.server.BalsaServer;
import dev.balsa.server.ShardedServer;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** A host of shards. Its arguments are the id, its directory, the store, and then settings. */
@NullMarked
final class CopyHost implements Questions.Handler {
  private final ShardedServer<Rows.Command, Long, TypedMachine<Rows.Command, Long>> server;

  private CopyHost(String[] arguments) throws IOException {
    server =
        BalsaServer.sharded(Rows.PROTOCOL, id -> Rows.machine(arguments[2]), (rows, query) -> 0L)
            .host(host -> host.foundWithoutOrder(true))
            .defaults(Map.of("id", arguments[0], "data-dir", arguments[1]))
            .start(Arrays.copyOfRange(arguments, 3, arguments.length));
  }

  public static void main(String[] arguments) {
    Questions.serve(() -> new CopyHost(arguments));
  }

  @Override
  public long answer(String name, long[] numbers) {
    return switch (name) {
      case "is-ready" -> server.isReady() ? 1 : 0;
      case "create" -> create(numbers);
      case "serves" -> serves(numbers[0]);
      default -> throw new IllegalArgumentException("unknown question: " + name);
    };
  }

  /** Returns 1 if this host's replica has answered a linearizable read. */
  private long serves(long shard) {
    var read = server.shards().read(shard, rows -> true);
    return read.handle((any, failure) -> failure == null ? 1 : 0).join();
  }

  /** Takes the shard's id and then its hosts. Returns 1 if the shard exists. */
  private long create(long[] numbers) {
    Set<Long> hosts = Arrays.stream(numbers).skip(1).boxed().collect(Collectors.toSet());
    var created = server.shards().create(numbers[0], hosts);
    return created.handle((none, failure) -> failure == null ? 1 : 0).join();
  }
}
