// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.spi.LogIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members with empty directories found a group again. */
class SecondFoundingTest {
  private OperatedCluster hosts = new OperatedCluster(1, true);
  private TestCluster cluster = hosts.cluster;

  private long conflicts(long id) {
    return SleepingCluster.gauge(hosts.member(id), "founding_conflicts");
  }

  @Test
  void realVolumesThatReturnOneByOneKeepTheirLogsAndServeAgain() throws IOException {
    Founding real = hosts.foundingOf(1);
    Map<Long, MemoryLogEngine> volumes = new TreeMap<>();
    for (long id = 1; id <= 3; id++) {
      volumes.put(id, hosts.stop(id));
    }
    for (long id = 1; id <= 3; id++) {
      hosts.start(id, hosts.emptyDisk(id));
    }
    for (int term = 1; term <= 3; term++) {
      hosts.write("accident");
      hosts.restart(cluster.leader().id);
    }
    cluster.tick(40);
    assertThat(hosts.foundingOf(1)).isNotEqualTo(real);

    try (CapturedLog log = new CapturedLog()) {
      hosts.start(1, volumes.get(1L));
      cluster.tick(60);
      assertThat(log.text()).contains("ERROR", "the group was founded twice");
    }
    assertThat(hosts.member(1).status().foundingConflict())
        .contains(real.toString(), hosts.foundingOf(2).toString(), "wal compare");
    assertThat(List.of(conflicts(1), conflicts(cluster.leader().id))).containsOnly(1L);
    assertThat(hosts.member(1).status().leader()).isZero();

    for (long id = 2; id <= 3; id++) {
      hosts.start(id, volumes.get(id));
      cluster.tick(60);
    }
    hosts.write("b");
    for (TestMember member : cluster.all()) {
      assertThat(member.fatal).isNull();
      assertThat(member.disk.directoryState().refusal()).isNull();
      assertThat(member.machine().commands()).containsExactly("a", "b");
    }
    cluster.tick(100);
    assertThat(hosts.member(1).status().foundingConflict()).isEmpty();
    assertThat(conflicts(1)).isZero();
  }

  private void emptyTwoBehindAPartition() {
    hosts.stop(1);
    hosts.stop(2);
    cluster.cutOff(3);
    cluster.network.heal(1, 2);
    hosts.start(1, hosts.emptyDisk(1));
    hosts.start(2, hosts.emptyDisk(2));
    cluster.tick(60);
  }

  @ParameterizedTest
  @CsvSource({"true,both", "false,both", "true,toReal", "false,toReal"})
  void anAccidentalFoundingStopsForGoodOnceItMeetsTheRealOne(boolean repair, String healed) {
    hosts = new OperatedCluster(1, repair);
    cluster = hosts.cluster;
    hosts.member(1).foundsByMajority = true;
    hosts.member(2).foundsByMajority = true;
    emptyTwoBehindAPartition();
    hosts.write("accident");
    if (healed.equals("both")) {
      cluster.network.healAll();
    } else {
      // Only the refused handshakes reveal it.
      cluster.network.heal(1, 3);
      cluster.network.heal(2, 3);
    }
    cluster.tick(60);
    cluster.cutOff(3);
    for (long id = 1; id <= 2; id++) {
      TestMember accident = hosts.member(id);
      assertThat(accident.node().state()).isEqualTo(NodeState.FAILED);
      assertThat(accident.status().foundingConflict())
          .contains("another founding", "keeps its files");
      assertThat(conflicts(id)).isEqualTo(1);
      assertThatThrownBy(() -> hosts.restart(accident.id))
          .isInstanceOf(PeerRefusalException.class)
          .hasMessageContaining("founded twice");
    }
    assertThat(hosts.member(3).node().state()).isEqualTo(NodeState.RUNNING);
    assertThat(hosts.member(3).machine().commands()).containsExactly("a");
  }

  @Test
  void groupOfTheEmptiedMembersAloneDoesNotLetThemFoundTheOthersAgain() {
    emptyTwoBehindAPartition();
    for (long id = 1; id <= 2; id++) {
      RaftHost host = hosts.member(id).host;
      var own = host.groupAsync(2, new Tally(), Members.of("1=m1", "2=m2"));
      cluster.tickUntilDone(own);
      hosts.member(id).nodes.put(2L, own.join());
    }
    cluster.tick(100);

    assertThat(hosts.member(1).nodes.get(2L).status().membership().isBound()).isTrue();
    assertThat(hosts.member(1).status().last().index()).isZero();
    assertThat(hosts.member(2).status().last().index()).isZero();
  }

