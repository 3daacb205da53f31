// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.Tally.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What follows when {@code onLeaderReady} or {@code onLeaderLost} throws. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
class LeaderCallbackFailureTest {
  private static final NodeOptions DEFAULTS = NodeOptions.builder().build();
  private static final int TIMEOUT = DEFAULTS.electionTicks();

  private TestCluster cluster = TestCluster.ofThree();

  /** When a callback threw, in election timeouts. */
  private final List<Double> failures = new ArrayList<>();

  private void callMailServer(long unusedTerm) {
    failures.add((double) cluster.nanos() / DEFAULTS.tick().toNanos() / TIMEOUT);
    throw new IllegalStateException("the mail server is down");
  }

  private List<Long> gapsInTimeouts() {
    List<Long> gaps = new ArrayList<>();
    for (int i = 1; i < failures.size(); i++) {
      gaps.add((long) (failures.get(i) - failures.get(i - 1) + 0.01));
    }
    return gaps;
  }

  private boolean hasReadyLeader() {
    return cluster.all().stream().anyMatch(member -> member.node().readyTerm() != 0);
  }

  private void assertServes(TestMember member) {
    CompletableFuture<?> write = member.node().propose(command("write"));
    cluster.tickUntilDone(write);
    assertThat(write).isCompleted();
    assertThat(cluster.all()).allMatch(each -> each.node().state() == NodeState.RUNNING);
  }

