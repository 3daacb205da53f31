// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.NodeListener;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ShardLeaderCallbackTest {
  @Test
  void shardsAreCreatedAndMovedWhileEveryReadyCallbackThrows() {
    Hosts hosts = new Hosts();
    hosts.listener =
        new NodeListener() {
          @Override
          public void onLeaderReady(long group, long term) {
            throw new IllegalStateException("the mail server is down");
          }
        };
    hosts.begin();
    hosts.run(20_000);
    hosts.propose(1, new Leases.Add(5));
    hosts.await(hosts.on(1).move(Hosts.SHARD, 3, 4));

    hosts.assertPlaced(5, List.of(1L, 2L, 4L));
    assertThat(hosts.running.get(1L).metrics().leaderCallbackFailures.value()).isPositive();
  }
}
