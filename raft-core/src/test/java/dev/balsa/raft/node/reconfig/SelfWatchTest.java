// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestMember;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** When a member says that it was removed. */
class SelfWatchTest {
  /** What it lacks comes in pieces, and one of them ends where it was out. */
  @Test
  void notWhileItCatchesUpToWhereItWasAddedAgain() {
    TestCluster cluster = new TestCluster(3, 1, options -> options.maxBytesPerAppend(100));
    TestMember away = cluster.follower();
    cluster.tick(30);
    cluster.crash(away.id);
    change(cluster, MembershipChange.none().remove(away.id));
    for (int i = 0; i < 10; i++) {
      cluster.tickUntilDone(cluster.leader().node().propose(Tally.command("c" + i)));
    }
    Member same =
        Member.of(away.id, "m" + away.id).bound(away.disk.identity().member().incarnation());
    change(cluster, MembershipChange.none().addVoter(same));
    cluster.start(away.id);
    cluster.tickUntil(() -> away.status().membership().contains(away.id));
    cluster.tickUntil(() -> away.machine().commands().size() == 10);
    assertThat(away.removedFrom).isEmpty();
    assertThat(away.node().state()).isEqualTo(NodeState.RUNNING);
  }

  /** The next leader brings the rest. Nobody knows before it is elected, nor after a restart. */
  @Test
  void notWhileNobodyLeadsWhoCouldSay() {
    TestCluster cluster = new TestCluster(5, 1, options -> {});
    TestMember away = cluster.follower();
    change(cluster, MembershipChange.none().remove(away.id));
    assertThat(away.node().state()).isEqualTo(NodeState.REMOVED);
    away.removedFrom.clear();
    cluster.crash(away.id);
    Member same =
        Member.of(away.id, "m" + away.id).bound(away.disk.identity().member().incarnation());
    change(cluster, MembershipChange.none().addVoter(same));
    cluster.start(away.id);
    cluster.tickUntil(() -> away.status().membership().contains(away.id));
    assertThat(away.removedFrom).isEmpty();
  }

  private static void change(TestCluster cluster, MembershipChange change) {
    CompletableFuture<Membership> future = cluster.leader().node().changeMembership(change);
    cluster.tickUntilDone(future);
    assertThat(future).isCompleted();
  }

  /** A leader does not wait for those who have left until they have everything. */
  @Test
  void atLastAlsoIfNobodyBringsItUpToDate() {
    TestNode node = TestNode.member(3, 3).start();
    SelfWatch watch =
        new SelfWatch(
            node.memberId(),
            10,
            RecoveredLog.fresh(SnapshotMetadata.bootstrap(TestNode.voters(1, 2, 3))));
    Entry removal =
        Entry.of(
            TestNode.id(1, 1),
            EntryType.CONFIGURATION,
            MembershipCodec.encode(TestNode.boundVoters(1, 2)));
    AppendEntries append =
        new AppendEntries(node.peer(1).route(), 1, EntryId.ZERO, List.of(removal), 9);
    node.receive(append);
    watch.onMessage(append);
    assertThat(node.commit()).isEqualTo(1);
    assertThat(watch.maybeRemove(node.status(), 0)).isFalse();
    node.tick(20);
    assertThat(watch.maybeRemove(node.status(), 20)).isFalse();
    assertThat(watch.dueTick()).isEqualTo(50);
    assertThat(watch.maybeRemove(node.status(), 49)).as("another may lead soon").isFalse();
    assertThat(watch.maybeRemove(node.status(), 50)).isTrue();
    assertThat(watch.isRemoved()).isTrue();
    assertThat(watch.maybeRemove(node.status(), 51)).as("once").isFalse();
  }
}
