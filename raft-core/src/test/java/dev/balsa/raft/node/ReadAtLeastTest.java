// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Refusal.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Read-your-writes on any member. */
class ReadAtLeastTest {
  private final TestCluster cluster = new TestCluster(3, 2, options -> options.inboxCapacity(8));
  private final TestMember leader = cluster.leader();
  private final TestMember follower = cluster.follower();

  private Indexed<Integer> write(TestMember member, String command) {
    CompletableFuture<Indexed<Integer>> future =
        member.node().proposeIndexed(Tally.command(command));
    cluster.tickUntilDone(future);
    return future.join();
  }

  private CompletableFuture<List<String>> read(long index) {
    CompletableFuture<List<String>> future =
        follower.node().readAtLeast(index, () -> List.copyOf(follower.machine().commands()));
    cluster.settle();
    return future;
  }

  @Test
  void eachCommandOfABatchGetsItsOwnIndex() {
    cluster.tick(5);
    long last = leader.status().last().index();
    CompletableFuture<Indexed<Integer>> first = follower.node().proposeIndexed(Tally.command("a"));
    Indexed<Integer> second = write(follower, "b");
    assertThat(first.join()).hasToString("1 at index " + (last + 1));
    assertThat(second.index()).isEqualTo(last + 2);
    assertThat(second.result()).isEqualTo(2);
  }

  @Test
  void aRefusalReachesCallbacksUnwrapped() {
    byte[] large = new byte[NodeOptions.DEFAULTS.maxCommandBytes() + 1];
    assertThat(leader.node().proposeIndexed(large).handle((result, failure) -> failure).join())
        .isInstanceOf(RefusedException.class);
  }

  @Test
  void aLaggingFollowerWaitsForTheIndexAndThenNeedsNoPeer() {
    cluster.cutOff(follower.id);
    long index = write(leader, "a").index();
    CompletableFuture<List<String>> read = read(index);
    assertThat(read).isNotDone();
    assertThat(read(0)).isCompletedWithValue(List.of());
    cluster.network.healAll();
    cluster.tickUntilDone(read);
    assertThat(read).isCompletedWithValue(List.of("a"));
    cluster.cutOff(follower.id);
    assertThat(read(index)).isCompletedWithValue(List.of("a"));
  }

  @Test
  void anIndexThatNeverComesTimesOutAndBlocksNothing() {
    List<CompletableFuture<List<String>>> reads = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      reads.add(read(1_000));
    }
    assertThat(OutcomeTest.refusal(reads.get(8))).isEqualTo(Reason.OVERLOADED);
    CompletableFuture<Integer> local = follower.node().readLocally(() -> 1);
    CompletableFuture<Integer> otherGroup = follower.nodes.get(2L).readAtLeast(0, () -> 1);
    assertThat(write(follower, "a").result()).isEqualTo(1);
    assertThat(List.of(local, otherGroup))
        .allSatisfy(each -> assertThat(each).isCompletedWithValue(1));
    assertThat(reads.get(0)).isNotDone();
    cluster.tickUntilDone(reads.get(0));
    assertThat(OutcomeTest.refusal(reads.get(0))).isEqualTo(Reason.TIMED_OUT);
    assertThat(OutcomeTest.failure(reads.get(0)))
        .hasMessageContaining("index 1000 was not applied in time (requestTimeout is 5000 ms)")
        .hasMessageContaining("this member is at index " + follower.status().appliedIndex());
  }

  @Test
  void theTimeoutAlsoRunsInASleepingGroup() {
    TestCluster idle = new TestCluster(3, 4, options -> options.sleepAfterTicks(20));
    TestMember member = idle.follower();
    idle.tickUntil(() -> SleepingCluster.isAllAsleep(idle));
    idle.tick(100);
    CompletableFuture<Integer> read = member.node().readAtLeast(1_000, () -> 1);
    idle.settle();
    idle.tick(
        (int) NodeOptions.DEFAULTS.requestTimeout().dividedBy(NodeOptions.DEFAULTS.tick()) + 1);
    assertThat(OutcomeTest.refusal(read)).isEqualTo(Reason.TIMED_OUT);
  }

  @Test
  void aMemberThatIsBeingRepairedRefuses() {
    long index = write(follower, "a").index();
    CompletableFuture<Void> repair = follower.node().restoreFromLeader();
    assertThat(OutcomeTest.refusal(read(index))).isEqualTo(Reason.RESTORING);
    assertThat(repair).isCompleted();
    cluster.tickUntil(() -> follower.machine().restores > 0);
    assertThat(read(index)).isCompletedWithValue(List.of("a"));
  }

  @Test
  void closingRefusesAWaitingRead() {
    CompletableFuture<List<String>> read = read(1_000);
    follower.node().close();
    cluster.tickUntilDone(read);
    assertThat(OutcomeTest.refusal(read)).isEqualTo(Reason.STOPPED);
  }

  @Test
  void aNegativeIndexIsRejected() {
    assertThatThrownBy(() -> read(-1)).hasMessage("index must be at least 0 (index=-1)");
  }
}
