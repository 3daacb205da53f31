// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.Transport.Handshake;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The feature level of new, mixed and upgraded clusters. */
class FeatureLevelRaiseTest {
  private static final int NEWEST = RaftHost.supportedFeatureLevel();

  private final TestCluster cluster = TestCluster.ofThree();

  private int level() {
    cluster.leader();
    cluster.tick(30);
    return cluster.leader().status().membership().featureLevel();
  }

  private void restart(long id, int supportedLevel) {
    cluster.crash(id);
    cluster.start(id);
    cluster.member(id).transport.reportFeatureLevel(supportedLevel);
  }

  private CompletableFuture<Membership> raise() {
    CompletableFuture<Membership> raised = cluster.leader().node().raiseFeatureLevel();
    cluster.tickUntilDone(raised);
    return raised;
  }

  /** Founds the cluster at level 0. */
  private void foundWithOldRelease() {
    cluster.all().forEach(member -> member.transport.reportFeatureLevel(0));
    assertThat(level()).isZero();
  }

  private void upgradeAll() {
    for (TestMember member : cluster.all()) {
      restart(member.id, NEWEST);
      assertThat(level()).isZero();
    }
  }

  @Test
  void aNewClusterStartsAtTheNewestLevel() {
    assertThat(level()).isEqualTo(NEWEST);
    long last = cluster.leader().status().last().index();
    assertThat(raise().join().featureLevel()).isEqualTo(NEWEST);
    assertThat(cluster.leader().status().last().index()).isEqualTo(last);
  }

  @Test
  void aNewClusterWaitsForItsLastFounder() {
    cluster.foundByMajority();
    cluster.crash(3);
    assertThat(level()).isZero();
    cluster.start(3);
    assertThat(level()).isEqualTo(NEWEST);
  }

  @Test
  void anUpgradedClusterKeepsItsLevelUntilItIsRaised() {
    foundWithOldRelease();
    upgradeAll();
    assertThat(raise().join().featureLevel()).isEqualTo(NEWEST);
    cluster.all().forEach(member -> restart(member.id, NEWEST));
    assertThat(level()).isEqualTo(NEWEST);
  }

