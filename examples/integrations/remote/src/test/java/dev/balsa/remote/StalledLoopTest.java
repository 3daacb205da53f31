// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.WatchRequest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One of the two event loops of host 1 blocks, while its port still answers. */
@Tag("slow")
@Timeout(120)
class StalledLoopTest extends RemoteFixture {
  private final CompletableFuture<Boolean> blocked = new CompletableFuture<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  @AfterEach
  void freeTheLoop() {
    released.complete(true);
  }

  /** The catalog is on the first loop. Further groups are placed on the two in turn. */
  private void start(int hosts) throws Exception {
    NodeListener blocking =
        new NodeListener() {
          @Override
          public void onSnapshotTaken(long group, SnapshotMetadata snapshot) {
            blocked.complete(true);
            released.join();
          }
        };
    cluster.listeners = host -> host == 1 ? blocking : NodeListener.NONE;
    cluster.options = it -> it.loops(2).requestTimeout(Duration.ofHours(1));
    cluster.start(directory, hosts, true, server -> server);
  }

  private RaftNode<?> create(long shard, Set<Long> hosts) throws Exception {
    cluster.host(1).shards.create(shard, hosts).get();
    cluster.awaitSettledShard(shard, hosts.stream().mapToLong(id -> id).toArray());
    return cluster.host(hosts.contains(1L) ? 1 : 2).host.find(shard).orElseThrow();
  }

  private void blockLoopOf(RaftNode<?> node) throws Exception {
    var _ = node.takeSnapshot();
    blocked.get();
  }

  private static Request.Builder query(long shard) {
    return Request.newBuilder().setShard(shard).setQuery(encoded("total"));
  }

  private static Request.Builder watch(long shard) {
    return Request.newBuilder()
        .setShard(shard)
        .setWatch(WatchRequest.newBuilder().setQuery(encoded("total")));
  }

  @Test
  void theCallsOfItsShardsMoveAndThoseOfTheOtherLoopStay() throws Exception {
    start(3);
    RaftNode<?> stalled = create(7, Set.of(1L, 2L, 3L));
    create(8, Set.of(1L, 2L, 3L));
    long leader = stalled.status().leader();
    if (leader != 1) {
      cluster.host(leader).host.find(7).orElseThrow().transferLeadership(1).get();
    }
    // Neither limit may be what moves the client.
    Duration never = Duration.ofHours(1);
    var client =
        client(RemoteClient.builder(cluster.host(1).address).attemptTimeout(never).timeout(never));
    client.execute(7, 1L).get();
    var port = DataGrpc.newFutureStub(channel(cluster.host(1).server));

    blockLoopOf(stalled);
    var command = client.execute(7, 2L);
    var keyed = port.call(add(0).setShard(7).setKey("a").build());
    var reads = List.of(query(7), query(7).setMinIndex(0), watch(7));
    for (var read : reads.stream().map(each -> port.call(each.build())).toList()) {
      assertThatThrownBy(read::get).hasMessageContaining("loop of group 7 on host 1 is stalled");
    }
    assertThatThrownBy(keyed::get).hasMessageContaining("OUTCOME_UNKNOWN");
    assertThatThrownBy(port.call(add(4).setShard(7).build())::get)
        .hasMessageContaining("ABORTED: NO_LEADER");
    assertThat(command.get().value()).isEqualTo(3);
    assertThat(port.call(query(8).setMinIndex(0).build()).get().hasValue()).isTrue();
  }

  @Test
  void aCallThatWaitsForTheCatalogIsRefused() throws Exception {
    start(2);
    create(7, Set.of(2L));
    var port = DataGrpc.newFutureStub(channel(cluster.host(1).server));
    blockLoopOf(cluster.host(1).shards.catalog());
    for (var call : List.of(port.call(query(7).build()), port.call(watch(7).build()))) {
      assertThatThrownBy(call::get).hasMessageContainingAll("NO_LEADER", "on host 1 is stalled");
    }
  }

  @Test
  void theCallsOfAnOnlyMemberKeepWaiting() throws Exception {
    start(1);
    RaftNode<?> only = create(7, Set.of(1L));
    var port = DataGrpc.newFutureStub(channel(cluster.host(1).server));
    blockLoopOf(only);
    await(() -> only.host().isLoopStalled());
    var command = port.call(add(1).setShard(7).setKey("a").build());
    assertThatThrownBy(() -> command.get(500, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    released.complete(true);
    assertThat(command.get().hasValue()).isTrue();
  }
}
