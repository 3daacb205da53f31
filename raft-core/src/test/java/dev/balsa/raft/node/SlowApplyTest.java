// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MembershipChange;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** State machines that replay, are slow or hang. An election timeout is 10 ticks. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
class SlowApplyTest {
  private static final MembershipChange CHANGE = MembershipChange.none();
  private static final byte[] MEBIBYTE = new byte[1 << 20];

  private TestCluster cluster;
  private TestMember leader;
  private TestMember slow;
  private TestMember third;

  private void start(TestCluster started) {
    cluster = started;
    cluster.tick(60);
    leader = cluster.leader();
    slow = cluster.other(leader);
    third = cluster.other(leader, slow);
  }

  private void startWithPreferredMember() {
    start(TestCluster.ofThree());
    cluster.crash(slow.id);
    await(leader.node().changeMembership(CHANGE.setPriority(slow.id, 1)));
    write(leader);
    slow.held.add("apply");
    cluster.start(slow.id);
  }

  private void await(CompletableFuture<?> future) {
    cluster.tickUntilDone(future);
    assertThat(future).isCompleted();
  }

  private void write(TestMember member) {
    await(member.node().propose(Tally.command("a")));
  }

  private static long stalled(TestMember member) {
    return SleepingCluster.gauge(member, "groups_apply_stalled");
  }

  @Test
  void preferredMemberLeadsOnlyAfterItsReplay() {
    startWithPreferredMember();
    long term = leader.node().readyTerm();
    for (int i = 0; i < 100; i++) {
      cluster.tick(1);
      assertThat(leader.node().readyTerm()).isEqualTo(term);
      assertThat(leader.status().transferee()).isZero();
    }
    slow.held.clear();
    cluster.tickUntil(() -> slow.node().readyTerm() > term);
  }

  @Test
  void replayingMemberThatWinsAnElectionPassesLeadershipOn() {
    startWithPreferredMember();
    cluster.tick(8);
    cluster.crash(leader.id);
    assertThat(cluster.leader()).isSameAs(slow);
    cluster.tick(25);
    assertThat(third.node().readyTerm()).isPositive();
    slow.held.clear();
    cluster.tickUntil(() -> slow.node().readyTerm() > 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void transferWithoutATargetSkipsAMemberThatHasJustRestarted(boolean closes) {
    startWithPreferredMember();
    cluster.tick(3);
    if (closes) {
      leader.host.shutdown();
    } else {
      leader.node().transferLeadership(0);
    }
    cluster.tick(1);
    assertThat(third.node().readyTerm()).isPositive();
  }

  @Test
  void balancingSkipsAHostThatReplays() {
    start(new TestCluster(3, 6, options -> options.balanceLeaders(true)));
    cluster.crash(slow.id);
    cluster.tick(60);
    slow.held.add("apply");
    cluster.start(slow.id);
    for (int i = 0; i < 100; i++) {
      cluster.tick(1);
      assertThat(SleepingCluster.gauge(slow, "leaders")).isZero();
    }
    slow.held.clear();
    cluster.tickUntil(() -> SleepingCluster.gauge(slow, "leaders") == 2);
  }

  @Test
  void hungLeaderTransfersToAMemberThatApplies() {
    start(TestCluster.ofThree());
    leader.held.add("apply");
    slow.held.add("apply");
    try (CapturedLog log = new CapturedLog()) {
      write(third);
      cluster.tick(45);
      assertThat(cluster.leader()).isSameAs(leader);
      assertThat(stalled(leader)).isZero();
      cluster.tick(10);
      assertThat(log.text()).contains("the state machine is 5000 ms behind");
    }
    assertThat(third.node().readyTerm()).isPositive();
    assertThat(List.of(stalled(leader), stalled(slow), stalled(third))).containsExactly(1L, 1L, 0L);
    leader.held.clear();
    cluster.tick(1);
    assertThat(stalled(leader)).isZero();
  }

  @Test
  void hungLeaderThatGetsOnlyReadsTransfersToo() {
    start(TestCluster.ofThree());
    leader.held.add("apply");
    leader.node().readIndex();
    cluster.tick(60);
    assertThat(cluster.leader()).isNotSameAs(leader);
  }

  @Test
  void leaderStaysIfAllMembersAreSlow() {
    start(TestCluster.ofThree());
    long term = leader.status().hardState().term();
    cluster.all().forEach(member -> member.held.add("apply"));
    leader.node().propose(Tally.command("long"));
    cluster.tick(200);
    assertThat(leader.status().hardState().term()).isEqualTo(term);
  }

  private void fillBacklog(int groups) {
    start(
        new TestCluster(
            3, groups, options -> options.snapshotEveryBytes(4 << 20).trailingBytes(0)));
    for (TestMember member : cluster.all()) {
      member.machines.values().forEach(machine -> machine.beforeApply = machine.commands()::clear);
    }
    slow.nodes.values().forEach(node -> node.transferLeadership(leader.id));
    cluster.tick(2);
    slow.held.add("apply");
    leader.nodes.values().forEach(node -> node.propose(Tally.command("first")));
    cluster.tick(10);
    for (long i = 0; i < 48; i++) {
      await(leader.nodes.get(1 + i % groups).propose(MEBIBYTE));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void hungFollowerStoresABoundedBacklogAndThenCatchesUp(int groups) {
    fillBacklog(groups);
    long stored =
        slow.nodes.values().stream()
            .map(RaftNode::status)
            .mapToLong(status -> status.last().index() - status.appliedIndex() - 1)
            .sum();
    assertThat(stored).as("MiB").isBetween(16L, 16L + groups);
    assertThat(slow.host.metrics().snapshotFetches.value()).isZero();
    slow.held.clear();
    cluster.tick(30);
    slow.nodes.forEach(
        (id, node) ->
            assertThat(node.status().appliedIndex())
                .isEqualTo(leader.nodes.get(id).status().last().index()));
  }

  @Test
  void followerWithAFullBacklogStillTakesWhatRepairsIt() {
    fillBacklog(1);
    slow.node().restoreFromLeader();
    cluster.tick(30);
    assertThat(slow.status().last()).isEqualTo(leader.status().last());
  }

  @Test
  void quorumThatNeedsAFullBacklogWaitsWithoutAnElection() {
    fillBacklog(1);
    long term = leader.node().readyTerm();
    cluster.crash(third.id);
    CompletableFuture<Integer> result = leader.node().propose(Tally.command("b"));
    cluster.tick(30);
    assertThat(result).isNotDone();
    slow.held.clear();
    await(result);
    assertThat(leader.node().readyTerm()).isEqualTo(term);
  }
}
