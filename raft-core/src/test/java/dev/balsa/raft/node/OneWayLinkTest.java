// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.peers.LeaderLink;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower that receives from its leader, and whose own messages are lost. */
class OneWayLinkTest {
  private static final int ELECTION_TICKS = NodeOptions.DEFAULTS.electionTicks();

  private final TestCluster cluster = TestCluster.ofThree();
  private TestMember leader;
  private TestMember follower;

  @BeforeEach
  void elect() {
    leader = cluster.leader();
    follower = cluster.follower();
    cluster.tick(5);
  }

  private CompletableFuture<Integer> propose(String command) {
    CompletableFuture<Integer> future = follower.node().propose(Tally.command(command));
    cluster.settle();
    return future;
  }

  private void assertRefusedAtOnce() {
    CompletableFuture<Long> read = follower.node().readIndex();
    for (CompletableFuture<?> request : List.of(propose("refused"), read)) {
      assertThat(OutcomeTest.failure(request))
          .isInstanceOfSatisfying(
              RefusedException.class,
              e -> {
                assertThat(e.refusal().reason()).isEqualTo(Refusal.Reason.NOT_LEADER);
                assertThat(e.refusal().leader()).isEqualTo(leader.id);
              })
          .hasMessageContaining("cannot reach it");
    }
  }

  @Test
  void anIdleFollowerNoticesWithinTwoElectionTimeoutsAndRecovers() {
    cluster.network.dropSilently(follower.id, leader.id);
    cluster.tick(2 * ELECTION_TICKS);
    assertRefusedAtOnce();
    cluster.tick(10 * ELECTION_TICKS);
    assertRefusedAtOnce();
    cluster.network.healAll();
    cluster.tick(3);
    assertThat(propose("kept")).isCompletedWithValue(1);
    assertThat(leader.machine().commands()).containsExactly("kept");
  }

  @Test
  void aCommandThatWasForwardedStaysUnknown() {
    cluster.network.dropSilently(follower.id, leader.id);
    CompletableFuture<Integer> forwarded = propose("lost");
    cluster.tick(2 * ELECTION_TICKS);
    assertRefusedAtOnce();
    cluster.tickUntilDone(forwarded);
    assertThat(OutcomeTest.failure(forwarded)).isInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void requestsThatWaitForTheConnectionAreRefusedToo() {
    cluster.network.cut(follower.id, leader.id);
    cluster.tick(1);
    CompletableFuture<Integer> held = propose("held");
    CompletableFuture<Long> read = follower.node().readIndex();
    cluster.tick(2 * ELECTION_TICKS);
    assertThat(OutcomeTest.refusal(held)).isEqualTo(Refusal.Reason.NOT_LEADER);
    assertThat(OutcomeTest.refusal(read)).isEqualTo(Refusal.Reason.NOT_LEADER);
  }

  @Test
  void aShortLossRefusesNothing() {
    cluster.network.dropSilently(follower.id, leader.id);
    cluster.tick(ELECTION_TICKS - 2);
    cluster.network.healAll();
    for (int tick = 1; tick <= 3 * ELECTION_TICKS; tick++) {
      assertThat(propose("c" + tick)).isCompletedWithValue(tick);
      cluster.tick(1);
    }
  }

  @Test
  void aRequestDuringAnOrdinaryFailoverWaitsForTheNextLeader() {
    cluster.cutOff(leader.id);
    CompletableFuture<Long> read = follower.node().readIndex();
    cluster.tick(ELECTION_TICKS - 1);
    CompletableFuture<Integer> waiting = propose("a");
    cluster.tickUntilDone(waiting);
    assertThat(waiting).isCompletedWithValue(1);
    assertThat(read).isCompleted();
  }

  /** Otherwise a long GC pause of the leader would make its followers refuse requests. */
  @Test
  void timeInWhichTheLeaderWasPausedDoesNotCount() {
    LeaderLink link = new LeaderLink(follower.node().self(), 1, NodeOptions.DEFAULTS, 0);
    assertThat(link.onHeard(5)).isTrue();
    link.onProbed(5);
    assertThat(link.onHeard(5 + ELECTION_TICKS)).isTrue();
    assertThat(link.isOneWay(5 + ELECTION_TICKS)).isFalse();
  }
}
