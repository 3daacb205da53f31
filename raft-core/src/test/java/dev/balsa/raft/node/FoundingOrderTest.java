// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Founders on empty directories elect a leader only during an operator's order. */
class FoundingOrderTest {
  private static final Duration ORDER_TIME = Duration.ofSeconds(10);

  private TestCluster cluster;

  private void start(int size, int groups) {
    cluster = new TestCluster(size, groups, options -> {});
    cluster.requireOrder();
  }

  private <T> T await(CompletableFuture<T> future) {
    cluster.tickUntilDone(future);
    return future.join();
  }

  private boolean order(long id) {
    return await(cluster.member(id).node().found(ORDER_TIME));
  }

  private void assertWaits(long id) {
    cluster.tick(100);
    assertThat(cluster.member(id).status().last().index()).isZero();
    assertThat(cluster.member(id).node().condition().has(Limit.NOT_FOUNDED)).isTrue();
  }

  private void empty(long id) {
    cluster.crash(id);
    cluster.member(id).disk = TestCluster.disk(id, 9_000 + id);
  }

  private void foundAloneAndGrow() {
    start(1, 1);
    assertThat(order(1)).isTrue();
    RaftNode<Integer> founder = cluster.member(1).node();
    for (long id = 2; id <= 3; id++) {
      cluster.join(id);
      cluster.tick(30);
      await(founder.changeMembership(MembershipChange.none().addVoter(Member.of(id, "m" + id))));
    }
    await(founder.propose(Tally.command("a")));
    cluster.tick(30);
  }

  @Test
  void aWaitingFounderAnswersNoLocalReadAndAsksAboutItsVolumeFirst() {
    start(3, 1);
    assertWaits(1);
    assertThatThrownBy(() -> await(cluster.member(1).node().readLocally(() -> 0)))
        .hasCauseInstanceOf(RefusedException.class)
        .hasMessageFindingMatch("volume is mounted.*balsa-admin init");
  }

  @Test
  void oneOrderFoundsAllGroupsAndASecondHasNoEffect() {
    start(3, 2);
    assertThat(order(2)).isTrue();
    await(cluster.member(3).nodes.get(2L).propose(Tally.command("a")));
    assertThat(await(cluster.member(1).node().readLocally(() -> 7))).isEqualTo(7);
    assertThat(List.of(order(1), order(2))).containsOnly(false);
  }

  @Test
  void ofTwoOrdersAtOnceOneFounds() {
    start(3, 1);
    var one = cluster.member(1).node().found(ORDER_TIME);
    assertThat(List.of(order(2), await(one))).containsExactlyInAnyOrder(true, false);
  }

  @Test
  void aFailedOrderNamesTheAbsentFounderAndFoundsNothingLater() {
    start(3, 1);
    cluster.crash(3);
    assertThatThrownBy(() -> order(1))
        .hasCauseInstanceOf(RefusedException.class)
        .hasMessageContainingAll("nothing was founded", "unreachable: [3]");
    cluster.start(3);
    assertWaits(1);
    assertThat(order(3)).isTrue();
  }

  @Test
  void aCancelledOrderFoundsNothing() {
    start(1, 1);
    var order = cluster.member(1).node().found(ORDER_TIME);
    cluster.tick(1);
    order.cancel(false);
    assertWaits(1);
  }

  @Test
  void anOrderEndsWithItsNodeAndIsNotStored() {
    start(1, 1);
    var order = cluster.member(1).node().found(ORDER_TIME);
    cluster.tick(1);
    cluster.member(1).host.shutdown();
    assertThatThrownBy(() -> await(order)).hasCauseInstanceOf(OutcomeUnknownException.class);
    cluster.crash(1);
    cluster.start(1);
    assertWaits(1);
  }

  @Test
  void anOrderThatCannotWorkSaysWhy() {
    start(1, 1);
    RaftNode<Integer> founder = cluster.member(1).node();
    assertThatThrownBy(() -> founder.found(Duration.ZERO)).hasMessageContaining("PT0S");
    assertThatThrownBy(() -> await(founder.found(Duration.ofSeconds(1))))
        .hasMessageContainingAll("waits 4000 ms after the start", "longer timeout");
    cluster.join(2);
    assertThatThrownBy(() -> order(2)).hasMessageContaining("give the order to a founder");
  }

  @Test
  void foundersThatHaveAllLostTheirVolumesWait() {
    start(3, 1);
    order(1);
    await(cluster.leader().node().propose(Tally.command("a")));
    cluster.all().forEach(member -> empty(member.id));
    cluster.all().forEach(member -> cluster.start(member.id));
    cluster.all().forEach(member -> assertWaits(member.id));
  }

  @Test
  void anEmptiedSoleFounderWaitsUntilItsPeersRepairIt() {
    foundAloneAndGrow();
    empty(1);
    cluster.cutOff(1);
    cluster.start(1);
    assertWaits(1);

    cluster.network.healAll();
    cluster.tickUntil(() -> cluster.member(1).machine().commands().equals(List.of("a")));
    assertThat(cluster.member(1).node().condition().has(Limit.NOT_FOUNDED)).isFalse();
  }

  @Test
  void anOrderRightAfterTheStartLetsThePeersObjectFirst() {
    foundAloneAndGrow();
    empty(1);
    cluster.cutOff(1);
    cluster.start(1);
    var order = cluster.member(1).node().found(ORDER_TIME);
    cluster.tick(20);

    cluster.network.healAll();
    assertThat(await(order)).isFalse();
    cluster.tickUntil(() -> cluster.member(1).machine().commands().equals(List.of("a")));
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:7, false",
    "127.8.0.2:7, false",
    "LocalHost:7, false",
    "[::1]:7, false",
    "127.0.0.1.example.com:7, true",
    "10.0.0.1:7, true"
  })
  void onlyALiteralLoopbackAddressOrdersItself(String address, boolean waits) {
    start(1, 1);
    empty(1);
    cluster.start(1, Members.of("1=" + address));
    cluster.tick(100);
    assertThat(cluster.member(1).status().leader() == 0).isEqualTo(waits);
  }
}
