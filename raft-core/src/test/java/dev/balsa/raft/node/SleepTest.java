// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.SleepingCluster.hold;
import static dev.balsa.raft.node.SleepingCluster.isAllAsleep;
import static dev.balsa.raft.node.SleepingCluster.leaderOf;
import static dev.balsa.raft.node.SleepingCluster.running;
import static dev.balsa.raft.node.SleepingCluster.sleeping;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.Sleep;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Idle groups stop their heartbeats, and wake for everything that needs them. */
class SleepTest {
  private static final int GROUPS = 6;
  private static final int ELECTION = 10;

  private TestCluster cluster;
  private TestMember leader;
  private TestMember follower;

  private void startAsleep(int hosts, int groups) {
    cluster = new TestCluster(hosts, groups, options -> options.loops(2));
    awaitSleep();
    leader = leaderOf(cluster, 1);
    follower = cluster.other(leader);
  }

  private void awaitSleep() {
    cluster.tickUntil(() -> isAllAsleep(cluster));
    cluster.tick(ELECTION);
    assertThat(isAllAsleep(cluster)).isTrue();
  }

  private long wakeUps() {
    return running(cluster).stream()
        .mapToLong(member -> member.host.metrics().groupWakeUps.value())
        .sum();
  }

  private long groupTurns() {
    return running(cluster).stream()
        .mapToLong(member -> member.host.metrics().groupTurns.value())
        .sum();
  }

  private void assertCommits(TestMember member) {
    CompletableFuture<Integer> result = member.node().propose(Tally.command("x"));
    cluster.settle();
    assertThat(result).isCompleted();
  }

  private void failGroupOne(TestMember member) {
    SleepingCluster.failGroupOne(member);
    cluster.settle();
  }

  private void demoteFollower() {
    CompletableFuture<?> demotion =
        leader.node().changeMembership(MembershipChange.none().demote(follower.id));
    cluster.tickUntilDone(demotion);
    assertThat(demotion).isCompleted();
  }

  @Test
  void sleepingGroupsTakeNoTurnsAndSendNothing() {
    startAsleep(3, GROUPS);
    long turns = groupTurns();
    List<Runnable> others = hold(cluster, message -> !(message instanceof HostHeartbeat));
    cluster.tick(600);
    assertThat(others).isEmpty();
    assertThat(groupTurns()).isEqualTo(turns);
    assertThat(leader.status().progress()).hasSize(2).allMatch(Status.PeerProgress::active);
  }

  @Test
  void followerKeepsWakingItsLeaderAfterMessagesOfAnEarlierTerm() {
    startAsleep(3, GROUPS);
    Route route = Route.of(leader.status(), follower.status().self());
    long earlier = leader.status().hardState().term() - 1;
    List<Runnable> lost =
        hold(
            cluster,
            message -> message.from() == follower.id && !(message instanceof HostHeartbeat));
    for (int i = 0; i < 2; i++) {
      leader.transport.send(1, new Heartbeat(route, earlier, EntryId.ZERO, 0, false));
      leader.transport.flush();
      cluster.tick(3);
    }
    assertThat(lost).isNotEmpty();
    cluster.network.intercept((message, delivery) -> delivery.run());
    for (int i = 0; i < 3 * ELECTION; i++) {
      cluster.tick(1);
      assertThat(follower.status().leader()).isEqualTo(leader.id);
    }
  }

  @Test
  void requestsAreServedWithoutATickAndWakeOnlyTheirGroup() {
    startAsleep(5, GROUPS);
    long term = leader.status().hardState().term();
    for (TestMember member : List.of(leader, follower)) {
      assertCommits(member);
      cluster.tick(2);
      assertThat(cluster.all()).allMatch(each -> sleeping(each) == GROUPS - 1);
      awaitSleep();
      CompletableFuture<Integer> read = member.node().read(() -> 7);
      cluster.settle();
      assertThat(read).isCompletedWithValue(7);
      awaitSleep();
    }
    assertThat(leader.status().hardState().term()).isEqualTo(term);
  }

