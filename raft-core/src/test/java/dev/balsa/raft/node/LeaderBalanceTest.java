// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.balsa.raft.model.MembershipChange;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Leaders spread over hosts. An election timeout, and so a round, is 10 ticks. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
@Tag("slow")
class LeaderBalanceTest {
  /** Five minutes. */
  private static final int PIN_TICKS = 3_000;

  private TestCluster cluster;

  private void start(int hosts, int groups, boolean balance) {
    cluster = new TestCluster(hosts, groups, options -> options.balanceLeaders(balance));
    cluster.tick(30);
  }

  private List<Integer> counts() {
    return cluster.all().stream().map(host -> led(host).size()).toList();
  }

  private static List<RaftNode<Integer>> led(TestMember host) {
    return host.nodes.values().stream()
        .filter(node -> host.host != null && TestMember.leads(node))
        .toList();
  }

  private List<RaftNode<Integer>> leaders() {
    return cluster.all().stream().flatMap(host -> led(host).stream()).toList();
  }

  private long terms() {
    return leaders().stream().mapToLong(node -> node.status().hardState().term()).sum();
  }

  private void moveAllTo(long host) {
    leaders().forEach(node -> node.transferLeadership(host));
    cluster.settle();
  }

  /** Leaves an imbalance that the balancer may correct from the next tick on. */
  private void pileUpOn(long host) {
    moveAllTo(host);
    cluster.tick(PIN_TICKS - 1);
  }

  private void change(LongFunction<MembershipChange> byGroup) {
    leaders().forEach(node -> node.changeMembership(byGroup.apply(node.group())));
    cluster.tick(3);
  }

  private void assertStable() {
    long before = terms();
    cluster.tick(100);
    assertThat(terms()).isEqualTo(before);
  }

  @Test
  void aClosingHostSpreadsItsLeadersEvenWithoutBalancing() {
    start(3, 17, false);
    moveAllTo(1);
    assertStable();
    cluster.member(1).host.shutdown();
    cluster.settle();
    assertThat(counts()).containsExactly(0, 9, 8);
  }

  @Test
  void aClosingHostSkipsAPeerThatHasJustCrashed() {
    start(3, 6, false);
    moveAllTo(1);
    cluster.tick(1);
    cluster.crash(2);
    cluster.tick(2);
    cluster.start(2);
    cluster.tick(2);
    cluster.crash(3);
    cluster.tick(1);
    cluster.member(1).host.shutdown();
    cluster.settle();
    assertThat(counts()).containsExactly(0, 6, 0);
  }

  @Test
  void aClosingHostSkipsAPeerWhoseDiskHasStalled() {
    start(3, 6, false);
    moveAllTo(1);
    cluster.tick(1);
    cluster.member(3).held.add("log");
    leaders().forEach(node -> node.propose(Tally.command("a")));
    cluster.tick(6);
    cluster.member(1).host.shutdown();
    cluster.settle();
    assertThat(counts()).containsExactly(0, 6, 0);
  }

  @ParameterizedTest
  @CsvSource({"15, 1", "15, 3"})
  void balancingEndsAlthoughOneHostHasStoppedSomeGroups(int stopped, int stride) {
    start(3, 60, true);
    for (long i = 1; i <= stopped; i++) {
      cluster.member(3).host.stopGroup(i * stride);
    }
    cluster.tick(700);
    long before = terms();
    // Longer than the longest backoff.
    cluster.tick(700);
    assertThat(terms()).isEqualTo(before);
    assertThat(counts().get(0)).isCloseTo(counts().get(1), within(1));
    assertThat(counts().get(2)).isCloseTo((60 - stopped) / 3, within(2));
  }

  @Test
  void countsEvenOutWithTheFewestMovesAfterACrashAndAReturn() {
    start(3, 60, true);
    assertThat(counts()).containsExactly(20, 20, 20);
    cluster.crash(3);
    cluster.tick(60);
    assertThat(counts()).containsExactly(30, 30, 0);
    long before = terms();
    cluster.start(3);
    cluster.tick(60);
    assertThat(counts()).containsExactly(20, 20, 20);
    assertThat(terms()).isEqualTo(before + 20);
    assertStable();
  }

  @Test
  void movesStartSlowlyAndOneMoreLeaderIsNoImbalance() {
    start(3, 100, true);
    pileUpOn(1);
    cluster.tickUntil(() -> counts().get(0) < 100);
    assertThat(counts()).containsExactly(84, 8, 8);
    cluster.tick(40);
    assertThat(counts()).containsExactly(34, 33, 33);
    assertStable();
  }

