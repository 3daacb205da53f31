// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.StartNotice;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new group starts at the lowest of its founders' highest feature levels in use. */
class NewGroupLevelTest {
  private static final int NEWEST = RaftHost.supportedFeatureLevel();

  /** Five hosts without groups. */
  private final TestCluster cluster = new TestCluster(5, 0, options -> {});

  private static Members founders(long... ids) {
    Members founders = Members.none();
    for (long id : ids) {
      founders = founders.and(id, "m" + id, "");
    }
    return founders;
  }

  /** Starts the group on those of its founders that are up, and returns its configuration. */
  private Membership start(long group, long... ids) {
    for (long id : ids) {
      TestMember member = cluster.member(id);
      if (member.host != null && !member.nodes.containsKey(group)) {
        MajorityFounding.allow(member.host, group);
        var started = member.host.groupAsync(group, new Tally(), founders(ids));
        cluster.tickUntilDone(started);
        member.nodes.put(group, started.join());
      }
    }
    return settled(group);
  }

  private Membership settled(long group) {
    cluster.tick(80);
    return leader(group).status().membership();
  }

  private RaftNode<Integer> leader(long group) {
    return cluster.all().stream()
        .filter(each -> each.host != null && each.nodes.containsKey(group) && each.leads(group))
        .findFirst()
        .orElseThrow()
        .nodes
        .get(group);
  }

  private void restart(long... ids) {
    for (long id : ids) {
      cluster.crash(id);
      cluster.start(id);
    }
  }

  /** Founds a group under a release with this level, and upgrades its hosts. */
  private void upgradeFrom(int level, long group, long... ids) {
    for (long id : ids) {
      cluster.member(id).transport.reportFeatureLevel(level);
    }
    assertThat(start(group, ids).featureLevel()).isEqualTo(level);
    restart(ids);
  }