  @Test
  void aRaiseToANamedLevelNeedsOnlyThatLevelAndNeverLowersIt() {
    foundWithOldRelease();
    upgradeAll();
    restart(cluster.follower().id, 2);
    assertThat(level()).isZero();
    RaftNode<?> leader = cluster.leader().node();
    for (int wanted : new int[] {2, 2, 1}) {
      CompletableFuture<Membership> raised = leader.raiseFeatureLevelTo(wanted);
      cluster.tickUntilDone(raised);
      assertThat(raised.join().featureLevel()).isEqualTo(2);
    }
    for (int invalid : new int[] {0, NEWEST + 1}) {
      assertThatThrownBy(() -> leader.raiseFeatureLevelTo(invalid))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContainingAll("1 to " + NEWEST, "is " + invalid);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aClusterAcceptsThePreviousReleaseUntilItIsRaised(int old) {
    cluster.all().forEach(member -> member.transport.reportFeatureLevel(old));
    assertThat(level()).isEqualTo(old);
    cluster.all().forEach(member -> restart(member.id, NEWEST));
    assertThat(level()).isEqualTo(old);
    assertThat(SleepingCluster.gauge(cluster.follower(), "groups_below_feature_level"))
        .isEqualTo(1);

    long id = cluster.follower().id;
    restart(id, old);
    assertThat(OutcomeTest.failure(raise())).hasMessageContaining(id + " supports level " + old);
    restart(id, NEWEST);
    assertThat(raise().join().featureLevel()).isEqualTo(NEWEST);

    restart(id, old);
    cluster.tick(30);
    assertThat(cluster.leader().status().progress())
        .anyMatch(peer -> peer.id() == id && !peer.active());
  }

  @Test
  void anUpgradedClusterKeepsItsLevelWhenAFounderArrivesLate() {
    cluster.beginWithoutFoundingId();
    cluster.crash(3);
    foundWithOldRelease();
    restart(1, NEWEST);
    restart(2, NEWEST);
    assertThat(level()).isZero();
    cluster.start(3);
    assertThat(level()).isZero();
    assertThat(cluster.leader().status().membership().isBound()).isTrue();
  }

  @Test
  void aNewClusterReachesTheNewestLevelWhateverRestartsBeforeItsLastFounderArrives() {
    cluster.foundByMajority();
    cluster.crash(3);
    assertThat(level()).isZero();
    restart(1, NEWEST);
    restart(2, NEWEST);
    assertThat(level()).isZero();
    cluster.start(3);
    assertThat(level()).isEqualTo(NEWEST);
  }

  @Test
  void anUpgradedClusterSaysWhatItLacksAndGetsItsFoundingIdWithTheNextLevel() {
    try (CapturedLog log = new CapturedLog()) {
      cluster.beginWithoutFoundingId();
      assertThat(level()).isZero();
      assertThat(log.text())
          .contains(
              "runs at feature level 0",
              "automatic replacement of lost state",
              "raiseFeatureLevel()");
    }
    assertThat(SleepingCluster.gauge(cluster.follower(), "groups_below_feature_level"))
        .isEqualTo(1);
    assertThat(cluster.leader().status().membership().founding().isNone()).isTrue();

    raise().join();
    cluster.tick(3);
    var founding = cluster.leader().status().membership().founding();
    assertThat(founding.index()).isEqualTo(cluster.leader().status().hardState().commit());
    assertThat(cluster.follower().status().membership().founding()).isEqualTo(founding);
    assertThat(SleepingCluster.gauge(cluster.follower(), "groups_below_feature_level")).isZero();
  }

  @Test
  void everyMemberMustBeReachableAndSupportTheLevel() {
    foundWithOldRelease();
    upgradeAll();
    long id = cluster.follower().id;
    cluster.crash(id);
    assertThat(OutcomeTest.failure(raise())).hasMessageContaining(id + " is not reachable");
    restart(id, 0);
    assertThat(OutcomeTest.failure(raise())).hasMessageContaining(id + " supports level 0");
    restart(id, Handshake.UNKNOWN_FEATURE_LEVEL);
    assertThat(OutcomeTest.failure(raise())).hasMessageContaining("reports no level");
    assertThat(level()).isZero();
    CompletableFuture<Membership> onFollower = cluster.follower().node().raiseFeatureLevel();
    cluster.settle();
    assertThat(OutcomeTest.refusal(onFollower)).isEqualTo(Reason.NOT_LEADER);
  }

  @Test
  void anOlderReleaseIsRefusedAfterTheRaiseAndAnUnknownOneIsNot() {
    assertThat(level()).isEqualTo(NEWEST);
    long id = cluster.follower().id;
    for (int reported : List.of(0, Handshake.UNKNOWN_FEATURE_LEVEL)) {
      restart(id, reported);
      cluster.tick(30);
      assertThat(cluster.leader().status().progress())
          .anyMatch(peer -> peer.id() == id && peer.active() == (reported != 0));
    }
  }

  @Test
  void anOlderReleaseThatHasConnectedIsNotAdded() {
    assertThat(level()).isEqualTo(NEWEST);
    TestMember leader = cluster.leader();
    TestMember joiner = cluster.join(4);
    joiner.turn();
    joiner.transport.reportFeatureLevel(0);
    joiner.transport.connectTo(leader.id);
    CompletableFuture<Membership> added =
        leader.node().changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4")));
    cluster.settle();
    assertThat(OutcomeTest.failure(added)).hasMessageContaining("4 supports feature level 0");
  }

  @Test
  void aLogOfANewerLevelIsNotOpened() throws Exception {
    TestMember member = new TestMember(9, TestCluster.disk(9, 9));
    Members alone = Members.of("9=m9");
    member.disk.bootstrap(
        1, SnapshotMetadata.bootstrap(alone.membership().withFeatureLevel(NEWEST + 1)));
    member.disk = member.disk.reopen();
    assertThatThrownBy(
            () ->
                member.start(
                    () -> 0, cluster.network.transport("m9"), NodeOptions.DEFAULTS, alone, 1))
        .hasMessageContaining("is at feature level " + (NEWEST + 1));
  }
}
