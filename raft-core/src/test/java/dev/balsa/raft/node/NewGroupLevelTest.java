// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.StartNotice;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A new group starts at the lowest of its founders' highest feature levels in use. */
class NewGroupLevelTest {
  private static final int NEWEST = RaftHost.supportedFeatureLevel();
  private static final int PREVIOUS = NEWEST - 1;
  private static final int LOWEST = 8;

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

  /** Founds a group under the previous release, and upgrades its hosts. */
  private void upgrade(long group, long... ids) {
    for (long id : ids) {
      cluster.member(id).maxFeatureLevel = PREVIOUS;
    }
    restart(ids);
    assertThat(start(group, ids).featureLevel()).isEqualTo(PREVIOUS);
    for (long id : ids) {
      cluster.member(id).maxFeatureLevel = NEWEST;
    }
    restart(ids);
  }

  private void await(CompletableFuture<?> future) {
    cluster.tickUntilDone(future);
    future.join();
  }

  @Test
  void upgradedHostsKeepTheirLevelUntilOneOfTheirGroupsIsRaised() {
    upgrade(1, 1, 2, 3);
    assertThat(start(1, 1, 2, 3).featureLevel()).isEqualTo(PREVIOUS);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(PREVIOUS);
    assertThat(start(3, 1).featureLevel()).isEqualTo(PREVIOUS);

    await(leader(1).raiseFeatureLevel());
    assertThat(start(4, 1, 2, 3).featureLevel()).isEqualTo(NEWEST);
    assertThat(settled(2).featureLevel()).isEqualTo(PREVIOUS);
  }

  @Test
  void storedGroupsCountBeforeTheyAreStarted() {
    upgrade(1, 1, 2, 3);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(PREVIOUS);
  }

  @Test
  void hostWhoseGroupsWereAllDeletedCountsAsNew() {
    upgrade(1, 1, 2);
    start(1, 1, 2);
    await(cluster.member(1).host.forceDeleteGroup(1));
    restart(1);
    assertThat(start(2, 1).featureLevel()).isEqualTo(NEWEST);
  }

  @Test
  void newHostsDoNotLowerTheLevelAndDoNotRaiseIt() {
    upgrade(1, 1, 2);
    assertThat(start(2, 1, 3, 4).featureLevel()).isEqualTo(PREVIOUS);
    assertThat(start(3, 3, 4, 5).featureLevel()).isEqualTo(PREVIOUS);
  }

  @Test
  void founderThatIsDownCountsWithTheLevelOfASharedGroup() {
    upgrade(1, 1, 2, 3);
    cluster.crash(3);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(PREVIOUS);
    cluster.start(3);
    assertThat(start(2, 1, 2, 3).featureLevel()).isEqualTo(PREVIOUS);
  }

  @Test
  void bindingALearnerAfterARestartRaisesNothing() {
    upgrade(1, 1, 2, 3);
    start(1, 1, 2, 3);
    await(leader(1).changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4"))));
    restart(1, 2, 3);
    start(1, 1, 2, 3);
    await(cluster.member(4).host.joinAsync(1, new Tally(), founders(1, 2, 3)));
    Membership bound = settled(1);
    assertThat(bound.isBound()).isTrue();
    assertThat(bound.featureLevel()).isEqualTo(PREVIOUS);
  }

  /** Host 1 has announced its start before it met the others, and can only lose the election. */
  @Test
  void leaderLearnsTheLevelOfAFounderWithWhichItSharesNoGroup() {
    upgrade(1, 1, 2);
    start(1, 1, 2);
    assertThat(start(2, 3, 4).featureLevel()).isEqualTo(NEWEST);
    Set<Long> asked = new HashSet<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (message instanceof RequestVote && message.to() == 1) {
            asked.add(message.from());
          }
          boolean isLost =
              message.from() == 1
                  && (message instanceof RequestVote
                      || (message instanceof StartNotice && !asked.contains(message.to())));
          if (!isLost) {
            delivery.run();
          }
        });
    for (long id : new long[] {1, 3, 4}) {
      var started = cluster.member(id).host.groupAsync(3, new Tally(), founders(1, 3, 4));
      await(started);
      cluster.member(id).nodes.put(3L, started.join());
    }
    assertThat(settled(3).featureLevel()).isEqualTo(PREVIOUS);
  }

  @Test
  void aFounderOfWhichNothingIsKnownMayRunAtTheLowestLevel() {
    cluster.crash(3);
    assertThat(start(1, 1, 2, 3).featureLevel()).isEqualTo(LOWEST);
  }

  @Test
  void theWarningNamesWhatTheLowestLevelLacks() {
    try (CapturedLog log = new CapturedLog()) {
      cluster.crash(3);
      start(1, 1, 2, 3);
      assertThat(log.text())
          .contains("runs at feature level 8, below level 9, and so lacks recorded facts")
          .contains("strict mode for a SQL");
    }
  }

  @Test
  void noRaiseIsAdvisedThatGainsNothing() {
    try (CapturedLog log = new CapturedLog()) {
      upgrade(1, 1, 2, 3);
      start(1, 1, 2, 3);
      assertThat(log.text()).doesNotContain("runs at feature level");
    }
  }
}
