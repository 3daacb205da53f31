// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.dissertation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Elections that need not wait for a timeout, since pre-vote protects a leader that lives. */
class HastenedElectionTest {
  private static final int ELECTION_TICKS = 10;

  private static CoreCluster led(int size) {
    CoreCluster cluster = CoreCluster.of(size).elect(1);
    cluster.settle();
    return cluster;
  }

  private static void hasten(CoreCluster cluster, long id) {
    cluster.node(id).raw().hastenElection();
    cluster.settle();
  }

  @Test
  void section96_survivorsElectALeaderWithinAFewHeartbeats() {
    for (int size = 3; size <= 7; size++) {
      CoreCluster cluster = led(size).crash(1);
      for (long id = 2; id <= size; id++) {
        hasten(cluster, id);
      }
      cluster.tickAll(size);
      assertThat(cluster.leader()).as("of %d", size).isNotNull();
      assertThat(cluster.leader().id()).isNotEqualTo(1);
      assertThat(cluster.leader().term()).as("nobody's votes were split").isEqualTo(2);
    }
  }

  @Test
  void section96_whoseTurnIsFirstMayBeDeaf() {
    CoreCluster cluster = led(5).crash(1);
    for (long id = 2; id <= 5; id++) {
      hasten(cluster, id);
    }
    cluster.tickAll(0);
    cluster.isolate(firstToCampaign(5));
    cluster.tickAll(5);
    assertThat(cluster.nodes()).anyMatch(node -> node.isUp() && node.role() == RoleType.LEADER);
  }

  private static long firstToCampaign(int size) {
    CoreCluster cluster = led(size).crash(1);
    for (long id = 2; id <= size; id++) {
      hasten(cluster, id);
    }
    cluster.tickAll(1);
    return cluster.leader().id();
  }

  @Test
  @Tag("N02")
  void section96_aLeaderThatOthersHearIsNotDeposed() {
    CoreCluster cluster = led(3);
    for (int i = 0; i < 20; i++) {
      hasten(cluster, 3);
      assertThat(cluster.node(3).status().leader()).isZero();
      cluster.tickAll(ELECTION_TICKS / 2);
      assertThat(cluster.leader().id()).isEqualTo(1);
      assertThat(cluster.node(3).status().leader()).as("follows again").isEqualTo(1);
    }
    assertThat(cluster.leader().term()).isEqualTo(1);
  }

  /**
   * Without pre-vote a candidate raises the term without asking first, and without check-quorum the
   * others would say yes: a host's mistake would depose.
   */
  @Test
  void section96_withoutPreVoteOrCheckQuorumNothingIsHastened() {
    nothingIsHastened(config -> config.preVote(false));
    nothingIsHastened(config -> config.checkQuorum(false));
  }

  private static void nothingIsHastened(UnaryOperator<RaftConfig.Builder> settings) {
    CoreCluster cluster = CoreCluster.of(3, settings).elect(1);
    cluster.settle();
    hasten(cluster, 3);
    assertThat(cluster.node(3).status().leader()).isEqualTo(1);
    cluster.isolate(1);
    cluster.tick(3, ELECTION_TICKS - 1);
    assertThat(cluster.node(3).role()).isEqualTo(RoleType.FOLLOWER);
  }

  /** It is in its leader's term already, and waits for it as long as the others do. */
  @Test
  void section96_aMemberThatWasRestartedIsPatientOnceItHearsItsLeader() {
    CoreCluster cluster = led(3).crash(3).restart(3);
    hasten(cluster, 3);
    cluster.tick(1, 1).settle();
    assertThat(cluster.node(3).status().leader()).isEqualTo(1);
    cluster.isolate(3).tick(3, ELECTION_TICKS - 1);
    assertThat(cluster.node(3).role()).isEqualTo(RoleType.FOLLOWER);
  }

  @Test
  void section96_leadersAndCandidatesGoOn() {
    CoreCluster cluster = led(3);
    hasten(cluster, 1);
    assertThat(cluster.leader().id()).isEqualTo(1);
    TestNode candidate = TestNode.member(1, 3).start().campaign();
    candidate.raw().hastenElection();
    assertThat(candidate.role()).isEqualTo(RoleType.PRE_CANDIDATE);
  }

  @Test
  void section96_aMemberThatJustStartedHearsALeaderFirst() {
    TestNode node = TestNode.member(1, 3).start();
    node.raw().hastenElection();
    node.receive(node.peer(2).beats(1, EntryId.ZERO)).tick(ELECTION_TICKS - 1);
    assertThat(node.role()).isEqualTo(RoleType.FOLLOWER);
    assertThat(node.status().leader()).isEqualTo(2);
  }
}