  @Test
  void theOthersEvenOutWhileOneHostIsSilent() {
    start(3, 30, true);
    pileUpOn(1);
    cluster.network.dropSilently(3, 1);
    cluster.network.dropSilently(3, 2);
    cluster.tick(200);
    assertThat(counts()).containsExactly(15, 15, 0);
    assertStable();
  }

  @Test
  void aFlappingHostIsGivenLessAndLess() {
    start(3, 30, true);
    int before = cluster.member(3).leaderEvents.size();
    for (int i = 0; i < 15; i++) {
      cluster.cutOff(3);
      cluster.tick(40);
      cluster.network.healAll();
      cluster.tick(40);
    }
    // Without backoff it would get 10 groups in each of the 15 cycles.
    assertThat((cluster.member(3).leaderEvents.size() - before) / 2).isLessThan(90);
  }

  @Test
  void countsStayEvenAsGroupsAreDeletedAndCreated() {
    start(3, 30, true);
    for (RaftNode<Integer> node : led(cluster.member(1))) {
      cluster.all().forEach(host -> host.host.forceDeleteGroup(node.group()));
    }
    cluster.tick(80);
    assertThat(counts()).containsExactlyInAnyOrder(7, 7, 6);
    Members all = Members.of("1=m1", "2=m2", "3=m3");
    for (int i = 0; i < 10; i++) {
      // Ids that are equal modulo 3 all elect the same host first.
      long id = 99 + 3L * i;
      for (TestMember host : cluster.all()) {
        host.host.groupAsync(id, new Tally(), all).thenAccept(node -> host.nodes.put(id, node));
      }
    }
    cluster.tick(80);
    assertThat(counts()).containsExactly(10, 10, 10);
  }

  @Test
  void onlyVotersOfTheHighestPriorityShareTheLeaders() {
    start(3, 20, true);
    change(group -> MembershipChange.none().setPriority(3, -1));
    cluster.tick(100);
    assertThat(counts()).containsExactly(10, 10, 0);
    assertStable();
  }

  @Test
  void groupsWithDifferentMembersConverge() {
    start(4, 48, true);
    change(group -> MembershipChange.none().remove(1 + group % 4));
    cluster.tick(50);
    pileUpOn(1);
    cluster.tick(150);
    assertThat(counts()).containsExactly(12, 12, 12, 12);
    assertStable();
  }

  @Test
  void explicitTransfersAreLeftAloneForFiveMinutes() {
    start(3, 30, true);
    moveAllTo(1);
    long before = terms();
    cluster.tick(PIN_TICKS - 1);
    assertThat(terms()).isEqualTo(before);
    assertThat(counts()).containsExactly(30, 0, 0);
    cluster.tick(60);
    assertThat(counts()).containsExactly(10, 10, 10);
  }

  @ParameterizedTest
  @CsvSource({"30, 1", "31, 1", "31, 2", "31, 3", "32, 1", "32, 2", "32, 3"})
  void aDrainedHostGetsNoOtherGroupsInTheirPlace(int groups, long drained) {
    start(3, groups, true);
    cluster.tick(100);
    List<RaftNode<Integer>> led = led(cluster.member(drained));
    for (int i = 0; i < led.size(); i++) {
      led.get(i).transferLeadership(1 + (drained + i % 2) % 3);
    }
    cluster.tick(200);
    assertThat(led(cluster.member(drained))).isEmpty();
    assertStable();
  }

  @Test
  void aPriorityWaitsForAnExplicitTransferUnlessItIsSetLater() {
    start(3, 1, false);
    change(group -> MembershipChange.none().setPriority(1, 1));
    cluster.tick(50);
    moveAllTo(2);
    cluster.tick(PIN_TICKS - 1);
    assertThat(counts()).containsExactly(0, 1, 0);
    cluster.tick(50);
    assertThat(counts()).containsExactly(1, 0, 0);
    moveAllTo(2);
    cluster.tick(1);
    change(group -> MembershipChange.none().setPriority(3, 2));
    cluster.tick(50);
    assertThat(counts()).containsExactly(0, 0, 1);
  }

  @Test
  void leadersOfAClosingHostAreNotPinned() {
    start(3, 30, true);
    cluster.member(1).host.shutdown();
    cluster.tick(20);
    cluster.crash(1);
    cluster.start(1);
    cluster.tick(80);
    assertThat(counts()).containsExactly(10, 10, 10);
  }

  @Test
  void aChangeThatSetsNoPriorityDoesNotUndoAnExplicitTransfer() {
    start(3, 1, false);
    change(group -> MembershipChange.none().setPriority(1, 1));
    cluster.tick(50);
    moveAllTo(2);
    cluster.tick(1);
    change(group -> MembershipChange.none().updateContext(3, "m3\nnote"));
    cluster.tick(100);
    assertThat(counts()).containsExactly(0, 1, 0);
  }
}