  @Test
  void emptiedMembersWaitAndARunningGroupNeedsOnlyAMajority() {
    emptyTwoBehindAPartition();
    assertThat(hosts.member(1).status().last().index()).isZero();
    assertThat(hosts.member(2).status().last().index()).isZero();

    cluster.network.healAll();
    hosts.stopAll();
    cluster.all().forEach(member -> hosts.start(member.id, hosts.emptyDisk(member.id)));
    hosts.write("new");
    hosts.stop(cluster.leader().id);
    hosts.write("without one");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFounderThatAnotherClusterRefusedFoundsOnlyWithAllOthers(boolean isOtherRefusedToo) {
    hosts.stopAll();
    hosts.start(3, new MemoryLogEngine(new LogIdentity(78, new MemberId(3, 33), 1)));
    cluster.network.cut(3, 1);
    cluster.network.cut(3, 2);
    hosts.start(1, hosts.emptyDisk(1));
    cluster.tickUntil(() -> hosts.member(1).fatal != null);
    hosts.stop(1);
    hosts.start(2, hosts.emptyDisk(2));
    if (isOtherRefusedToo) {
      cluster.tickUntil(() -> hosts.member(2).fatal != null);
    }

    hosts.stop(3);
    hosts.restart(1);
    hosts.restart(2);

    cluster.tick(100);
    assertThat(hosts.member(1).status().last().index()).isZero();
    assertThat(hosts.member(2).status().last().index()).isZero();

    // It had only been given a wrong token.
    cluster.network.healAll();
    hosts.start(3, hosts.emptyDisk(3));
    hosts.write("new");
  }

  @Test
  void aShardThatIsFoundedTwiceOnTheSameHostsNeverMixes() throws IOException {
    TestMember one = hosts.member(1);
    TestMember two = hosts.member(2);
    Tally atOne = new Tally();
    Tally atTwo = new Tally();
    var first = one.host.groupAsync(7, atOne, Members.of("1=m1"));
    var second = two.host.groupAsync(7, atTwo, Members.of("2=m2"));
    cluster.tick(30);
    cluster.tickUntilDone(first.join().propose(Tally.command("x")));
    cluster.tickUntilDone(second.join().propose(Tally.command("y")));
    cluster.tick(2);
    assertThat(first.join().status().last()).isEqualTo(second.join().status().last());

    cluster.tickUntilDone(
        first.join().changeMembership(MembershipChange.none().addLearner(Member.of(2, "m2"))));
    cluster.tickUntilDone(first.join().propose(Tally.command("z")));
    cluster.tick(30);
    assertThat(atOne.commands()).containsExactly("x", "z");
    assertThat(atTwo.commands()).containsExactly("y");
    assertThat(first.join().status().foundingConflict()).contains("founded twice", "join(...)");
    assertThat(second.join().status().foundingConflict()).contains("founded twice", "join(...)");
    assertThat(one.status().foundingConflict()).as("the other group").isEmpty();
  }

  @Test
  void aLaggingPeersRefusalDoesNotStopAShardThatHasNotBoundItYet() {
    cluster = new TestCluster(5, 1, options -> options.repair(true));
    cluster.tick(40);
    TestMember leader = cluster.leader();
    TestMember lagging = cluster.other(leader);
    TestMember readded = cluster.other(leader, lagging);
    cluster.crash(lagging.id);
    cluster.tick(30);
    await(leader.node().changeMembership(MembershipChange.none().remove(readded.id)));
    cluster.tick(30);
    cluster.crash(readded.id);
    readded.contacts = Members.of(leader.id + "=m" + leader.id);
    readded.disk = TestCluster.disk(readded.id, 9_999);
    cluster.start(readded.id);
    await(
        leader
            .node()
            .changeMembership(
                MembershipChange.none()
                    .addVoter(Member.of(readded.id, "m" + readded.id).bound(9_999))));
    Members founders =
        readded
            .contacts
            .and(readded.id, "m" + readded.id, "")
            .and(lagging.id, "m" + lagging.id, "");
    RaftNode<Integer> other = await(leader.host.groupAsync(7, new Tally(), founders));
    RaftNode<Integer> shard = await(readded.host.groupAsync(7, new Tally(), founders));
    cluster.tick(80);
    if (!TestMember.leads(shard)) {
      await(other.transferLeadership(readded.id));
    }

    cluster.network.cut(leader.id, lagging.id);
    cluster.start(lagging.id);
    cluster.tick(3);
    cluster.network.healAll();
    cluster.tick(100);
    assertThat(await(shard.propose(Tally.command("x")))).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSoleFounderOfAGrownClusterStopsOnANewDiskAndCanJoin(boolean repair) {
    cluster = new TestCluster(1, 1, options -> options.repair(repair));
    TestMember founder = cluster.leader();
    for (long id = 2; id <= 3; id++) {
      cluster.join(id);
      cluster.tick(30);
      await(
          founder
              .node()
              .changeMembership(MembershipChange.none().addVoter(Member.of(id, "m" + id))));
    }
    await(founder.node().propose(Tally.command("a")));
    cluster.tick(30);
    cluster.crash(1);
    cluster.cutOff(1);
    founder.disk = TestCluster.disk(1, 9_001);
    cluster.start(1);
    cluster.tick(40);
    cluster.crash(1);
    cluster.start(1);
    cluster.tick(5);

    cluster.network.healAll();
    cluster.tick(5);
    assertThat(founder.node().state()).isEqualTo(NodeState.FAILED);
    assertThat(founder.status().foundingConflict())
        .contains("founded twice", "join(...)", "wal export")
        .doesNotContain("reinstate");
    cluster.crash(1);
    assertThatThrownBy(() -> cluster.start(1))
        .hasMessageContainingAll("founded twice", "balsa.join")
        .hasMessageNotContaining("reinstate");
    if (repair) {
      founder.transport.close();
      founder.disk = TestCluster.disk(1, 9_002);
      founder.contacts = Members.of("2=m2");
      cluster.start(1);
      cluster.tickUntil(() -> founder.machine().commands().equals(List.of("a")));
    }
  }

  private <T> T await(CompletableFuture<T> future) {
    cluster.tickUntilDone(future);
    return future.join();
  }
}
