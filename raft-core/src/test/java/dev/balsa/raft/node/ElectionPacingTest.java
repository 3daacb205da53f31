// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts that start with more groups than may hold an election at once. */
class ElectionPacingTest {
  private static long leaders(TestCluster cluster) {
    return SleepingCluster.running(cluster).stream()
        .flatMap(member -> member.nodes.values().stream())
        .filter(TestMember::leads)
        .count();
  }

  @Test
  @Tag("slow")
  void groupsElectAndSleepOnANetworkThatCannotCarryThemAllAwake() {
    int groups = 1_500;
    int messagesPerTick = 1_500;
    TestCluster cluster = new TestCluster(3, groups, options -> {});
    ArrayDeque<Runnable> queue = new ArrayDeque<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (queue.size() < 40 * messagesPerTick) {
            queue.add(delivery);
          }
        });
    for (int tick = 0; tick < 250 && !SleepingCluster.isAllAsleep(cluster); tick++) {
      cluster.tick(1);
      for (int sent = 0; sent < messagesPerTick && !queue.isEmpty(); ) {
        for (; sent < messagesPerTick && !queue.isEmpty(); sent++) {
          queue.remove().run();
        }
        cluster.settle();
      }
    }
    assertThat(leaders(cluster)).isEqualTo(groups);
    assertThat(SleepingCluster.isAllAsleep(cluster)).isTrue();
  }

  @Test
  void groupsSleepAlthoughARoundTripTakesLongerThanAnElectionTimeout() {
    TestCluster cluster = new TestCluster(3, 2, options -> {});
    cluster.tick(5);
    ArrayDeque<List<Runnable>> inFlight = new ArrayDeque<>();
    cluster.network.intercept((message, delivery) -> inFlight.getLast().add(delivery));
    for (int tick = 0; tick < 90; tick++) {
      inFlight.add(new ArrayList<>());
      // The delay grows gradually, so that the leaders keep their quorum.
      if (inFlight.size() > Math.min(7, 1 + tick / 2)) {
        inFlight.remove().forEach(Runnable::run);
      }
      cluster.tick(1);
    }
    assertThat(SleepingCluster.isAllAsleep(cluster)).isTrue();
  }

  @Test
  @Tag("slow")
  void theOnlyReplicaThatCanWinDoesNotWaitForASlot() {
    TestCluster cluster = new TestCluster(3, 200, options -> {});
    cluster.tick(10);
    cluster.crash(2);
    cluster.tick(30);
    cluster.tickUntilDone(cluster.member(1).nodes.get(200L).propose(new byte[1]));
    cluster.crash(3);
    cluster.crash(1);
    cluster.start(1);
    cluster.start(2);
    // The groups that have the slots cannot elect.
    for (long id = 1; id < 200; id++) {
      var _ = cluster.member(2).host.stopGroup(id);
    }
    CompletableFuture<Integer> result = cluster.member(2).nodes.get(200L).propose(new byte[1]);
    cluster.tick(15);
    assertThat(result).isCompleted();
  }

  @Test
  @Tag("slow")
  void aRequestDoesNotWaitForASlot() {
    TestCluster cluster = new TestCluster(3, 600, options -> {});
    CompletableFuture<Integer> result = cluster.member(1).nodes.get(600L).propose(new byte[1]);
    cluster.tick(4);
    assertThat(result).isCompletedWithValue(1);
    assertThat(cluster.all()).as("the group before it still waits").noneMatch(m -> m.leads(599));
  }

  /** The remote port refuses calls to a leaderless replica, so they could not bypass the queue. */
  @Test
  void theWaitForASlotDoesNotMakeAReplicaLeaderless() {
    TestCluster cluster = new TestCluster(3, 200, options -> {});
    cluster.crash(2);
    cluster.crash(3);
    RaftNode<Integer> queued = cluster.member(1).nodes.get(200L);
    cluster.tick(60);
    assertThat(RunningNode.of(queued).isElectionOverdue()).isTrue();
    assertThat(RunningNode.of(queued).isLeaderless()).isFalse();

    var _ = queued.propose(new byte[1]);
    cluster.tick(45);
    assertThat(RunningNode.of(queued).isLeaderless()).isFalse();
    cluster.tick(10);
    assertThat(RunningNode.of(queued).isLeaderless()).isTrue();
  }

  @Test
  void groupsWithoutAQuorumDoNotKeepTheOthersFromElecting() {
    TestCluster cluster = new TestCluster(3, 200, options -> {});
    cluster.foundByMajority();
    cluster.crash(3);
    for (long id = 1; id < 200; id++) {
      var _ = cluster.member(2).host.stopGroup(id);
    }
    cluster.crash(1);
    cluster.settle();
    cluster.tick(1);
    // Only member 1, whose slots go to the groups that member 2 has stopped, can campaign.
    cluster.start(1);
    cluster.network.intercept(
        (message, delivery) -> {
          if (!(message instanceof RequestVote) || message.from() == 1) {
            delivery.run();
          }
        });
    cluster.tick(25);
    assertThat(cluster.member(1).leads(200)).isFalse();
    cluster.tick(35);
    assertThat(cluster.member(1).leads(200)).isTrue();
  }
}