  @Test
  void probesAtEveryHeartbeatKeepNoGroupAwakeAndReportNoOneWayLink() {
    cluster = new TestCluster(5, GROUPS, options -> options.heartbeatTicks(ELECTION / 2));
    awaitSleep();
    long before = wakeUps();
    cluster.tick(10 * ELECTION);
    assertThat(wakeUps()).isEqualTo(before);
    cluster.all().forEach(this::assertCommits);
  }

  @Test
  void leaderStaysAwakeUntilItsFollowersHaveCaughtUp() {
    startAsleep(3, GROUPS);
    follower.held.add("log");
    assertCommits(leader);
    List<Runnable> offers =
        hold(
            cluster, message -> message instanceof Sleep sleep && sleep.kind() == Sleep.Kind.OFFER);
    cluster.tick(5 * ELECTION);
    assertThat(offers).isEmpty();
    assertThat(sleeping(leader)).isEqualTo(GROUPS - 1);
  }

  @Test
  void transferAndMembershipChangeWakeTheGroup() {
    startAsleep(3, GROUPS);
    cluster.tickUntilDone(leader.node().transferLeadership(follower.id));
    awaitSleep();
    assertThat(leaderOf(cluster, 1)).isSameAs(follower);
    CompletableFuture<?> removal =
        follower.node().changeMembership(MembershipChange.none().remove(leader.id));
    cluster.tickUntil(() -> removal.isDone() && leader.removedFrom.contains(1L));
    assertThat(removal).isCompleted();
    cluster.tickUntil(() -> sleeping(follower) == GROUPS);
  }

  @Test
  void balancingMovesLeadersOfSleepingGroups() {
    cluster = new TestCluster(3, GROUPS, options -> options.balanceLeaders(true));
    awaitSleep();
    cluster.crash(1);
    cluster.tick(10 * ELECTION);
    cluster.start(1);
    // A transfer that fails must time out, although no request has woken the group.
    List<Runnable> lost = hold(cluster, TimeoutNow.class::isInstance);
    cluster.tickUntil(() -> !lost.isEmpty());
    cluster.tickUntil(
        () ->
            cluster.all().stream()
                .flatMap(member -> member.nodes.values().stream())
                .allMatch(node -> node.status().transferee() == 0));
    hold(cluster, message -> false);
    TestMember returned = cluster.member(1);
    cluster.tickUntil(
        () -> returned.nodes.keySet().stream().filter(returned::leads).count() == GROUPS / 3);
    awaitSleep();
  }

  @Test
  void timerFiresOnTimeWhileTheGroupSleeps() {
    startAsleep(3, GROUPS);
    CompletableFuture<Void> timer = leader.node().after(Duration.ofSeconds(40));
    cluster.settle();
    cluster.tick(399);
    assertThat(timer).isNotDone();
    cluster.tick(1);
    assertThat(timer).isCompleted();
  }

  @Test
  void hostHeartbeatsDoNotConfirmReads() {
    startAsleep(3, GROUPS);
    hold(cluster, message -> !(message instanceof HostHeartbeat));
    CompletableFuture<Integer> read = leader.node().read(() -> 7);
    cluster.tickUntilDone(read);
    assertThat(read).isCompletedExceptionally();
  }

  @Test
  void failoverTakesAtMostTwoElectionTimeoutsAndTheOldLeaderStepsDown() {
    startAsleep(3, 60);
    List<Long> led = leader.nodes.keySet().stream().filter(leader::leads).toList();
    hold(cluster, message -> message.from() == leader.id || message.to() == leader.id);
    cluster.tick(2 * ELECTION);
    TestMember third = cluster.other(leader, follower);
    // A split vote takes another round.
    assertThat(led.stream().filter(group -> follower.leads(group) || third.leads(group)))
        .hasSizeGreaterThan(led.size() * 3 / 4);
    cluster.tick(1);
    assertThat(led).noneMatch(leader::leads);
  }

