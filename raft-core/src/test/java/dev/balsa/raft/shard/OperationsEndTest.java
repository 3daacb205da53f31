// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls that meet a dead host, a lease or a cancellation end soon, and report what they did. */
@Tag("slow")
class OperationsEndTest {
  private final Hosts hosts = new Hosts();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMajorityCreatesAShardDespiteAllFoundersOrARepair(boolean isRepaired) {
    hosts.requiresAllFounders = !isRepaired;
    hosts.begin();
    if (isRepaired) {
      hosts.replaceDisk(2);
    }
    hosts.crash(4);
    hosts.await(hosts.on(1).create(8, Set.of(1L, 2L, 4L)));
    hosts.await(hosts.on(2).client(8).propose(new Leases.Add(3)));
    hosts.startAll();
    assertThat(hosts.await(hosts.on(4).<Long>read(8, leases -> leases.total))).isEqualTo(3);
  }

  @Test
  void aBlockedCreationEndsAndContinues() {
    hosts.begin().beforeStart =
        id -> {
          throw new IllegalStateException("no volume");
        };
    assertThat(hosts.failureOf(hosts.on(1).create(8, FIRST)))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("no volume");
    hosts.beforeStart = id -> {};
    assertThat(hosts.await(hosts.on(1).create(8, FIRST)).phase()).isEqualTo(Phase.READY);
  }

  @Test
  void aCancelWithoutAQuorumEndsAndIsFinishedLater() {
    hosts.begin().await(hosts.on(1).resize(SHARD, Set.of(1L)));
    RaftNode<?> source = hosts.node(1);
    var _ = hosts.on(1).move(SHARD, 1, 4);
    hosts.runUntil(() -> source.status().membership().isVoter(4));
    hosts.crash(4);
    assertThat(hosts.failureOf(hosts.on(1).cancelMove(SHARD)))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("recover it");
    hosts.startAll();
    hosts.assertPlaced(0, List.of(1L));
  }

  @Test
  void aHostThatMissesTheEndOfItsOwnRemovalEndsTheCall() {
    hosts.begin();
    RaftNode<?> leader = hosts.on(hosts.on(1).catalog().status().leader()).catalog();
    hosts.network.intercept(
        (message, deliver) -> {
          if (message.to() != 4 || leader.status().membership().contains(4)) {
            deliver.run();
          }
        });
    assertThat(hosts.failureOf(hosts.on(4).removeHost(4)))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContainingAll("host 4 is being removed", "on another host");
    hosts.await(hosts.on(1).removeHost(4));
    assertThat(leader.status().membership().contains(4)).isFalse();
  }

  @Test
  void aCancelledDrainNamesWhatItHasMoved() {
    hosts.begin().await(hosts.on(1).create(8, Set.of(1L)));
    hosts.crash(4);
    hosts.run(5_000);
    CompletableFuture<?> drain = hosts.on(1).drain(1);
    hosts.runUntil(() -> hosts.running.get(1L).isDeleted(8));
    hosts.await(hosts.on(1).cancelDrain(1));
    assertThat(hosts.failureOf(drain))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("shards [8] have left host 1");

    CompletableFuture<?> idle = hosts.on(1).drain(1);
    hosts.run(1_000);
    hosts.await(hosts.on(1).cancelDrain(1));
    hosts.assertRefused(idle, Reason.CANCELLED, "has 1 replicas");
  }

  @Test
  void movingTheLeadersReplicaDoesNotWaitForItsLease() {
    hosts.begin();
    FIRST.forEach(id -> hosts.node(id).setLeaseReads(LeaseReads.ofMillis(3_000)));
    hosts.run(5_000);
    long leader = hosts.leader();
    long begun = hosts.trueTime();
    hosts.await(hosts.on(4).move(SHARD, leader, 4));
    hosts.propose(4, new Leases.Add(1));
    assertThat(hosts.trueTime() - begun).as("simulated ms").isLessThan(3_000);
  }
}
