// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.model.MembershipChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lease reads through the public API. The lease outlasts an election. */
class LeaseReadsTest {
  private static final LeaseReads SETTINGS = LeaseReads.ofMillis(3_000);

  private final TestCluster cluster =
      new TestCluster(
          5, 2, options -> options.balanceLeaders(false).requestTimeout(Duration.ofSeconds(10)));
  private TestMember leader;

  @BeforeEach
  void turnOn() {
    cluster.all().forEach(member -> member.node().setLeaseReads(SETTINGS));
    leader = cluster.leader();
    cluster.tickUntil(() -> leader.status().membership().leaseReads().isOn());
    cluster.tick(2);
  }

  private CompletableFuture<List<String>> read(TestMember member) {
    var read = member.node().read(() -> List.copyOf(member.machine().commands()));
    cluster.settle();
    return read;
  }

  private CompletableFuture<Integer> write(TestMember member, String command) {
    var write = member.node().propose(Tally.command(command));
    cluster.settle();
    return write;
  }

  private List<Long> leaseAndReadIndexReads() {
    HostMetrics metrics = leader.node().metrics();
    return List.of(metrics.leaseReads.value(), metrics.readIndexReads.value());
  }

  @Test
  void theLeaderNeedsNoPeerAndAFollowerOnlyTheLeader() {
    TestMember follower = cluster.follower();
    assertThat(write(follower, "a")).isCompleted();
    cluster.all().stream()
        .filter(each -> each.id != leader.id && each.id != follower.id)
        .forEach(each -> cluster.cutOff(each.id));
    assertThat(read(follower)).isCompletedWithValue(List.of("a"));

    cluster.cutOff(leader.id);
    assertThat(read(leader)).isCompletedWithValue(List.of("a"));
    assertThat(leaseAndReadIndexReads()).containsExactly(1L, 0L);
    assertThat(leader.nodes.get(2L).status().membership().leaseReads()).isEqualTo(LeaseReads.OFF);
  }

  @Test
  void aPausedLeaderServesNoStaleRead() {
    leader.host.agents().stream()
        .map(Agent::name)
        .filter(name -> !name.equals("apply"))
        .forEach(leader.held::add);
    cluster.tickUntil(() -> cluster.leader().id != leader.id);
    var write = write(cluster.leader(), "a");
    assertThat(read(leader)).isCompletedWithValue(List.of());
    assertThat(write).isNotDone();

    cluster.tickUntilDone(write);
    var read = read(leader);
    assertThat(read).isNotDone();
    leader.held.clear();
    cluster.tickUntilDone(read);
    assertThat(read).isCompletedWithValue(List.of("a"));
  }

  @Test
  void followersRefuseNothingWhileTheNewLeaderWaits() {
    cluster.crash(leader.id);
    long next = cluster.leader().id;
    TestMember follower =
        cluster.all().stream()
            .filter(each -> each.id != leader.id && each.id != next)
            .findFirst()
            .orElseThrow();
    List<CompletableFuture<?>> requests = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      requests.add(read(follower));
      cluster.tick(1);
    }
    requests.add(write(follower, "a"));
    assertThat(requests).noneMatch(CompletableFuture::isDone);

    cluster.tick(10);

    assertThat(requests).allSatisfy(request -> assertThat(request).isCompleted());
  }

  @Test
  void aTransferEndsTheLeaseAndCostsNoWait() {
    TestMember next = cluster.follower();
    var transfer = leader.node().transferLeadership(next.id);
    cluster.settle();
    assertThat(transfer).isCompleted();
    cluster.cutOff(leader.id);

    assertThat(write(next, "a")).isCompleted();
    assertThat(read(leader)).isNotDone();
  }

  @Test
  void aReadWaitsForWhatOthersHaveCommittedBeforeTheLeadersDisk() {
    leader.held.add("log");
    assertThat(write(cluster.follower(), "a")).isCompleted();
    var read = read(leader);
    assertThat(read).isNotDone();

    cluster.cutOff(leader.id);
    leader.held.clear();
    cluster.settle();
    assertThat(read).isCompletedWithValue(List.of("a"));
    assertThat(leaseAndReadIndexReads()).containsExactly(1L, 0L);
  }

  @Test
  void anIdleGroupSleepsAndOneThatIsReadKeepsItsLease() {
    cluster.tickUntil(() -> SleepingCluster.isAllAsleep(cluster));
    cluster.tick(40);
    assertThat(SleepingCluster.isAllAsleep(cluster)).isTrue();

    for (int i = 0; i < 200; i++) {
      assertThat(read(leader)).isCompleted();
      cluster.tick(1);
    }
    assertThat(leaseAndReadIndexReads()).containsExactly(199L, 1L);
  }

  @Test
  void aSleepingGroupCanBeTurnedOff() {
    cluster.tickUntil(() -> SleepingCluster.isAllAsleep(cluster));
    leader.node().setLeaseReads(LeaseReads.OFF);
    cluster.settle();
    assertThat(cluster.all()).noneMatch(member -> member.status().membership().leaseReads().isOn());
    assertThat(read(leader)).isCompleted();
    assertThat(leaseAndReadIndexReads()).containsExactly(0L, 1L);
  }

  @Test
  void settingsSurviveSnapshotsAndRestarts() {
    for (TestMember member : cluster.all()) {
      cluster.tickUntilDone(member.node().takeSnapshot());
      cluster.crash(member.id);
    }
    cluster.all().forEach(member -> cluster.start(member.id));
    var write = write(cluster.leader(), "a");
    cluster.tick(30);
    assertThat(write).isNotDone();
    cluster.tickUntilDone(write);
    assertThat(write).isCompleted();
    assertThat(cluster.leader().status().membership().leaseReads()).isEqualTo(SETTINGS);
  }

  @Test
  void aStoppingGroupServesEarlierReadsAndRefusesLaterOnes() {
    leader.held.add("apply");
    var queued = read(leader);
    var stop = leader.node().stopGroup();
    cluster.tick(12);
    leader.held.clear();
    cluster.tickUntilDone(stop);
    assertThat(queued).isCompletedWithValue(List.of());
    assertThatThrownBy(() -> read(leader).getNow(null)).hasCauseInstanceOf(RefusedException.class);
  }

  @Test
  void aCommandOfTheOldLeaderOutlastsTheSuccessorsWait() {
    leader.node().setLeaseReads(LeaseReads.ofMillis(5_000));
    cluster.settle();
    TestMember follower = cluster.follower();
    var _ =
        SleepingCluster.hold(
            cluster,
            message -> message instanceof AppendEntriesResponse && message.to() == leader.id);
    var write = write(follower, "a");
    cluster.crash(leader.id);
    cluster.tickUntilDone(write);
    assertThat(write).isCompleted();
  }

  @Test
  void aLeaderThatShutsDownCostsNoWait() {
    TestMember follower = cluster.follower();
    leader.node().close();
    cluster.tick(2);
    assertThat(write(follower, "a")).isCompleted();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void removingTheLeaderCostsNoWait(boolean isJoint) {
    MembershipChange change = MembershipChange.none().remove(leader.id);
    var removal =
        leader.node().changeMembership(isJoint ? change.remove(cluster.follower().id) : change);
    cluster.tickUntilDone(removal);
    cluster.tickUntil(() -> cluster.leader().id != leader.id);

    assertThat(write(cluster.leader(), "a")).isCompleted();
  }
}
