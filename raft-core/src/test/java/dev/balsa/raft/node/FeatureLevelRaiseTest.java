// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.LogEngine;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The feature level of new, mixed and upgraded clusters. */
class FeatureLevelRaiseTest {
  private static final int NEWEST = RaftHost.supportedFeatureLevel();
  private static final int PREVIOUS = NEWEST - 1;
  private static final int LOWEST = 8;

  private final TestCluster cluster = TestCluster.ofThree();

  private int level() {
    cluster.leader();
    cluster.tick(30);
    return cluster.leader().status().membership().featureLevel();
  }

  private void restart(long id, int supportedLevel) {
    cluster.crash(id);
    cluster.member(id).maxFeatureLevel = NEWEST;
    cluster.start(id);
    cluster.member(id).transport.reportFeatureLevel(supportedLevel);
  }

  private CompletableFuture<Membership> raise() {
    CompletableFuture<Membership> raised = cluster.leader().node().raiseFeatureLevel();
    cluster.tickUntilDone(raised);
    return raised;
  }

  /** Founds the cluster at the previous level. */
  private void foundWithOldRelease() {
    cluster.restartAllWith(PREVIOUS);
    assertThat(level()).isEqualTo(PREVIOUS);
  }

  private void upgradeAll() {
    for (TestMember member : cluster.all()) {
      restart(member.id, NEWEST);
      assertThat(level()).isEqualTo(PREVIOUS);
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
  void anUpgradedClusterKeepsItsLevelUntilItIsRaised() {
    foundWithOldRelease();
    upgradeAll();
    assertThat(raise().join().featureLevel()).isEqualTo(NEWEST);
    cluster.all().forEach(member -> restart(member.id, NEWEST));
    assertThat(level()).isEqualTo(NEWEST);
  }

  @Test
  void aClusterAcceptsThePreviousReleaseUntilItIsRaised() {
    cluster.restartAllWith(PREVIOUS);
    assertThat(level()).isEqualTo(PREVIOUS);
    cluster.all().forEach(member -> restart(member.id, NEWEST));
    assertThat(level()).isEqualTo(PREVIOUS);
    assertThat(SleepingCluster.gauge(cluster.follower(), "groups_below_feature_level")).isZero();

    long id = cluster.follower().id;
    restart(id, PREVIOUS);
    assertThat(OutcomeTest.failure(raise()))
        .hasMessageContaining(id + " supports level " + PREVIOUS);
    restart(id, NEWEST);
    assertThat(raise().join().featureLevel()).isEqualTo(NEWEST);

    restart(id, PREVIOUS);
    cluster.tick(30);
    assertThat(cluster.leader().status().progress())
        .anyMatch(peer -> peer.id() == id && !peer.active());
  }

  @Test
  void everyMemberMustBeReachableAndSupportTheLevel() {
    foundWithOldRelease();
    upgradeAll();
    long id = cluster.follower().id;
    cluster.crash(id);
    assertThat(OutcomeTest.failure(raise())).hasMessageContaining(id + " is not reachable");
    restart(id, PREVIOUS);
    assertThat(OutcomeTest.failure(raise())).hasMessageContaining(id + " supports level 9");
    assertThat(level()).isEqualTo(PREVIOUS);
    CompletableFuture<Membership> onFollower = cluster.follower().node().raiseFeatureLevel();
    cluster.settle();
    assertThat(OutcomeTest.refusal(onFollower)).isEqualTo(Reason.NOT_LEADER);
  }

  @Test
  void anOlderReleaseThatHasConnectedIsNotAdded() {
    assertThat(level()).isEqualTo(NEWEST);
    TestMember leader = cluster.leader();
    TestMember joiner = cluster.join(4);
    joiner.turn();
    joiner.transport.reportFeatureLevel(PREVIOUS);
    joiner.transport.connectTo(leader.id);
    CompletableFuture<Membership> added =
        leader.node().changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4")));
    cluster.settle();
    assertThat(OutcomeTest.failure(added)).hasMessageContaining("4 supports feature level 9");
  }

  @Test
  void aRaiseToANamedLevelNeverLowersIt() {
    foundWithOldRelease();
    upgradeAll();
    RaftNode<?> leader = cluster.leader().node();
    for (int wanted : new int[] {PREVIOUS, 1}) {
      CompletableFuture<Membership> raised = leader.raiseFeatureLevelTo(wanted);
      cluster.tickUntilDone(raised);
      assertThat(raised.join().featureLevel()).isEqualTo(PREVIOUS);
    }
    for (int invalid : new int[] {0, NEWEST + 1}) {
      assertThatThrownBy(() -> leader.raiseFeatureLevelTo(invalid))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContainingAll("1 to " + NEWEST, "is " + invalid);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 7})
  void aMajorityLiftsAnOldGroupToTheLowestLevelAndNoFurther(int old) {
    cluster.restartAllWith(old);
    assertThat(level()).isEqualTo(old);
    cluster.restartAllWith(NEWEST);
    cluster.crash(3);
    assertThat(level()).isEqualTo(LOWEST);
    assertThat(SleepingCluster.gauge(cluster.leader(), "groups_below_feature_level")).isEqualTo(1);
  }

  @Test
  void anOldGroupGetsItsFoundingIdAfterTheLift() {
    cluster.beginWithoutFoundingId();
    assertThat(level()).isEqualTo(LOWEST);
    var founding = cluster.leader().status().membership().founding();
    assertThat(founding.isNone()).isFalse();
    assertThat(cluster.follower().status().membership().founding()).isEqualTo(founding);
  }

  @ParameterizedTest
  @CsvSource({
    "7, 'it supports feature level 7, and this release needs 8. Stop all members, and start them'",
    "-1, make the transport carry Handshake.featureLevel"
  })
  void aPeerBelowTheLowestLevelIsRefusedWithTheRemedy(int reported, String message) {
    foundWithOldRelease();
    upgradeAll();
    long id = cluster.follower().id;
    try (CapturedLog log = new CapturedLog()) {
      restart(id, reported);
      cluster.tick(30);
      assertThat(log.text()).contains(message);
    }
    assertThat(cluster.leader().status().progress())
        .anyMatch(peer -> peer.id() == id && !peer.active());
  }

  @Test
  void aTransportOrLogThatLacksWhatTheLowestLevelNeedsIsRefusedByName() {
    MemoryTransport withoutQueries = cluster.network.transport("m9");
    withoutQueries.carriesQueries = false;
    RaftHost.Builder builder = RaftHost.manualBuilder(() -> 0).storage(TestCluster.disk(9, 9));
    assertThatThrownBy(() -> builder.transport(withoutQueries).build())
        .hasMessageContainingAll("MemoryTransport", "MemberQuery", "carriesMemberQueries()");

    LogEngine withoutState =
        (LogEngine)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LogEngine.class},
                (proxy, method, arguments) ->
                    method.isDefault()
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : method.invoke(TestCluster.disk(9, 9), arguments));
    builder.transport(cluster.network.transport("m9")).storage(withoutState);
    assertThatThrownBy(builder::build).hasMessageContaining("implement directoryState()");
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
