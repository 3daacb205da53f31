// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The core's disk-stall and in-flight limits, set through {@link NodeOptions}. */
class ReplicationOptionsTest {
  /** Ticks until a leader whose log writes hang stops leading; 100 if it does not. */
  private static int ticksUntilStepDown(int diskStallTicks) {
    TestCluster cluster = new TestCluster(3, 1, options -> options.diskStallTicks(diskStallTicks));
    TestMember leader = cluster.leader();
    cluster.tick(5);
    leader.held.add("log");
    assertThat(propose(cluster, leader)).isNotCompletedExceptionally();
    int ticks = 0;
    while (ticks < 100 && leader.leads(1)) {
      cluster.tick(1);
      ticks++;
    }
    return ticks;
  }

  @Test
  void diskStallTicksDecidesWhenALeaderStepsDown() {
    assertThat(ticksUntilStepDown(4)).isBetween(4, 6);
    assertThat(ticksUntilStepDown(40)).isBetween(40, 42);
    assertThat(ticksUntilStepDown(-1)).isBetween(20, 22);
    assertThat(ticksUntilStepDown(0)).isEqualTo(100);
  }

  /** How many of 20 commands of 1,000 bytes reach a follower that acknowledges none. */
  private static long sentWithoutAcknowledgement(Consumer<NodeOptions.Builder> changes) {
    TestCluster cluster = new TestCluster(3, 1, changes);
    TestMember leader = cluster.leader();
    TestMember follower = cluster.follower();
    cluster.tick(5);
    cluster.network.dropSilently(follower.id, leader.id);
    Status before = follower.status();
    for (int i = 0; i < 20; i++) {
      assertThat(propose(cluster, leader)).isCompleted();
    }
    return follower.status().last().index() - before.last().index();
  }

  private static CompletableFuture<Integer> propose(TestCluster cluster, TestMember leader) {
    CompletableFuture<Integer> future = leader.node().propose(new byte[1_000]);
    cluster.settle();
    return future;
  }

  @Test
  void inflightLimitsBoundWhatAFollowerIsSent() {
    assertThat(sentWithoutAcknowledgement(options -> {})).isEqualTo(20);
    assertThat(sentWithoutAcknowledgement(options -> options.maxInflightAppends(3))).isEqualTo(3);
    assertThat(sentWithoutAcknowledgement(options -> options.maxInflightBytes(5_000))).isEqualTo(5);
  }
}
