// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.HOST_UNREACHABLE;
import static dev.balsa.raft.diagnosis.status.ProblemKind.NOT_REPLICATING;
import static dev.balsa.raft.diagnosis.status.ProblemKind.NO_QUORUM;
import static dev.balsa.raft.node.SleepingCluster.gauge;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestMember;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A voter counts only on its leader's evidence, and one that is merely slow still counts. */
@Tag("slow")
class FollowerEvidenceTest {
  private static final int TIMEOUT = 10;
  private static final String LARGE = "x".repeat(5000);

  private TestCluster cluster;
  private TestMember leader;
  private TestMember sick;

  private void start(int size) {
    start(size, 1, options -> {});
  }

  private void start(int size, int groups, Consumer<NodeOptions.Builder> changes) {
    cluster = new TestCluster(size, groups, changes);
    cluster.leader();
    cluster.tick(10 * TIMEOUT);
    leader = cluster.leader();
    sick = size == 1 ? null : cluster.follower();
    write("first");
  }

  private void write(String command) {
    var _ = leader.node().propose(Tally.command(command));
    cluster.tick(1);
  }

  private List<HostReport> reports() {
    return cluster.all().stream()
        .filter(member -> member.host != null)
        .map(member -> HostReport.of(member.host))
        .toList();
  }

  private List<Problem> problems() {
    return Diagnosis.of(reports(), List.of()).problems();
  }

  private void assertHealthy(int tolerated) {
    assertThat(problems()).isEmpty();
    assertThat(Diagnosis.toleratedFailures(reports())).isEqualTo(tolerated);
  }

  private Problem assertReported(ProblemKind kind, Action next, int tolerated) {
    assertThat(problems()).map(Problem::kind).as("%s", problems()).containsExactly(kind);
    Problem problem = problems().get(0);
    assertThat(problem.hosts()).containsExactly(sick.id);
    assertThat(problem.next().action()).isEqualTo(next);
    assertThat(Diagnosis.of(reports(), List.of()).isHealthy()).isFalse();
    assertThat(Diagnosis.toleratedFailures(reports())).isEqualTo(tolerated);
    return problem;
  }

  private void drop(Predicate<Message> isLost) {
    cluster.network.intercept(
        (message, delivery) -> {
          if (!isLost.test(message)) {
            delivery.run();
          }
        });
  }

  private static boolean isLarge(Message message) {
    return message instanceof AppendEntries append
        && append.entries().stream().anyMatch(entry -> entry.bytes() > 1400);
  }

  private long total(String name) {
    return cluster.all().stream().mapToLong(member -> gauge(member.host, name)).sum();
  }

  @Test
  void blockedLoopIsNamedAfterSeveralTimeouts() {
    start(3);
    sick.held.add("loop");
    cluster.tick(4 * TIMEOUT);
    assertHealthy(1);
    try (CapturedLog log = new CapturedLog()) {
      cluster.tick(26 * TIMEOUT);
      assertThat(log.text()).containsOnlyOnce("member " + sick.id + " is not replicating");
    }
    assertThat(assertReported(NOT_REPLICATING, Action.UNBLOCK_LOOP, 0).detail())
        .isEqualTo("the event loop of host " + sick.id + " is blocked");
    assertThat(gauge(leader.host, "groups_missing_members")).isOne();
    sick.held.clear();
    cluster.tick(3);
    assertHealthy(1);
  }

  @Test
  void blockedLeaderIsNamedByItsSuccessor() {
    start(3);
    sick = leader;
    sick.held.add("loop");
    cluster.tick(12 * TIMEOUT);
    assertReported(NOT_REPLICATING, Action.UNBLOCK_LOOP, 0);
  }

  @Test
  void reportOfABlockedLeaderIsNoEvidence() {
    start(3);
    cluster.all().forEach(member -> member.held.add("loop"));
    cluster.tick(12 * TIMEOUT);
    assertThat(problems()).map(Problem::kind).containsExactly(NO_QUORUM, NOT_REPLICATING);
    assertThat(problems().get(1).hosts()).hasSize(3);
    assertThat(Diagnosis.toleratedFailures(reports())).isZero();
  }

  @Test
  void voterThatCannotDialOutDoesNotCount() {
    start(5);
    drop(message -> message.from() == sick.id);
    cluster.tick(4 * TIMEOUT);
    assertHealthy(2);
    cluster.tick(4 * TIMEOUT);
    assertReported(HOST_UNREACHABLE, Action.CONNECT_HOSTS, 1);
    drop(message -> false);
    cluster.tick(3);
    assertHealthy(2);
  }

