// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Correct members reach these situations, so they must not count as impossible. */
class ExclusionsTest {
  /** Member 3 answers a heartbeat of term 2 and crashes before that term is durable. */
  private static CoreCluster withOfferToACrashedMember() {
    CoreCluster cluster = CoreCluster.of(3, config -> config.preVote(false)).elect(1).isolate(3);
    cluster.node(1).transferTo(2);
    cluster.settle().propose(2, "a");
    cluster.settle().node(2).snapshot(0);
    cluster.node(3).holdWrites(true);
    cluster.heal().hold(message -> message instanceof InstallSnapshot).tick(2, 1).settle();
    cluster.crash(3).restart(3).node(3).holdWrites(false);
    return cluster;
  }

  private static String deliverOffer(CoreCluster cluster) {
    InstallSnapshot offer = cluster.inFlight(InstallSnapshot.class).get(0);
    TestNode receiver = cluster.node(3);
    NodeView before = new NodeView();
    before.on(new TraceEvent.RoleChanged(receiver.term(), 0, receiver.role(), 0));
    Marks marks = new Marks();
    marks.on(before, new TraceEvent.Received(offer));
    cluster.hold(message -> false).settle();
    assertThat(receiver.commands()).containsExactly("a");
    return marks.reached().first();
  }

  @Test
  void snapshotIsOfferedInATermThatTheFollowerLostInACrash() {
    String mark = deliverOffer(withOfferToACrashedMember());
    assertThat(mark).isEqualTo("install snapshot of newer term as follower");
    assertThat(Marks.isImpossible(mark)).isFalse();
  }

  @Test
  void snapshotIsOfferedToACandidateOfTheTermThatItLost() {
    CoreCluster cluster = withOfferToACrashedMember();
    cluster.node(3).campaign();
    String mark = deliverOffer(cluster);
    assertThat(mark).isEqualTo("install snapshot of same term as candidate");
    assertThat(Marks.isImpossible(mark)).isFalse();
  }

  /** A granted pre-vote brings the voter's commit index, but not its term. */
  @Test
  void deposedLeaderContradictsACommitLearnedFromAPreVote() {
    CoreCluster cluster =
        CoreCluster.of(5, config -> config.checkQuorum(false).maxBytesPerAppend(1)).elect(1);
    cluster.propose(1, "a");
    cluster.drop(message -> message.to() != 2).settle();
    cluster.hold(message -> message instanceof AppendEntries).node(5).campaign();
    List<Message> ofTerm2 = cluster.settle().take(message -> true);

    // Member 1 commits "a" in term 3. Member 5 learns that, and then forgets its leader.
    cluster.isolate(2, 5).hold(message -> false).node(1).campaign();
    cluster.settle().heal().isolate(2);
    cluster.hold(
        m -> m instanceof AppendEntries append && m.to() == 5 && append.prev().index() > 1);
    cluster.drop(message -> true).tick(1, 1).settle();
    cluster.deliver(cluster.inFlight().get(0)).settle().drop(message -> true);
    cluster.isolate(5).node(5).campaign();
    cluster.settle().heal().isolate(1, 3, 4).node(2).campaign();
    cluster.settle();
    assertThat(cluster.node(2).term()).isEqualTo(2);
    assertThat(cluster.node(2).commit()).isEqualTo(2);

    ofTerm2.stream().filter(message -> message.to() == 2).forEach(cluster::deliver);
    assertThat(cluster.node(2).violations())
        .containsExactly(PeerViolation.Kind.TRUNCATES_COMMITTED);
    assertThat(cluster.node(2).commands()).containsExactly("a");
    assertThat(Marks.isImpossible("dropped for truncates committed")).isFalse();
  }
}
