// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.shard.ShardException.Reason;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls that would trade a healthy replica for an unhealthy one, or name a wrong address. */
@Tag("slow")
class OperatorSlipsTest {
  private final Hosts hosts = new Hosts().begin();

  private void halt(long host, long writer) {
    hosts.await(hosts.on(host).replica(SHARD)).machine().isBroken = true;
    var _ = hosts.on(writer).client(SHARD).propose(new Leases.Add(1));
    hosts.run(3_000);
  }

  @Test
  void noHealthyReplicaLeavesWhileAHaltedOneWouldRemain() {
    halt(1, 2);
    String detail = "host 1: it is halted";
    hosts.assertRefused(hosts.on(2).resize(SHARD, Set.of(1L)), Reason.NO_QUORUM, detail);
    hosts.assertRefused(hosts.on(2).resize(SHARD, Set.of(1L, 2L)), Reason.NO_QUORUM, detail);
    hosts.assertRefused(hosts.on(2).move(SHARD, 3, 4), Reason.NO_QUORUM, detail);
    hosts.await(hosts.on(2).move(SHARD, 1, 4));
    hosts.assertPlaced(1, List.of(2L, 3L, 4L));
  }

  /** Holds a write back on a host that leads no group, and returns the two other hosts. */
  private List<Long> delayOneReplica(long millis) {
    List<Long> leaders = List.of(hosts.leader(), hosts.on(4).catalog().status().leader());
    hosts.heldApplies =
        LongStream.rangeClosed(1, 3).filter(id -> !leaders.contains(id)).findFirst().orElseThrow();
    hosts.propose(leaders.get(0), new Leases.Add(1));
    hosts.run(millis);
    return LongStream.rangeClosed(1, 3).filter(id -> id != hosts.heldApplies).boxed().toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaThatIsMerelyBehindBlocksNoMoveOrResize(boolean isMove) {
    List<Long> others = delayOneReplica(1_500);
    long busy = hosts.heldApplies;
    var change =
        isMove
            ? hosts.on(4).move(SHARD, others.get(0), 4)
            : hosts.on(4).resize(SHARD, Set.of(busy, others.get(1)));
    hosts.run(2_500);
    assertThat(hosts.node(others.get(1)).status().membership().isVoter(others.get(0)))
        .as("still a voter, while the other replica is behind")
        .isFalse();
    hosts.heldApplies = 0;
    hosts.await(change);
    hosts.assertPlaced(
        1,
        LongStream.rangeClosed(1, isMove ? 4 : 3)
            .filter(id -> id != others.get(0))
            .boxed()
            .toList());
  }

  @Test
  void aStalledReplicaBlocksMovesAndResizes() {
    List<Long> others = delayOneReplica(6_000);
    long stalled = hosts.heldApplies;
    String detail = "host " + stalled + ": its disk is full or stalled, or its state machine";
    hosts.assertRefused(hosts.on(4).move(SHARD, others.get(0), 4), Reason.NO_QUORUM, detail);
    hosts.assertRefused(
        hosts.on(4).resize(SHARD, Set.of(stalled, others.get(1))), Reason.NO_QUORUM, detail);
  }

  @Test
  void aFullDiskKeepsTheOtherReplicasAndCatalogVoters() {
    hosts.disks.get(3L).fillUp();
    hosts.await(hosts.on(2).create(8, Set.of(4L)));
    hosts.propose(2, new Leases.Add(1));
    hosts.run(3_000);
    String detail = "host 3: its disk is full";
    hosts.assertRefused(hosts.on(2).resize(SHARD, Set.of(2L, 3L)), Reason.NO_QUORUM, detail);
    hosts.assertRefused(hosts.on(2).setCatalogVoters(Set.of(2L, 3L)), Reason.NO_QUORUM, detail);
    hosts.await(hosts.on(2).setCatalogVoters(Set.of(1L, 2L, 4L)));
  }

  @Test
  void aResizeTakesTheHaltedReplicaOutFirst() {
    halt(3, 2);
    hosts.await(hosts.on(2).resize(SHARD, Set.of(2L)));
    hosts.assertPlaced(1, List.of(2L));
  }

  @Test
  void aDrainWaitsForAHaltedReplicaWhileItsSourceServes() {
    halt(1, 2);
    var drain = hosts.on(2).drain(3);
    hosts.run(15_000);
    assertThat(drain).isNotDone();
    assertThat(hosts.node(3).status().membership().isVoter(3)).isTrue();
    assertThat(hosts.propose(3, new Leases.Add(1))).isEqualTo(2);
    hosts.await(hosts.on(1).restartReplica(SHARD));
    hosts.await(drain);
    hosts.assertPlaced(2, List.of(1L, 2L, 4L));
  }

  @Test
  void aCancellationKeepsATargetThatIsTheOnlyHealthyReplica() {
    halt(1, 2);
    var _ = hosts.on(2).drain(3);
    hosts.run(15_000);
    var second = hosts.await(hosts.on(2).replica(SHARD)).machine();
    second.isBroken = true;
    halt(3, 4);
    hosts.await(hosts.on(4).cancelDrain(3));
    var cancel = hosts.on(4).cancelMove(SHARD);
    hosts.run(15_000);
    assertThat(cancel).isDone();
    assertThat(hosts.await(hosts.on(4).<Long>read(SHARD, leases -> leases.total))).isEqualTo(2);
  }

  @Test
  void anAddressIsCorrectedOnlyUntilItsHostHasAnswered() {
    hosts.await(hosts.on(1).addHost(5, "typo"));
    hosts.admit(5);
    hosts.await(hosts.on(5).create(8, Set.of(5L)));
    hosts.assertRefused(hosts.on(1).addHost(5, "other"), Reason.INVALID, "exists at m5");

    hosts.await(hosts.on(1).addHost(6, "typo"));
    hosts.await(hosts.on(1).removeHost(6));
    assertThat(hosts.await(hosts.on(1).hosts())).hasSize(5);
  }
}