  @Test
  void followersOfAHungLoopElectNewLeaders() {
    startAsleep(3, GROUPS);
    // Odd groups run on the first loop.
    TestMember hung = leaderOf(cluster, 2);
    hung.held.add("loop-2");
    cluster.tick(5 * ELECTION);
    assertThat(cluster.all()).anyMatch(member -> member != hung && member.leads(2));
  }

  @Test
  void groupsTakeNoTurnsWhileTheirPreferredLeaderIsDown() {
    startAsleep(3, GROUPS);
    changeAll(MembershipChange.none().setPriority(3, 1));
    cluster.crash(3);
    cluster.tick(150);
    long turns = groupTurns();
    cluster.tick(50);
    assertThat(groupTurns()).isEqualTo(turns);
    cluster.start(3);
    cluster.tick(100);
    assertThat(cluster.member(3).nodes.values()).allMatch(TestMember::leads);
  }

  @Test
  void groupsTakeNoTurnsWhileALearnerThatIsToBePromotedIsDown() {
    startAsleep(3, GROUPS);
    changeAll(MembershipChange.none().addLearner(Member.of(4, "m4").bound(400).withAutoPromote()));
    cluster.tick(100);
    long turns = groupTurns();
    cluster.tick(50);
    assertThat(groupTurns()).isEqualTo(turns);
    TestMember learner = cluster.join(4);
    cluster.tick(100);
    assertThat(learner.status().membership().isVoter(4)).isTrue();
  }

  private void changeAll(MembershipChange change) {
    for (long group : cluster.member(1).nodes.keySet()) {
      cluster.tickUntilDone(leaderOf(cluster, group).nodes.get(group).changeMembership(change));
    }
  }

  @Test
  void groupsSleepAgainWhileAHostIsDownAndWakeWhenItReturns() {
    startAsleep(3, GROUPS);
    demoteFollower();
    cluster.crash(follower.id);
    assertCommits(leader);
    cluster.tick(3 * ELECTION);
    awaitSleep();
    assertThat(leader.status().progress()).filteredOn(peer -> !peer.active()).hasSize(1);
    // A learner does not campaign, so only its host's heartbeat can wake the leader.
    cluster.start(follower.id);
    cluster.tick(ELECTION);
    assertThat(follower.machine().commands()).containsExactly("x");
    awaitSleep();
  }

  @Test
  void learnerCatchesUpWhenAPartitionHeals() {
    startAsleep(3, GROUPS);
    demoteFollower();
    hold(cluster, message -> message.from() == follower.id || message.to() == follower.id);
    assertCommits(leader);
    cluster.tick(10 * ELECTION);
    assertThat(sleeping(leader)).isEqualTo(GROUPS);
    hold(cluster, message -> false);
    cluster.tick(ELECTION);
    assertThat(follower.machine().commands()).containsExactly("x");
  }

  @Test
  void restartWithinAnElectionTimeoutWakesTheFollowers() {
    startAsleep(3, GROUPS);
    hold(cluster, message -> message.from() == leader.id && !(message instanceof HostHeartbeat));
    cluster.crash(leader.id);
    cluster.start(leader.id);
    cluster.tick(5 * ELECTION);
    assertThat(leaderOf(cluster, 1)).isNotSameAs(leader);
  }

  @Test
  void failedLeaderWakesOnlyItsGroupAlthoughHeartbeatsAreLost() {
    startAsleep(3, GROUPS);
    long before = wakeUps();
    hold(cluster, message -> true);
    failGroupOne(leader);
    cluster.tick(ELECTION / 2);
    hold(cluster, message -> false);
    cluster.tick(2);
    assertThat(wakeUps() - before).isEqualTo(2);
    cluster.tick(4 * ELECTION);
    assertThat(leaderOf(cluster, 1)).isNotSameAs(leader);
    assertCommits(follower);
  }

