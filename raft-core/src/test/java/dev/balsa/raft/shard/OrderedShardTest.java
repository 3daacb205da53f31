// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An ordered session whose client looks a replica up for each attempt. */
class OrderedShardTest {
  private static final Leases.Command ONE = new Leases.Add(1);

  private final Hosts hosts = new Hosts().begin();
  private long host = 1;
  private final OrderedSession<Leases.Command, Applied<Long>> session =
      hosts.await(
          TypedClient.<Leases.Command, Long>ofLookup(
                  Leases.COMMANDS,
                  () -> hosts.on(host).replica(SHARD).thenApply(Shards.Replica::node))
              .openOrderedSession());

  @Test
  void keepsOrderWhileTheLeadersReplicaMoves() {
    long leader = hosts.leader();
    host = leader % 3 + 1;
    List<CompletableFuture<Applied<Long>>> calls = new ArrayList<>();
    var move = hosts.on(host).move(SHARD, leader, 4);
    while (!move.isDone() && calls.size() < 2000) {
      for (int i = 0; i < 10; i++) {
        calls.add(session.propose(ONE));
        hosts.step();
      }
      hosts.run(50);
    }
    hosts.await(move);
    host = 4;
    calls.add(session.propose(ONE));

    for (int i = 0; i < calls.size(); i++) {
      assertThat(hosts.await(calls.get(i)).value()).isEqualTo(i + 1);
    }
  }

  @Test
  void endsWhenARestoreHasLostItsCommands() {
    hosts.await(session.propose(ONE));
    hosts.backUp(1, 2, 3, 4);
    hosts.await(session.propose(ONE));
    hosts.restore();
    hosts.startAll();
    hosts.leader();

    assertThat(hosts.failureOf(session.propose(ONE)))
        .hasMessageContainingAll("SESSION_EXPIRED", "lost commands");
    assertThat(session.isEnded()).isTrue();
    assertThat(hosts.propose(1, ONE)).isEqualTo(2);
  }

  @Test
  void isKeptAliveThroughAMove() {
    hosts.await(
        hosts
            .on(1)
            .client(SHARD)
            .changeLimits(SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(6))));
    hosts.await(session.keepAlive().propose(ONE));
    host = 2;
    hosts.await(hosts.on(2).move(SHARD, 1, 4));
    var idle = hosts.await(hosts.on(2).client(SHARD).openSession());
    hosts.run(20_000);
    assertThat(hosts.failureOf(idle.propose(ONE))).hasMessageContaining("SESSION_EXPIRED");
    assertThat(hosts.await(session.propose(ONE)).value()).isEqualTo(2);
  }
}
