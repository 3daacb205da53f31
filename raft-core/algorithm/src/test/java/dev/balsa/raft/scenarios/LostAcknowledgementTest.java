// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The leader finds out what a follower with a full disk holds, whichever messages are lost. */
class LostAcknowledgementTest {
  /** Member 1 leads, and needs member 2 for every commit. */
  private static CoreCluster withoutMember3(CoreCluster cluster) {
    return cluster.elect(1).tickAll(1).isolate(3);
  }

  private static boolean isAcknowledgement(Message message) {
    return message instanceof AppendEntriesResponse;
  }

  @Test
  void asksAgainAfterALateAcknowledgementEndedTheProbe() {
    CoreCluster cluster = withoutMember3(CoreCluster.of(3));
    cluster.hold(LostAcknowledgementTest::isAcknowledgement);
    cluster.propose(1, "a");
    Message first = cluster.settle().take(LostAcknowledgementTest::isAcknowledgement).get(0);
    cluster.propose(1, "b");
    cluster.settle().node(2).raw().storageFull(true);
    cluster.tickAll(1).drop(LostAcknowledgementTest::isAcknowledgement);
    cluster.hold(message -> false).deliver(first);
    assertThat(cluster.node(1).commands()).containsExactly("a");

    cluster.tickAll(2);
    assertThat(cluster.node(1).commands()).containsExactly("a", "b");
    assertThat(cluster.node(2).commands()).containsExactly("a", "b");
  }

  @Test
  void asksAgainWhileTheNextEntriesAreTooLargeForOneAppend() {
    CoreCluster cluster =
        withoutMember3(
            CoreCluster.of(3, config -> config.maxBytesPerAppend(50).entryCacheBytes(0)));
    cluster.hold(LostAcknowledgementTest::isAcknowledgement);
    EntryId stored = cluster.propose(1, "a");
    cluster.settle().node(2).raw().storageFull(true);
    cluster.propose(1, "b");
    cluster.change(1, MembershipChange.none().addLearner(Member.of(4, "")));
    cluster.drop(message -> true).hold(message -> false);

    cluster.tickAll(4);
    assertThat(cluster.node(1).commit()).isEqualTo(stored.index());
    assertThat(cluster.node(2).commands()).containsExactly("a");
  }

  @Test
  void learnsTheFollowersLastEntryAfterAnyLossAndThenStopsAsking() {
    for (int seed = 0; seed < 300; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int cacheBytes = random.nextBoolean() ? 0 : 1 << 20;
      CoreCluster cluster =
          withoutMember3(
              CoreCluster.of(
                  3, c -> c.checkQuorum(false).maxBytesPerAppend(100).entryCacheBytes(cacheBytes)));
      TestNode leader = cluster.node(1);
      TestNode follower = cluster.node(2);
      for (int step = 0; step < 60; step++) {
        injectFault(cluster, random);
      }
      follower.raw().storageFull(true);
      cluster.drop(message -> random.nextBoolean()).tickAll(5);
      assertThat(leader.status().progress().get(0).match())
          .as("seed %d", seed)
          .isEqualTo(follower.status().last().index());

      List<Message> later = new ArrayList<>();
      cluster.overhear(later::add).tickAll(3);
      assertThat(later)
          .as("seed %d", seed)
          .noneMatch(m -> m instanceof AppendEntries && m.to() == 2);
    }
  }

  private static void injectFault(CoreCluster cluster, SplittableRandom random) {
    TestNode leader = cluster.node(1);
    switch (random.nextInt(12)) {
      case 0, 1 -> leader.propose("a");
      case 2 -> leader.change(MembershipChange.none().updateContext(3, "m" + random.nextInt()));
      case 3 -> cluster.node(2).raw().storageFull(random.nextBoolean());
      case 4 -> leader.raw().unreachable(2);
      case 5 -> cluster.tick(1, 1);
      case 6 -> cluster.drop(message -> random.nextBoolean());
      default -> {
        cluster.drop(message -> message.to() != 1 && message.to() != 2);
        if (cluster.inFlightCount() > 0) {
          cluster.deliver(cluster.take(0));
        }
      }
    }
    cluster.settleNode(leader);
  }
}
