// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteFixture;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class HaltedGroupTest extends RemoteFixture {
  private RaftNode<?> node(long host) {
    return cluster.host(host).host.find(1).orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneHaltedReplicaIsAvoidedAndAHaltedGroupIsRefused(boolean isSharded) throws Exception {
    cluster.isPreset = true;
    var first = cluster.start(directory, 3, isSharded, server -> server).host(1);
    if (isSharded) {
      first.shards.create(1, Set.of(1L, 2L, 3L)).get();
    }
    long shard = isSharded ? 1 : 0;
    // A call that was retried until its timeout would outlast the test.
    var client = client(RemoteClient.builder(first.address).timeout(Duration.ofMinutes(10)));
    client.propose(shard, 1L).get();
    await(() -> node(1).status().membership().featureLevel() >= 3);

    var machine = isSharded ? first.shards.replica(1).get().machine() : first.machine;
    node(1).read(() -> machine.total = Long.MAX_VALUE).get();
    assertThat(client.propose(shard, 1L).get().result()).isEqualTo(2);
    await(() -> RunningNode.of(node(1)).haltScope().orElse(null) == HaltedEntry.Scope.REPLICA);
    assertThat(client(first.address).query(shard, "total").get()).isEqualTo(2);

    assertUnknown(client.propose(shard, Long.MAX_VALUE), "HALTED");
    assertRefused(
        client.propose(shard, 1L), "HALTED: " + (isSharded ? "shard 1" : "group 1") + " is halted");
    assertRefused(client.query(shard, "total"), "HALTED");
    if (isSharded) {
      assertThatThrownBy(cluster.host(2).shards.client(1).propose(1L)::get)
          .extracting(e -> RaftException.from(e).reasonName())
          .isEqualTo("HALTED");
    }

    node(2).skipEntry(node(2).haltedEntry().orElseThrow().index(), Set.of()).get();
    assertThat(client.proposeOnce(shard, "after", 1L).get().result()).isEqualTo(3);
  }
}