  @Test
  void spareThatCannotDialOutIsReportedAndNotOffered() {
    start(3);
    TestMember voter = sick;
    sick = cluster.join(4);
    cluster.tickUntilDone(
        leader.node().changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4"))));
    cluster.tick(5 * TIMEOUT);
    assertHealthy(1);
    drop(message -> message.from() == sick.id);
    cluster.tick(8 * TIMEOUT);
    assertReported(HOST_UNREACHABLE, Action.CONNECT_HOSTS, 1);
    cluster.crash(voter.id);
    cluster.tick(8 * TIMEOUT);
    ServiceRules service = new ServiceRules(reports());
    assertThat(new SpareRules(service, service.views()).stepsToReplace(Set.of(voter.id)))
        .map(Step::action)
        .contains(Action.ADD_NEW_HOSTS)
        .doesNotContain(Action.PROMOTE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void voterThatGetsNoLargeFramesDoesNotCount(boolean isBusy) {
    start(3);
    drop(message -> message.to() == sick.id && isLarge(message));
    write(LARGE);
    try (CapturedLog log = new CapturedLog()) {
      for (int i = 0; i < 60; i++) {
        if (isBusy) {
          write("small");
        }
        cluster.tick(TIMEOUT);
        if (i >= 22) {
          assertReported(NOT_REPLICATING, Action.CHECK_PATH, 0);
          assertThat(gauge(leader.host, "groups_lagging_members")).isOne();
        }
      }
      assertThat(log.text()).containsOnlyOnce("it answers, but acknowledges no entries");
    }
    drop(message -> false);
    cluster.tick(TIMEOUT);
    assertHealthy(1);
    assertThat(gauge(leader.host, "groups_lagging_members")).isZero();
  }

  /** With TCP, a lost packet blocks its connection until the idle timeout replaces it. */
  @ParameterizedTest
  @ValueSource(ints = {7, 40})
  void voterThatAnswersOnlyOnEachNewConnectionNeverCountsAgain(int silentTimeouts) {
    start(3);
    drop(message -> message.to() == sick.id && isLarge(message));
    write(LARGE);
    for (int round = 0; round < 6; round++) {
      drop(message -> message.to() == sick.id);
      cluster.tick(silentTimeouts * TIMEOUT);
      drop(message -> message.to() == sick.id && isLarge(message));
      cluster.tick(TIMEOUT);
      assertThat(Diagnosis.of(reports(), List.of()).isHealthy()).isFalse();
      assertThat(Diagnosis.toleratedFailures(reports())).isZero();
    }
  }

  @Test
  void leaderWhoseLargeFramesReachNoVoterHasNoQuorum() {
    start(3);
    drop(FollowerEvidenceTest::isLarge);
    write(LARGE);
    cluster.tick(30 * TIMEOUT);
    assertThat(problems()).map(Problem::kind).containsExactly(NO_QUORUM, NOT_REPLICATING);
    assertThat(problems().get(0).next().action()).isEqualTo(Action.CHECK_PATH);
    assertThat(Diagnosis.toleratedFailures(reports())).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sleepingGroupsReportASilentVoterAndAreNotWoken(boolean isBlocked) {
    start(3, 4, options -> {});
    cluster.tick(10 * TIMEOUT);
    assertThat(total("groups_sleeping")).isEqualTo(12);
    assertHealthy(1);
    sick.held.addAll(isBlocked ? List.of("loop") : List.of());
    drop(message -> message.from() == sick.id);
    try (CapturedLog log = new CapturedLog()) {
      cluster.tick(15 * TIMEOUT);
      assertThat(log.lines("member " + sick.id + " is not replicating")).hasSize(4);
    }
    long wakeUps = leader.host.metrics().groupWakeUps.value();
    assertThat(gauge(leader.host, "groups_sleeping")).isEqualTo(4);
    if (isBlocked) {
      assertThat(assertReported(NOT_REPLICATING, Action.UNBLOCK_LOOP, 0).groups()).hasSize(4);
    } else {
      assertReported(HOST_UNREACHABLE, Action.CONNECT_HOSTS, 0);
    }
    cluster.tick(5 * TIMEOUT);
    assertThat(leader.host.metrics().groupWakeUps.value()).isEqualTo(wakeUps);
    sick.held.clear();
    drop(message -> false);
    cluster.tick(15 * TIMEOUT);
    assertHealthy(1);
  }

  @Test
  void longSleepIsNoSilence() {
    start(3, 4, options -> {});
    cluster.tick(100 * TIMEOUT);
    assertHealthy(1);
    write("after the sleep");
    for (int i = 0; i < 3 * TIMEOUT; i++) {
      assertHealthy(1);
      cluster.tick(1);
    }
  }

  private record Delayed(int dueTick, Runnable delivery) {}

  private int now;

  /** Writes at every tick, while appends take so long to reach one follower. */
  @ParameterizedTest
  @ValueSource(ints = {3, 15})
  void steadyLagOnASlowLinkCounts(int delayTimeouts) {
    start(3);
    Queue<Delayed> link = new ArrayDeque<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (message.to() == sick.id && message instanceof AppendEntries) {
            link.add(new Delayed(now + delayTimeouts * TIMEOUT, delivery));
          } else {
            delivery.run();
          }
        });
    for (; now < 60 * TIMEOUT; now++) {
      while (!link.isEmpty() && link.peek().dueTick() <= now) {
        link.remove().delivery().run();
      }
      write("load");
      if (now % TIMEOUT == 0) {
        assertHealthy(1);
      }
    }
    assertThat(sick.status().last().index()).isLessThan(leader.status().last().index() - 20);
  }

  private void startWithShortLog() {
    start(
        3,
        1,
        options ->
            options
                .snapshotEvery(4)
                .trailingEntries(0)
                .snapshotEveryBytes(20_000)
                .trailingBytes(5_000));
  }

  private void returnBehindTheLog() {
    startWithShortLog();
    cluster.crash(sick.id);
    cluster.tick(10 * TIMEOUT);
    for (int i = 0; i < 20; i++) {
      write(LARGE);
    }
    cluster.start(sick.id);
  }

  @Test
  void longSnapshotTransferCountsWhileBytesArrive() throws IOException {
    returnBehindTheLog();
    leader.transport.stallFetches();
    cluster.tick(2 * TIMEOUT);
    try (var sink = sick.transport.stalledFetch(1).begin(1 << 20, 1)) {
      for (int i = 0; i < 20; i++) {
        sink.write(new byte[4096]);
        cluster.tick(5 * TIMEOUT);
        assertHealthy(1);
      }
      assertThat(leader.status().progress()).anyMatch(peer -> peer.pendingSnapshot() > 0);
      cluster.tick(16 * TIMEOUT);
      assertReported(NOT_REPLICATING, Action.CHECK_PATH, 0);
    }
  }

  @Test
  void blockedFollowersAreNamedAlthoughTheLeaderHasSteppedDown() {
    start(3);
    cluster.all().stream().filter(each -> each != leader).forEach(each -> each.held.add("loop"));
    cluster.tick(12 * TIMEOUT);
    assertThat(problems()).map(Problem::kind).containsExactly(NO_QUORUM, NOT_REPLICATING);
    assertThat(problems().get(0).next().action()).isEqualTo(Action.UNBLOCK_LOOP);
    assertThat(problems().get(1).hosts()).hasSize(2).doesNotContain(leader.id);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void spareThatHasNeverReplicatedIsReported(boolean isMute) {
    start(3);
    write(LARGE);
    drop(message -> isMute ? message.from() == 4 : message.to() == 4 && isLarge(message));
    sick = cluster.join(4);
    cluster.tickUntilDone(
        leader.node().changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4"))));
    cluster.tick(30 * TIMEOUT);
    assertReported(
        isMute ? HOST_UNREACHABLE : NOT_REPLICATING,
        isMute ? Action.CONNECT_HOSTS : Action.CHECK_PATH,
        1);
  }

  @Test
  void returningVoterDoesNotCountBeforeItsFirstAppend() {
    start(3);
    cluster.crash(sick.id);
    write(LARGE);
    cluster.tick(30 * TIMEOUT);
    drop(message -> message.to() == sick.id && isLarge(message));
    cluster.start(sick.id);
    cluster.tick(2 * TIMEOUT);
    assertReported(NOT_REPLICATING, Action.WAIT, 0);
  }

  @Test
  void transferWithoutProgressDoesNotCount() {
    returnBehindTheLog();
    leader.transport.stallFetches();
    cluster.tick(15 * TIMEOUT);
    assertHealthy(1);
    cluster.tick(10 * TIMEOUT);
    assertThat(assertReported(NOT_REPLICATING, Action.CHECK_PATH, 0).detail())
        .endsWith("its snapshot does not arrive");
  }

  @Test
  void offerOfASnapshotDoesNotMakeAStuckVoterCount() {
    startWithShortLog();
    drop(message -> message.to() == sick.id && isLarge(message));
    leader.transport.stallFetches();
    write(LARGE);
    cluster.tick(22 * TIMEOUT);
    for (int i = 0; i < 20 * TIMEOUT; i++) {
      leader.machine().commands().clear(); // A small state lets the leader compact sooner.
      write(LARGE);
      assertReported(NOT_REPLICATING, Action.CHECK_PATH, 0);
    }
    assertThat(sick.host.metrics().snapshotFetches.value()).isPositive();
  }

  @Test
  void electionRaisesNoAlarm() {
    start(3);
    cluster.tick(30 * TIMEOUT);
    var transfer = leader.node().transferLeadership(sick.id);
    for (int i = 0; i < 30 * TIMEOUT; i++) {
      cluster.tick(1);
      assertThat(Diagnosis.of(reports(), List.of()).isHealthy()).isTrue();
      assertThat(Diagnosis.toleratedFailures(reports())).isOne();
    }
    assertThat(transfer).isCompleted();
  }

  @Test
  void returningVoterCountsAgainAndIsNotLoggedAsStuck() {
    start(3);
    cluster.crash(sick.id);
    for (int i = 0; i < 40; i++) {
      write("missed");
      cluster.tick(TIMEOUT);
    }
    try (CapturedLog log = new CapturedLog()) {
      cluster.start(sick.id);
      cluster.tick(TIMEOUT);
      assertThat(log.text()).doesNotContain("is not replicating");
    }
    assertHealthy(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void smallGroupStaysHealthy(int size) {
    start(size);
    cluster.tick(40 * TIMEOUT);
    assertHealthy(0);
  }
}
