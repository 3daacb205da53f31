// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.model.Status.PeerProgress;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestMember;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Member 1 of the configuration {1, 2} at index 10; member 3 is outside it. */
@Tag("S8")
class GroupAccessTest {
  private static final MemberId SELF = new MemberId(1, 100);
  private static final MemberId OTHER = new MemberId(2, 200);
  private static final MemberId OUTSIDER = new MemberId(3, 300);
  private static final Message READ =
      new ReadIndex(new Route(OUTSIDER, SELF), 1, new RequestId(1, 1));

  private Membership membership =
      Membership.bootstrap(List.of(Member.of(1, "a"), Member.of(2, "b").bound(200)))
          .at(new EntryId(1, 10));
  private long leader = 1;
  private long commit = 10;
  private List<PeerProgress> progress = List.of();
  private GroupAccess access = new GroupAccess(this::status, true);

  private Status status() {
    RoleType role = leader == 1 ? RoleType.LEADER : RoleType.FOLLOWER;
    HardState hard = new HardState(1, 0, commit);
    EntryId last = membership.id();
    return new Status(
        SELF,
        1,
        role,
        leader,
        hard,
        last,
        10,
        10,
        1,
        0,
        false,
        false,
        0,
        membership,
        progress,
        0,
        "");
  }

  private static Message heartbeat(MemberId from) {
    return new Heartbeat(new Route(from, SELF), 2, EntryId.ZERO, 0, false);
  }

  private void assertOutsiderIsHeard(boolean expected) {
    assertThat(access.mayConnect(3)).isEqualTo(expected);
    assertThat(access.admits(heartbeat(OUTSIDER))).isEqualTo(expected);
    assertThat(access.admits(READ)).isFalse();
    assertThat(access.mayFetchSnapshot(OUTSIDER)).isFalse();
  }

  @Test
  void leaderIgnoresOutsidersOnceItsConfigurationIsCommitted() {
    commit = 9;
    assertOutsiderIsHeard(true);
    commit = 10;
    assertOutsiderIsHeard(false);
  }

  @Test
  void followerIgnoresOutsidersOnlyWhileItsLeaderIsAlive() {
    leader = 2;
    assertThat(access.admits(heartbeat(OTHER))).isTrue();
    assertOutsiderIsHeard(false);
    leader = 0;
    assertOutsiderIsHeard(true);
  }

  @Test
  void nodeThatReplaysOldConfigurationsListensToEveryPeer() {
    leader = 4;
    assertOutsiderIsHeard(true);
    leader = 2;
    membership = Members.of("2=b").membership();
    assertOutsiderIsHeard(true);
  }

  @Test
  void withoutCheckQuorumALeaderMayBeStale() {
    access = new GroupAccess(this::status, false);
    assertOutsiderIsHeard(true);
  }

  @Test
  void leavingMemberFetchesOnlyASnapshotThatItIsOffered() {
    progress = List.of(new PeerProgress(3, "replicate", 5, 6, 0, 0, true, false));
    assertThat(access.mayConnect(3)).isTrue();
    assertThat(access.mayFetchSnapshot(OUTSIDER)).isFalse();
    progress = List.of(new PeerProgress(3, "snapshot", 5, 6, 10, 0, true, false));
    assertThat(access.mayFetchSnapshot(OUTSIDER)).isTrue();
  }

  @Test
  void snapshotsGoToTheBoundDirectoryOnly() {
    assertThat(access.mayFetchSnapshot(OTHER)).isTrue();
    assertThat(access.mayFetchSnapshot(new MemberId(2, 201))).isFalse();
    assertThat(access.mayFetchSnapshot(new MemberId(2, 0))).isFalse();
  }

  @Test
  void laggingLearnerCatchesUpFromALeaderThatItDoesNotKnow() {
    TestCluster cluster = TestCluster.ofThree();
    TestMember first = cluster.leader();
    cluster.tick(20);
    TestMember learner = cluster.join(4);
    change(cluster, first, MembershipChange.none().addLearner(Member.of(4, "m4")));
    cluster.join(5);
    cluster.all().forEach(other -> cluster.network.dropSilently(other.id, 4));
    change(cluster, first, MembershipChange.none().addVoter(Member.of(5, "m5")));
    cluster.tickUntilDone(first.node().transferLeadership(5));
    assertThat(learner.status().membership().contains(5)).isFalse();

    cluster.network.healAll();
    cluster.tickUntil(() -> learner.status().membership().contains(5));
    assertThat(learner.status().leader()).isEqualTo(5);
  }

  @Test
  void removedMemberBehindTheLogLearnsOfItsRemovalFromASnapshot() {
    TestCluster cluster = new TestCluster(3, 1, options -> options.trailingEntries(0));
    TestMember leader = cluster.leader();
    cluster.tick(20);
    TestMember removed = cluster.follower();
    cluster.crash(removed.id);
    cluster.tick(30);
    cluster.tickUntilDone(
        leader.node().changeMembership(MembershipChange.none().remove(removed.id)));
    cluster.tickUntilDone(leader.node().takeSnapshot());

    cluster.start(removed.id);
    cluster.tickUntil(() -> removed.node().state() == NodeState.REMOVED);
    assertThat(removed.status().snapshotIndex()).isPositive();
  }

  private static void change(TestCluster cluster, TestMember leader, MembershipChange change) {
    var done = leader.node().changeMembership(change);
    cluster.tickUntilDone(done);
    assertThat(done).isCompleted();
    cluster.tick(20);
  }
}
