// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.Tally.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A replica that has discarded its last write needs the log of a voter that it does not know. */
class WithdrawnReplicaTest {
  private static final MembershipChange ADD_FOURTH =
      MembershipChange.none().addVoter(Member.of(4, "m4"));

  private final TestCluster cluster = new TestCluster(3, 1, options -> options.repair(true));
  private TestMember leader;

  @BeforeEach
  void write() {
    leader = cluster.leader();
    cluster.tickUntilDone(leader.node().raiseFeatureLevel());
    cluster.tickUntilDone(leader.node().propose(command("answered")));
    cluster.tick(50);
  }

  private void startWithdrawn(TestMember member) throws IOException {
    member.disk.store(member.disk.directoryState().withdrawing(Set.of(1L), "a discarded write"));
    cluster.start(member.id);
  }

  private void assertAllServe() {
    for (int i = 0; i < 30 && !cluster.all().stream().allMatch(this::isFollowing); i++) {
      cluster.tick(10);
    }
    CompletableFuture<?> write = cluster.leader().node().propose(command("later"));
    cluster.tickUntilDone(write);
    cluster.tick(10);
    for (TestMember member : cluster.all()) {
      assertThat(member.machine().commands()).containsExactly("answered", "later");
    }
  }

  private boolean isFollowing(TestMember member) {
    return member.status().leader() != 0 && member.node().repairs().isEmpty();
  }

  @Test
  void itResumesAfterAVoterWasAddedInItsAbsence() throws IOException {
    TestMember away = cluster.follower();
    cluster.crash(away.id);
    cluster.join(4);
    cluster.tickUntilDone(leader.node().forceMembershipChange(ADD_FOURTH));

    startWithdrawn(away);

    assertAllServe();
  }

  @Test
  void aQuorumResumesIfOnlyTheLeaderStoredTheAdditionOfAVoter() throws IOException {
    List<TestMember> followers = cluster.all().stream().filter(each -> each != leader).toList();
    followers.forEach(each -> cluster.crash(each.id));
    var _ = leader.node().forceMembershipChange(ADD_FOURTH);
    cluster.settle();
    assertThat(leader.status().membership().isVoter(4)).isTrue();
    cluster.crash(leader.id);

    // The new voter knows only the former leader.
    TestMember added = cluster.join(4);
    cluster.crash(4);
    added.contacts = Members.none().and(leader.id, "m" + leader.id, "");
    cluster.start(4);
    cluster.start(leader.id);
    for (TestMember follower : followers) {
      startWithdrawn(follower);
    }

    assertAllServe();
  }

  /** Stops all members after 4 and 5 have replaced all voters but this one, which was down. */
  private List<TestMember> replaceAllBut(TestMember behind) {
    TestMember other = cluster.other(leader, behind);
    cluster.crash(behind.id);
    List<TestMember> added = List.of(cluster.join(4), cluster.join(5));
    MembershipChange change =
        ADD_FOURTH.addVoter(Member.of(5, "m5")).remove(leader.id).remove(other.id);
    cluster.tickUntilDone(leader.node().forceMembershipChange(change));
    cluster.tick(50);
    cluster.all().forEach(each -> cluster.crash(each.id));
    return added;
  }

  private void assertServes(TestMember member) {
    cluster.tickUntil(() -> SleepingCluster.running(cluster).stream().allMatch(this::isFollowing));
    cluster.tickUntilDone(cluster.leader().node().propose(command("later")));
    cluster.tick(10);
    assertThat(member.machine().commands()).containsExactly("answered", "later");
  }

  @Test
  void aVoterThatHasMissedTheAdditionOfTheOthersAnswersThem() throws IOException {
    TestMember behind = cluster.follower();
    List<TestMember> added = replaceAllBut(behind);

    cluster.start(behind.id);
    for (TestMember member : added) {
      startWithdrawn(member);
    }

    assertServes(behind);
  }

  @Test
  void itResumesAfterAllVotersThatItKnowsWereReplaced() throws IOException {
    TestMember away = cluster.follower();
    List<TestMember> added = replaceAllBut(away);

    added.forEach(member -> cluster.start(member.id));
    startWithdrawn(away);

    assertServes(away);
  }

  @Test
  void allResumeIfOneKnowsNoneOfTheOthers() throws IOException {
    TestMember away = cluster.follower();
    List<TestMember> added = replaceAllBut(away);

    startWithdrawn(away);
    for (TestMember member : added) {
      startWithdrawn(member);
    }

    assertServes(away);
  }

  @Test
  void aSecondFoundingOfRemovedHostsDoesNotBlockIt() throws IOException {
    List<TestMember> removed = cluster.all().stream().filter(each -> each != leader).toList();
    cluster.join(4);
    MembershipChange change = ADD_FOURTH.remove(removed.get(0).id).remove(removed.get(1).id);
    cluster.tickUntilDone(leader.node().forceMembershipChange(change));
    cluster.tick(50);
    cluster.all().forEach(each -> cluster.crash(each.id));
    for (TestMember member : removed) {
      member.disk = TestCluster.disk(member.id, member.id * 100 + 1);
      cluster.start(member.id);
    }
    cluster.tick(200);
    startWithdrawn(leader);
    cluster.tick(200);

    removed.forEach(each -> cluster.crash(each.id));
    cluster.start(4);

    assertServes(leader);
  }
}
