// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When commands wait for the round of batches before them. */
class BatchDelayTest {
  private static final int GROUPS = 5;
  private static final long[] ROUND = {1, 2, 3, 4};

  private final TestCluster cluster = new TestCluster(3, GROUPS, options -> {});
  private final TestMember leader = cluster.member(1);
  private final Map<Long, List<CompletableFuture<Integer>>> results = new TreeMap<>();
  private TestMember proposer = leader;

  @BeforeEach
  void reachSteadyState() {
    for (RaftNode<Integer> node : leader.nodes.values()) {
      cluster.tickUntil(() -> node.status().leader() != 0);
      if (!TestMember.leads(node)) {
        long other = node.status().leader();
        cluster.tickUntilDone(cluster.member(other).nodes.get(node.group()).transferLeadership(1));
      }
    }
    cluster.tick(5);
    // A group's first batch in each tick is never delayed.
    for (long group = 1; group <= GROUPS; group++) {
      sent(group);
      cluster.settle();
    }
  }

  private void propose(long group, String text) {
    results
        .computeIfAbsent(group, any -> new ArrayList<>())
        .add(proposer.nodes.get(group).propose(Tally.command(text)));
  }

  private long sentSoFar() {
    HostMetrics metrics = proposer.host.metrics();
    return metrics.proposalsAppended.value() + metrics.proposalsForwarded.value();
  }

  /** Proposes a command to each group, runs one iteration, and returns how many that sent. */
  private long sent(long... groups) {
    long before = sentSoFar();
    for (long group : groups) {
      propose(group, "a");
    }
    proposer.turn("loop");
    return sentSoFar() - before;
  }

  /** Runs all members until the proposer sends commands, and returns how many. */
  private long nextSent() {
    long before = sentSoFar();
    for (int i = 0; i < 100 && sentSoFar() == before; i++) {
      cluster.network.deliverAll();
      cluster.all().forEach(TestMember::turn);
    }
    return sentSoFar() - before;
  }

  private void assertAllAppliedInOrder() {
    cluster.settle();
    for (List<CompletableFuture<Integer>> ofGroup : results.values()) {
      for (int i = 0; i < ofGroup.size(); i++) {
        assertThat(ofGroup.get(i)).isCompletedWithValue(i + 1);
      }
    }
  }

  @Test
  void fewGroupsAtATimeAreNotDelayed() {
    assertThat(sent(1, 2, 3)).isEqualTo(3);
    assertThat(sent(3, 4, 5)).isEqualTo(3);
    assertThat(sent(1)).isEqualTo(1);
    assertAllAppliedInOrder();
  }

  @Test
  void commandsLeaveTogetherWhenTheRoundIsApplied() {
    assertThat(sent(ROUND)).isEqualTo(4);
    assertThat(sent(1, 5)).isZero();
    assertThat(sent(1)).isZero();

    assertThat(nextSent()).isEqualTo(3);
    assertAllAppliedInOrder();
  }

  @Test
  void forwardedCommandsLeaveTogetherToo() {
    proposer = cluster.member(2);
    assertThat(sent(ROUND)).isEqualTo(4);
    assertThat(sent(1, 5)).isZero();

    assertThat(nextSent()).isEqualTo(2);
    assertAllAppliedInOrder();
  }

  @Test
  void commandsProposedInResponseJoinTheNextRound() {
    sent(ROUND);
    var _ = results.get(4L).get(1).thenRun(() -> propose(4, "again"));
    assertThat(sent(5)).isZero();

    assertThat(nextSent()).isEqualTo(2);
    assertAllAppliedInOrder();
  }

  @Test
  void aLargeBatchDoesNotWait() {
    sent(ROUND);

    for (int i = 1; i < 16; i++) {
      assertThat(sent(5)).isZero();
    }
    assertThat(sent(5)).isEqualTo(16);
    propose(1, "a".repeat(32 << 10));
    assertThat(sent()).isEqualTo(1);
    assertAllAppliedInOrder();
  }

  @Test
  void commandsWaitForTenMillisecondsAtMost() {
    sent(ROUND);
    long start = cluster.nanos();
    assertThat(sent(5)).isZero();

    cluster.pass(Duration.ofMillis(9));
    assertThat(sent()).isZero();
    assertThat(leader.host.agents().get(0).dueNanos()).isEqualTo(start + 10_000_000);
    cluster.pass(Duration.ofMillis(1));
    assertThat(sent()).isEqualTo(1);
    assertAllAppliedInOrder();
  }

  @Test
  void theLoopIsDueAsSoonAsTheRoundIsApplied() {
    sent(ROUND);
    sent(5);
    leader.held.add("apply");
    cluster.settle();
    leader.turn("apply");
    assertThat(sent()).isZero();

    assertThat(leader.host.agents().get(0).dueNanos()).isLessThanOrEqualTo(cluster.nanos());
    assertThat(sent()).isEqualTo(1);
  }

  @Test
  void groupsThatMissedTheDeadlineAreNotAwaitedAgain() {
    sent(ROUND);
    cluster.pass(Duration.ofMillis(10));

    assertThat(sent(ROUND)).isEqualTo(4);
    assertThat(sent(5)).isEqualTo(1);
    assertAllAppliedInOrder();
  }

  @Test
  void aDelayThatDidNotEnlargeTheBatchesIsNotRepeated() {
    sent(ROUND);
    sent(ROUND);
    assertThat(nextSent()).isEqualTo(4);

    assertThat(sent(5)).isEqualTo(1);
  }

  @Test
  void aDelayThatEnlargedTheBatchesIsRepeated() {
    sent(ROUND);
    sent(ROUND);
    sent(ROUND);
    assertThat(nextSent()).isEqualTo(8);

    assertThat(sent(5)).isZero();
    assertAllAppliedInOrder();
  }

  @Test
  void aTransferOfLeadershipDoesNotOvertakeDelayedCommands() {
    sent(ROUND);
    assertThat(sent(5)).isZero();

    CompletableFuture<?> transfer = leader.nodes.get(5L).transferLeadership(2);

    assertThat(sent()).isEqualTo(1);
    assertAllAppliedInOrder();
    assertThat(transfer).isCompleted();
  }

  @Test
  void aReadDoesNotWaitForTheRound() {
    sent(ROUND);
    assertThat(sent(5)).isZero();
    Status before = leader.nodes.get(5L).status();

    CompletableFuture<Long> read = leader.nodes.get(5L).readIndex();

    assertThat(sent()).isEqualTo(1);
    assertAllAppliedInOrder();
    assertThat(read.join()).isGreaterThanOrEqualTo(before.hardState().commit());
  }
}
