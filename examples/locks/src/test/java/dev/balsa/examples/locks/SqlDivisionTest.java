// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.examples.locks.DivisibleLocks.PROTOCOL;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.balsa.examples.locks.DivisibleLocks.Acquire;
import dev.balsa.examples.locks.DivisibleLocks.Command;
import dev.balsa.examples.locks.DivisibleLocks.Freeze;
import dev.balsa.examples.locks.DivisibleLocks.Keep;
import dev.balsa.examples.locks.DivisibleLocks.Kept;
import dev.balsa.examples.locks.DivisibleLocks.Part;
import dev.balsa.examples.locks.DivisibleLocks.Purge;
import dev.balsa.examples.locks.DivisibleLocks.Release;
import dev.balsa.examples.locks.DivisibleLocks.Renew;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ManualShards;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.RemoteClient;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Divides {@link SqlLocks} as docs/4-operate/dividing.md says. All shards are on host 1. */
@Tag("slow")
@Timeout(300)
class SqlDivisionTest {
  private static final String FREEZE = "first";
  private static final int PARTS = 4;
  private static final int BATCH_ROWS = 4;
  private static final Set<Long> HOST = Set.of(1L);

  /** These are in four different parts. */
  private static final List<String> LOCKS = List.of("a", "b", "d", "e");

  @TempDir Path root;
  private ManualShards cluster;
  private final Map<Long, Shards<Command, Long, SqlLocks>> hosts = new TreeMap<>();

  private void start(long id) {
    hosts.put(
        id,
        cluster.start(
            id,
            (host, founders) ->
                Shards.<Command, Long, SqlLocks>on(
                        host, PROTOCOL.commands(), shard -> new SqlLocks(BATCH_ROWS))
                    .founders(founders)
                    .supportedVersion(2)
                    .start()));
  }

  private CompletableFuture<Applied<Long>> propose(long shard, Command command) {
    return hosts.get(1L).client(shard).propose(command);
  }

  private long send(long shard, Command command) {
    return cluster.await(propose(shard, command)).value();
  }

  private <T> T read(long shard, Function<SqlLocks, T> query) {
    return cluster.await(hosts.get(1L).read(shard, query));
  }

  private long rows(long shard) {
    return read(shard, locks -> locks.number("SELECT count(*) FROM tickets"));
  }

  private String rejection(CompletableFuture<?> call) {
    return RaftException.from(cluster.await(call.handle((value, failure) -> failure))).code();
  }

  private static Keep keep(long shard) {
    return new Keep(FREEZE, new Part((int) shard - 1, PARTS));
  }

  @Test
  void foreignRowsStayInvisibleUntilTheyArePurgedInBatches() throws IOException {
    try (ManualShards shards = new ManualShards(root)) {
      cluster = shards;
      LongStream.rangeClosed(1, 3).forEach(this::start);
      cluster.await(hosts.get(1L).create(1, HOST));
      cluster.run(Duration.ofSeconds(2));
      cluster.await(hosts.get(1L).raiseVersion(2));
      Map<String, Long> holders = new TreeMap<>();
      for (String lock : LOCKS) {
        send(1, new Acquire("brief", lock, 10));
        holders.put(lock, send(1, new Acquire("owner of " + lock, lock, 3600)));
      }

      send(1, new Freeze(FREEZE));
      Backup frozen = cluster.save(cluster.await(hosts.get(1L).capture(1)));
      for (long shard = 2; shard <= PARTS; shard++) {
        cluster.await(hosts.get(1L).createFrom(shard, HOST, frozen, 1));
      }
      cluster.run(Duration.ofSeconds(11));
      assertThat(rows(2)).as("no lease ends while frozen").isEqualTo(8);
      assertThat(rejection(propose(2, new Purge(FREEZE)))).isEqualTo("stale");
      assertThat(rejection(propose(2, new Kept(FREEZE, PARTS)))).isEqualTo("stale");
      for (long shard : new long[] {2, 3, 4, 1}) {
        send(shard, keep(shard));
        assertThat(send(shard, new Kept(FREEZE, PARTS))).isEqualTo(shard - 1);
      }
      assertThat(rejection(propose(2, new Kept(FREEZE, 8)))).isEqualTo("part");
      cluster.stop(1);
      start(1);
      cluster.run(Duration.ofSeconds(5));

      for (String lock : LOCKS) {
        assertSeesOnly(lock, holders.get(lock));
        assertPurgesAllBut(lock, holders.get(lock));
      }
    }
  }

