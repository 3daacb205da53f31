// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** What clients ask of a healthy cluster. */
class RequestTest {
  private final TestCluster cluster = TestCluster.ofThree();

  @Test
  void aCommandProposedAtTheLeaderIsAppliedOnAll() {
    TestMember leader = cluster.leader();
    CompletableFuture<Integer> future = leader.node().propose(Tally.command("a"));
    cluster.settle();
    assertThat(future).isCompletedWithValue(1);
    cluster.tick(2);
    for (TestMember member : cluster.all()) {
      assertThat(member.machine().commands()).containsExactly("a");
    }
  }

  @Test
  void aCommandProposedAtAFollowerGoesToTheLeaderAndCompletesHere() {
    TestMember follower = cluster.follower();
    CompletableFuture<Integer> future = follower.node().propose(Tally.command("a"));
    cluster.settle();
    assertThat(future).isCompletedWithValue(1);
    assertThat(follower.machine().commands()).containsExactly("a");
    assertThat(follower.host.metrics().proposalsForwarded.value()).isEqualTo(1);
  }

  @Test
  void aForwardedCommandSurvivesWhileTheLeaderEvaluatesARefusedHandshake() {
    forwardDuringRefusalOf(cluster.leader(), cluster.follower());
  }

  @Test
  void aForwardedCommandSurvivesWhileItsSenderEvaluatesARefusedHandshake() {
    TestMember follower = cluster.follower();
    forwardDuringRefusalOf(follower, follower);
  }

  private void forwardDuringRefusalOf(TestMember refused, TestMember follower) {
    long third = cluster.other(cluster.leader(), follower).id;
    refused.held.add("fetch");
    refused.transport.reportRefusal(third, RefusedHandshake.of(HandshakeRefusal.OLDER_COPY));
    CompletableFuture<Integer> future = follower.node().propose(Tally.command("a"));
    cluster.tick(1);
    assertThat(refused.machine().commands()).as("applied before the evaluation").isEmpty();

    refused.held.clear();
    cluster.tickUntilDone(future);
    assertThat(future).isCompletedWithValue(1);
  }

  @Test
  void commandsOfOneTurnShareAnAppendAndKeepTheirOrder() {
    TestMember leader = cluster.leader();
    // Until a command has run, only a few enter the log at a time.
    cluster.tickUntilDone(leader.node().propose(Tally.command("first")));
    List<CompletableFuture<Integer>> futures = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      futures.add(leader.node().propose(Tally.command("c" + i)));
    }
    long syncs = leader.host.metrics().syncs.value();
    cluster.settle();
    for (int i = 0; i < 100; i++) {
      assertThat(futures.get(i)).isCompletedWithValue(i + 2);
    }
    assertThat(leader.host.metrics().syncs.value() - syncs).isEqualTo(1);
    assertThat(leader.host.metrics().commandsPerProposal.sum()).isEqualTo(101);
  }

  @Test
  void aReadOnAnyMemberSeesWhatWasAcknowledgedBefore() {
    TestMember leader = cluster.leader();
    for (TestMember member : cluster.all()) {
      CompletableFuture<Integer> write = leader.node().propose(Tally.command("for " + member.id));
      cluster.settle();
      int after = write.join();
      CompletableFuture<Integer> read =
          member.node().read(() -> member.machine().commands().size());
      cluster.settle();
      assertThat(read).isCompletedWithValue(after);
    }
  }

  /** It asks nobody, so it needs nobody, and knows nothing newer. */
  @Test
  void aLocalReadIsAnsweredByWhatIsHere() {
    TestMember alone = cluster.follower();
    CompletableFuture<Integer> own = alone.node().propose(Tally.command("before"));
    cluster.settle();
    assertThat(own).isCompleted();
    cluster.cutOff(alone.id);
    cluster.leader().node().propose(Tally.command("after"));
    cluster.settle();
    Supplier<List<String>> query = () -> List.copyOf(alone.machine().commands());
    CompletableFuture<List<String>> local = alone.node().readLocally(query);
    CompletableFuture<List<String>> linearizable = alone.node().read(query);
    cluster.settle();
    assertThat(local).isCompletedWithValue(List.of("before"));
    assertThat(linearizable).isNotDone();
  }

  @Test
  void readsOfOneTurnShareARequest() {
    TestMember follower = cluster.follower();
    List<CompletableFuture<Long>> reads = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      reads.add(follower.node().readIndex());
    }
    cluster.settle();
    assertThat(reads).allMatch(CompletableFuture::isDone);
    assertThat(follower.host.metrics().readBatches.value()).isEqualTo(1);
  }

  /** The index that the first one gets is older than the write that the second one has to see. */
  @Test
  void aReadDoesNotJoinARequestThatIsUnderWay() {
    TestMember leader = cluster.leader();
    TestMember follower = cluster.follower();
    CompletableFuture<Long> first = follower.node().readIndex();
    follower.turn("loop");
    // The leader's answer lies unread.
    follower.held.add("loop");
    cluster.settle();
    CompletableFuture<Integer> write = leader.node().propose(Tally.command("a"));
    cluster.settle();
    assertThat(write).isCompletedWithValue(1);
    assertThat(first).isNotDone();
    CompletableFuture<Integer> second =
        follower.node().read(() -> follower.machine().commands().size());
    follower.held.clear();
    cluster.settle();
    assertThat(second).isCompletedWithValue(1);
  }

  /** Snapshots are due, and the log may be cut, by how far the state machine is. */
  @Test
  void aCommandIsAppliedOnlyWhenTheStateMachineHasTakenIt() {
    TestMember leader = cluster.leader();
    long applied = leader.status().appliedIndex();
    leader.held.add("apply");
    CompletableFuture<Integer> future = leader.node().propose(Tally.command("a"));
    cluster.settle();
    assertThat(leader.status().hardState().commit()).isEqualTo(applied + 1);
    assertThat(leader.status().appliedIndex()).isEqualTo(applied);
    leader.held.clear();
    cluster.settle();
    assertThat(future).isCompletedWithValue(1);
    assertThat(leader.status().appliedIndex()).isEqualTo(applied + 1);
  }
}