  @Test
  void theLeaderCountsTheFailureCallsLostAndTransfers() {
    TestMember next = cluster.follower();
    long term = cluster.leader().node().readyTerm() + 1;
    next.onReady = this::callMailServer;
    next.onLost = this::callMailServer;
    cluster.leader().node().transferLeadership(next.id);
    cluster.tick(TIMEOUT);

    assertThat(next.leaderEvents).containsExactly("ready " + term, "lost " + term);
    assertThat(next.node().metrics().leaderCallbackFailures.value()).isEqualTo(2);
    assertThat(cluster.leader()).isNotSameAs(next);
    assertThat(cluster.leader().node().readyTerm()).isEqualTo(term + 1);
    assertServes(next);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20})
  @Tag("slow")
  void ifAllMembersThrowTheyServeBackOffAndRecover(int sleepAfterTicks) {
    cluster = new TestCluster(3, 1, options -> options.sleepAfterTicks(sleepAfterTicks));
    TestMember first = cluster.leader();
    cluster.tick(TIMEOUT);
    cluster.all().forEach(member -> member.onReady = this::callMailServer);
    first.node().transferLeadership(0);
    cluster.tick(500 * TIMEOUT);

    assertThat(gapsInTimeouts())
        .startsWith(0L, 0L, 0L, 2L, 2L, 2L, 4L, 4L, 4L, 8L, 8L, 8L, 16L, 16L, 16L, 32L)
        .endsWith(32L, 32L, 32L);
    assertThat(hasReadyLeader()).isFalse();
    assertThat(RunningNode.of(cluster.leader().node()).servingTerm())
        .isEqualTo(first.status().hardState().term());
    assertServes(first);

    cluster.all().forEach(member -> member.onReady = term -> {});
    cluster.tick(33 * TIMEOUT);
    assertThat(hasReadyLeader()).isTrue();
    long term = first.status().hardState().term();
    cluster.tick(100 * TIMEOUT);
    assertThat(first.status().hardState().term()).isEqualTo(term);
  }

  @Test
  void theOnlyVoterTriesAgainInANewTermAndLosesNoCommand() {
    cluster = new TestCluster(1, 1, options -> {});
    TestMember only = cluster.member(1);
    only.onReady = this::callMailServer;
    cluster.tickUntil(() -> !failures.isEmpty());
    List<CompletableFuture<?>> writes = new ArrayList<>();
    for (int i = 0; i < 40 * TIMEOUT; i++) {
      writes.add(only.node().propose(command("c" + i)));
      cluster.tick(1);
    }
    assertThat(writes).allMatch(write -> write.isDone() && !write.isCompletedExceptionally());
    assertThat(gapsInTimeouts()).containsExactly(0L, 2L, 4L, 8L, 16L);

    only.onReady = term -> {};
    cluster.tick(32 * TIMEOUT);
    assertThat(only.leaderEvents).startsWith("ready 1", "lost 1", "ready 2").endsWith("ready 7");
    assertThat(only.node().readyTerm()).isEqualTo(7);
  }

  @Test
  void leadershipFindsTheOneMemberThatWorks() {
    cluster = new TestCluster(5, 1, options -> {});
    TestMember working = cluster.leader();
    cluster.tick(TIMEOUT);
    cluster.all().stream()
        .filter(each -> each != working)
        .forEach(each -> each.onReady = this::callMailServer);
    working.node().transferLeadership(working.id % 5 + 1);
    cluster.tick(3 * TIMEOUT);
    assertThat(failures).hasSize(4);
    assertThat(working.node().readyTerm()).isPositive();
  }

  @Test
  void aPriorityDoesNotReturnLeadershipAtOnce() {
    TestMember preferred = cluster.follower();
    preferred.onReady = this::callMailServer;
    cluster.tick(5);
    cluster.leader().node().changeMembership(MembershipChange.none().setPriority(preferred.id, 1));
    cluster.tick(290 * TIMEOUT);
    assertThat(failures).hasSize(1);
    assertThat(hasReadyLeader()).isTrue();

    // The second failure is long after the first, so that the member again leaves at once.
    cluster.tickUntil(() -> failures.size() == 2);
    cluster.tick(TIMEOUT);
    assertThat(hasReadyLeader()).isTrue();

    preferred.onReady = term -> {};
    cluster.tick(320 * TIMEOUT);
    assertThat(preferred.node().readyTerm()).isPositive();
  }

  @Test
  void balancingDoesNotReturnLeadershipAtOnce() {
    cluster = new TestCluster(3, 6, options -> options.balanceLeaders(true));
    TestMember failing = cluster.member(1);
    failing.onReady = this::callMailServer;
    cluster.tick(50 * TIMEOUT);
    int early = failures.size();
    cluster.tick(200 * TIMEOUT);
    assertThat(failures).hasSize(early).hasSizeBetween(1, 6);
    assertThat(failing.nodes.values()).noneMatch(TestMember::leads);
  }

  @Test
  void aTransferThatFailsIsFollowedByOneToAnotherVoter() {
    TestMember failing = cluster.follower();
    TestMember next = cluster.member(failing.id % 3 + 1);
    cluster.tick(TIMEOUT);
    failing.onReady =
        term -> {
          // It answers heartbeats, but cannot store its own vote.
          next.held.add("log");
          callMailServer(term);
        };
    cluster.leader().node().transferLeadership(failing.id);
    cluster.tick(20 * TIMEOUT);
    assertThat(cluster.other(failing, next).node().readyTerm()).isPositive();
  }

  @Test
  void anExceptionOfLostHasNoOtherEffect() {
    TestMember leader = cluster.leader();
    leader.onLost = this::callMailServer;
    leader.node().transferLeadership(0);
    cluster.tick(TIMEOUT);
    assertThat(leader.node().metrics().leaderCallbackFailures.value()).isOne();
    cluster.leader().node().transferLeadership(leader.id);
    cluster.tick(10 * TIMEOUT);
    assertThat(leader.node().readyTerm()).isPositive();
    assertServes(leader);
  }

  @Test
  void anOutOfMemoryErrorStillStopsTheHost() {
    TestMember next = cluster.follower();
    next.onReady =
        term -> {
          throw new OutOfMemoryError("injected");
        };
    cluster.leader().node().transferLeadership(next.id);
    cluster.tick(2);
    assertThat(next.fatal).hasMessageContaining("onLeaderReady threw");
  }
}