  private void await(CompletableFuture<?> future) {
    cluster.tickUntilDone(future);
    future.join();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void upgradedHostsKeepTheirLevelUntilOneOfTheirGroupsIsRaised(int level) {
    upgradeFrom(level, 1, 1, 2, 3);
    assertThat(start(1, 1, 2, 3).featureLevel()).isEqualTo(level);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(level);
    assertThat(start(3, 1).featureLevel()).isEqualTo(level);

    await(leader(1).raiseFeatureLevel());
    assertThat(start(4, 1, 2, 3).featureLevel()).isEqualTo(NEWEST);
    assertThat(settled(2).featureLevel()).isEqualTo(level);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void storedGroupsCountBeforeTheyAreStarted(int level) {
    upgradeFrom(level, 1, 1, 2, 3);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(level);
  }

  @Test
  void hostWhoseGroupsWereAllDeletedCountsAsNew() {
    upgradeFrom(1, 1, 1, 2);
    start(1, 1, 2);
    await(cluster.member(1).host.forceDeleteGroup(1));
    restart(1);
    assertThat(start(2, 1).featureLevel()).isEqualTo(NEWEST);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void leaderLearnsTheLevelOfAFounderWithWhichItSharesNoGroup(int level) {
    upgradeFrom(level, 1, 1, 2);
    start(1, 1, 2);
    assertThat(start(2, 3, 4).featureLevel()).isEqualTo(NEWEST);
    cluster.crash(1);
    assertThat(start(3, 1, 3, 4).isLevelPending()).isTrue();

    // Only the notice for this group's leader arrives.
    SleepingCluster.hold(cluster, message -> message instanceof StartNotice);
    cluster.start(1);
    start(1, 1, 2);
    cluster.network.intercept((message, delivery) -> delivery.run());
    Membership complete = start(3, 1, 3, 4);
    assertThat(complete.featureLevel()).isEqualTo(level);
    assertThat(complete.isLevelPending()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void newHostsDoNotLowerTheLevelAndDoNotRaiseIt(int level) {
    upgradeFrom(level, 1, 1, 2);
    assertThat(start(2, 1, 3, 4).featureLevel()).isEqualTo(level);
    assertThat(start(3, 3, 4, 5).featureLevel()).isEqualTo(level);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void founderThatIsDownCountsWithTheLevelOfASharedGroup(int level) {
    upgradeFrom(level, 1, 1, 2, 3);
    cluster.crash(3);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(level);
    cluster.start(3);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(level);
  }

  @Test
  void newClusterReachesTheNewestLevelIfItsFoundersWereNeverUpTogether() {
    cluster.crash(3);
    start(1, 1, 2, 3);
    cluster.crash(2);
    restart(1);
    cluster.start(3);
    Membership bound = start(1, 1, 2, 3);
    assertThat(bound.isBound()).isTrue();
    assertThat(bound.featureLevel()).isZero();

    restart(1, 3);
    cluster.start(2);
    assertThat(start(1, 1, 2, 3).featureLevel()).isEqualTo(NEWEST);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(NEWEST);
  }

  @Test
  void changeBeforeTheFirstBindingLeavesTheLevelOpen() {
    cluster.crash(3);
    for (long id = 1; id <= 2; id++) {
      MajorityFounding.allow(cluster.member(id).host, 1);
      var started = cluster.member(id).host.groupAsync(1, new Tally(), founders(1, 2, 3));
      await(started);
      cluster.member(id).nodes.put(1L, started.join());
    }
    cluster.tickUntil(() -> cluster.member(1).status().hardState().commit() > 0);
    assertThat(leader(1).status().membership().members())
        .allMatch(member -> member.memberId().incarnation() == 0);
    Member stated = Member.of(4, "m4").bound(400);
    await(leader(1).forceMembershipChange(MembershipChange.none().addLearner(stated)));
    await(cluster.member(4).host.joinAsync(1, new Tally(), founders(1, 2, 3)));
    settled(1);
    cluster.start(3);
    assertThat(start(1, 1, 2, 3).featureLevel()).isEqualTo(NEWEST);
  }

  @Test
  void newClusterReachesTheNewestLevelWhenItsMissingFounderIsRemoved() {
    cluster.crash(3);
    assertThat(start(1, 1, 2, 3).featureLevel()).isZero();
    await(leader(1).changeMembership(MembershipChange.none().remove(3)));
    assertThat(settled(1).featureLevel()).isEqualTo(NEWEST);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void lateFounderOnAnOlderReleaseDecidesTheLevelForGood(int level) {
    cluster.crash(3);
    start(1, 1, 2, 3);
    cluster.start(3);
    cluster.member(3).transport.reportFeatureLevel(level);
    assertThat(start(1, 1, 2, 3).featureLevel()).isEqualTo(level);
    restart(1, 2, 3);
    assertThat(start(1, 1, 2, 3).featureLevel()).isEqualTo(level);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void bindingALearnerAfterARestartRaisesNothing(int level) {
    upgradeFrom(level, 1, 1, 2, 3);
    start(1, 1, 2, 3);
    await(leader(1).changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4"))));
    restart(1, 2, 3);
    start(1, 1, 2, 3);
    await(cluster.member(4).host.joinAsync(1, new Tally(), founders(1, 2, 3)));
    Membership bound = settled(1);
    assertThat(bound.isBound()).isTrue();
    assertThat(bound.featureLevel()).isEqualTo(level);
  }

  @Test
  void warningNamesOnlyWhatTheLevelLacks() {
    try (CapturedLog log = new CapturedLog()) {
      upgradeFrom(1, 1, 1, 2, 3);
      assertThat(log.text())
          .contains("runs at feature level 1, below level 9, and so lacks exact expiry")
          .contains("lease reads, recorded group settings")
          .doesNotContain("group deletion");
    }
  }

  @Test
  void warningAtLevelTwoNamesWhatLevelThreeAdds() {
    try (CapturedLog log = new CapturedLog()) {
      upgradeFrom(2, 1, 1, 2, 3);
      assertThat(log.text())
          .contains(
              "level 2, below level 9, and so lacks recorded group settings",
              "skipping an entry, migrations");
    }
  }

  @Test
  void founderThatCrashesAfterItsHandshakeKeepsItsRollback() {
    upgradeFrom(1, 1, 1, 2);
    restart(3, 4);
    SleepingCluster.hold(cluster, message -> message.from() == 1 || message.to() == 1);
    for (long id : new long[] {3, 4, 1}) {
      MajorityFounding.allow(cluster.member(id).host, 2);
      var started = cluster.member(id).host.groupAsync(2, new Tally(), founders(1, 3, 4));
      await(started);
      cluster.member(id).nodes.put(2L, started.join());
    }
    cluster.member(1).transport.connectTo(3);
    cluster.member(1).transport.connectTo(4);
    cluster.tick(1);
    cluster.crash(1);
    assertThat(settled(2).isLevelPending()).isTrue();

    cluster.network.intercept((message, delivery) -> delivery.run());
    cluster.start(1);
    assertThat(start(2, 1, 3, 4).featureLevel()).isEqualTo(1);
  }

  @Test
  void aFounderThatStillAnswersCanBeRemovedWhileTheLevelIsPending() {
    cluster.crash(5);
    assertThat(start(1, 1, 2, 3, 4, 5).isLevelPending()).isTrue();
    long answering = leader(1).self().id() == 1 ? 2 : 1;
    RaftNode<Integer> leader = leader(1);
    await(leader.changeMembership(MembershipChange.none().remove(answering).remove(5)));
    assertThat(settled(1).featureLevel()).isEqualTo(NEWEST);
    assertThat(leader.state()).isEqualTo(NodeState.RUNNING);
  }
}