  private void assertSeesOnly(String lock, long holder) {
    long shard = RoutingClient.shardOf(lock);
    assertThat(rows(shard)).as("only its own brief lease has ended").isEqualTo(7);
    assertThat(read(shard, SqlLocks::nextDeadline).orElseThrow()).isAfter(cluster.now());
    assertThat(this.<Long>read(shard, locks -> locks.holder(lock))).isEqualTo(holder);

    String foreign = LOCKS.get((LOCKS.indexOf(lock) + 1) % PARTS);
    String owner = "owner of " + foreign;
    for (Command command :
        List.of(
            new Acquire("zoe", foreign, 1),
            new Renew(owner, foreign),
            new Release(owner, foreign))) {
      assertThat(rejection(propose(shard, command))).isEqualTo("wrong-shard");
    }
    assertThat(rejection(hosts.get(1L).read(shard, locks -> locks.holder(foreign))))
        .isEqualTo("wrong-shard");
    // The foreign ticket of this owner neither answers for it, nor keeps it from queueing.
    assertThat(rejection(propose(shard, new Renew(owner, lock)))).isEqualTo("expired");
    assertThat(send(shard, new Release(owner, lock))).isZero();
    long token = send(shard, new Acquire(owner, lock, 60));
    assertThat(send(shard, new Renew(owner, lock))).isEqualTo(token);
    assertThat(send(shard, new Release(owner, lock))).isEqualTo(token).isGreaterThan(holder);
    assertThat(rows(shard)).isEqualTo(7);
  }

  private void assertPurgesAllBut(String lock, long holder) {
    long shard = RoutingClient.shardOf(lock);
    assertThat(rejection(propose(shard, new Purge("other")))).isEqualTo("stale");
    for (long deleted : new long[] {BATCH_ROWS, 2, 0}) {
      assertThat(send(shard, new Purge(FREEZE))).isEqualTo(deleted);
    }
    assertThat(rows(shard)).isOne();
    assertThat(this.<Long>read(shard, locks -> locks.holder(lock))).isEqualTo(holder);
  }

  /** The division goes on by one step whenever the client pauses. */
  @Test
  void aClientThatStartsTooEarlyWaitsAndRunsOnce() throws Exception {
    var program = BalsaServer.sharded(PROTOCOL, id -> new SqlLocks(BATCH_ROWS), SqlLocks::holder);
    Map<String, Object> settings =
        Map.of(
            "id", 1,
            "data-dir", root.resolve("data"),
            "members", "1=127.0.0.1:0",
            "remote.bind", "127.0.0.1:0",
            "wal.segment-bytes", "1MB",
            "node.request-timeout", "60s");
    try (var server = program.start(settings);
        var remote =
            RemoteClient.builder(server.remoteAddress())
                .timeout(Duration.ofMinutes(2))
                .build(PROTOCOL)) {
      await(server::isReady);
      var shards = server.shards();
      shards.create(1, HOST).get();
      shards.raiseVersion(2).get();
      remote.proposeOnce(1, "freeze", new Freeze(FREEZE)).get();
      Path file = root.resolve("frozen.tar");
      shards.backup(BackupWriter.to(file));

      List<Callable<?>> steps = new ArrayList<>();
      RoutingClient client =
          new RoutingClient(remote) {
            @Override
            void pause() {
              assertThat(steps).as("steps left").isNotEmpty();
              assertThatCode(steps.remove(0)::call).doesNotThrowAnyException();
            }
          };
      for (long shard : new long[] {2, 1}) {
        if (shard == 2) {
          steps.add(() -> shards.createFrom(2, HOST, Backup.open(file), 1).get());
        }
        steps.add(() -> "the shard stays frozen");
        steps.add(() -> remote.proposeOnce(shard, "keep", keep(shard)).get());
        String lock =
            LOCKS.stream().filter(it -> RoutingClient.shardOf(it) == shard).findAny().orElseThrow();
        Acquire acquire = new Acquire("ann", lock, 3600);

        long token = client.call("key", lock, acquire);
        assertThat(steps).isEmpty();
        assertThat(client.call("key", lock, acquire)).isEqualTo(token);
        assertThat(remote.query(shard, lock).get()).isEqualTo(token);
      }
    }
  }
}