  @Test
  void deletingASleepingLeaderWakesItsFollowers() {
    startAsleep(3, GROUPS);
    hold(cluster, message -> message.from() == leader.id && !(message instanceof HostHeartbeat));
    cluster.tickUntilDone(leader.host.forceDeleteGroup(1));
    cluster.tick(5 * ELECTION);
    assertThat(leaderOf(cluster, 1)).isNotSameAs(leader);
    assertThat(sleeping(leader)).isEqualTo(GROUPS - 1);
  }

  @Test
  void leaderStepsDownWhenItsFollowersFailOnLiveHosts() {
    startAsleep(3, GROUPS);
    cluster.all().stream().filter(member -> member != leader).forEach(this::failGroupOne);
    cluster.tick(ELECTION + 3);
    assertThat(leader.leads(1)).isFalse();
  }

  @Test
  void delayedOfferDoesNotPutFollowersOfAFailedLeaderToSleep() {
    startAsleep(3, GROUPS);
    assertCommits(leader);
    List<Runnable> offers = new ArrayList<>();
    cluster.network.intercept(
        (message, delivery) -> {
          delivery.run();
          if (message instanceof Sleep sleep && sleep.kind() == Sleep.Kind.OFFER) {
            offers.add(delivery);
          }
        });
    awaitSleep();
    failGroupOne(leader);
    cluster.tick(2);
    assertThat(offers).isNotEmpty().allSatisfy(Runnable::run);
    cluster.tick(4 * ELECTION);
    assertThat(leaderOf(cluster, 1)).isNotSameAs(leader);
  }

  @Test
  void followersThatWakeAloneKeepTheirLeader() {
    startAsleep(3, GROUPS);
    long term = leader.status().hardState().term();
    hold(cluster, message -> !(message instanceof HostHeartbeat));
    for (TestMember member : List.of(follower, cluster.other(leader, follower))) {
      cluster.tickUntilDone(member.node().takeSnapshot());
    }
    cluster.tick(ELECTION / 2);
    hold(cluster, message -> false);
    awaitSleep();
    assertThat(leader.status().hardState().term()).isEqualTo(term);
  }

  @Test
  void followerCutOffFromItsLeaderDoesNotDeposeIt() {
    startAsleep(3, GROUPS);
    long term = leader.status().hardState().term();
    cluster.network.dropSilently(leader.id, follower.id);
    cluster.tick(10 * ELECTION);
    cluster.network.dropSilently(follower.id, leader.id);
    cluster.tick(10 * ELECTION);
    assertThat(leader.status().hardState().term()).isEqualTo(term);
    assertCommits(leader);
  }

  @Test
  void nothingSleepsAloneWithoutTheOptionOrWithoutItsSafeguards() {
    assertNeverSleeps(1, options -> {});
    assertNeverSleeps(2, options -> options.sleepAfterTicks(0));
    assertNeverSleeps(2, options -> options.preVote(false));
    assertNeverSleeps(2, options -> options.checkQuorum(false));
  }

  private void assertNeverSleeps(int groups, Consumer<NodeOptions.Builder> options) {
    cluster = new TestCluster(3, groups, options);
    assertNoSleepMessages();
  }

  private void assertNoSleepMessages() {
    List<Runnable> sent =
        hold(cluster, message -> message instanceof Sleep || message instanceof HostHeartbeat);
    cluster.tick(10 * ELECTION);
    assertThat(sent).isEmpty();
    assertCommits(cluster.leader());
  }

  @Test
  void nothingSleepsOnATransportThatDoesNotOptIn() {
    cluster = new TestCluster(3, 2, options -> {});
    cluster.network.refuseSleepMessages();
    for (TestMember member : cluster.all()) {
      cluster.crash(member.id);
      cluster.start(member.id);
    }
    assertNoSleepMessages();
  }
}
