// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.LeaderTermTest.refusalOf;
import static dev.balsa.raft.node.Tally.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.node.impl.RunningHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@link RaftNode#after}, with the default tick of 100 ms. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
class AfterTest {
  private final TestCluster cluster = new TestCluster(1, 2, options -> options.inboxCapacity(4));
  private final TestMember member = cluster.leader();
  private final RaftNode<Integer> node = member.node();

  @Test
  void delaysCompleteInOrderOnTheApplyWorkerAndNotEarly() {
    List<Integer> done = new ArrayList<>();
    for (int millis : new int[] {201, 200, 150, -1}) {
      node.after(Duration.ofMillis(millis)).thenRun(() -> done.add(millis));
    }
    cluster.tick(1);
    assertThat(done).containsExactly(-1);
    member.held.add("apply");
    cluster.tick(1);
    assertThat(done).containsExactly(-1);
    member.held.clear();
    cluster.settle();
    assertThat(done).containsExactly(-1, 150, 200);
  }

  @Test
  void theLoopIsDueWhenADelayShorterThanATickIs() {
    Agent loop = member.host.agents().get(0);
    node.after(Duration.ofNanos(7));
    assertThat(loop.dueNanos() % 1_000).isEqualTo(7);
  }

  @Test
  void theNumberIsBoundedForEachGroupAndCancellingFreesAPlace() {
    Duration forever = Duration.ofSeconds(Long.MAX_VALUE);
    List<CompletableFuture<Void>> all = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      all.add(node.after(forever));
    }
    cluster.tick(1);
    assertThat(all).noneMatch(CompletableFuture::isDone);
    assertThat(refusalOf(node.after(forever))).isEqualTo(Reason.OVERLOADED);
    assertThat(member.nodes.get(2L).after(forever)).isNotDone();
    all.get(0).cancel(false);
    assertThat(node.after(forever)).isNotDone();
  }

  @Test
  void delaysAreRefusedWhenTheirGroupStops() {
    CompletableFuture<Void> own = node.after(Duration.ofHours(1));
    CompletableFuture<Void> other = member.nodes.get(2L).after(Duration.ofHours(1));
    member.machine().poison = "bad";
    node.propose(command("bad"));
    cluster.tick(1);
    assertThat(refusalOf(own)).isEqualTo(Reason.STOPPED);
    assertThat(refusalOf(node.after(Duration.ZERO))).isEqualTo(Reason.STOPPED);
    assertThat(other).isNotDone();
    node.close();
    cluster.tickUntilDone(member.host.terminated());
    assertThat(refusalOf(other)).isEqualTo(Reason.STOPPED);
  }

  @Test
  @Tag("slow")
  void abortRefusesADelayThatWaitsForAStuckApplyWorker() {
    member.held.add("apply");
    CompletableFuture<Void> due = node.after(Duration.ZERO);
    cluster.tick(1);
    RunningHost.of(member.host).abort(new IllegalStateException("stuck"), Runnable::run);
    assertThat(refusalOf(due)).isEqualTo(Reason.STOPPED);
  }
}
