// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import org.junit.jupiter.api.Test;

/** A refusal for a limit names the value, the limit and the option. */
class LimitRefusalsTest {
  private final CoreCluster cluster =
      CoreCluster.of(3, config -> config.maxCommandBytes(5).maxUncommittedBytes(100)).elect(1);
  private final TestNode leader = cluster.node(1);

  @Test
  void tooLargeNamesSizeAndLimitAlsoWhenForwarded() {
    Refusal expected =
        new Refusal(
            Reason.TOO_LARGE, 1, "a command of 6 bytes exceeds the leader's maxCommandBytes=5");
    assertThat(leader.propose("a", "123456").refusal()).isEqualTo(expected);
    cluster.node(2).forward(1, "123456");
    cluster.settle();
    assertThat(cluster.node(2).forwards().get(0).result().refusal()).isEqualTo(expected);
  }

  @Test
  void tooManyUncommittedNamesBothAmountsAndTheLimit() {
    leader.propose("12345");
    assertThat(leader.propose("1").refusal().detail())
        .startsWith(
            "53 uncommitted bytes plus 49 proposed bytes exceed the leader's"
                + " maxUncommittedBytes=100");
  }

  @Test
  void storageFullNamesTheMembers() {
    cluster.node(2).raw().storageFull(true);
    cluster.isolate(3).tickAll(10);
    assertThat(leader.propose("a").refusal().detail()).endsWith("free disk space on member 2");
    leader.raw().storageFull(true);
    assertThat(leader.propose("a").refusal().detail()).startsWith("the leader's disk is full");
  }

  @Test
  void learnerBehindNamesItsIndexOrItsSilence() {
    cluster.change(1, MembershipChange.none().addLearner(Member.of(4, "")));
    cluster.settle();
    MembershipChange promote = MembershipChange.none().promote(4);
    assertThat(leader.change(promote).refusal().detail())
        .startsWith("member 4 has acknowledged index 0 of 2;")
        .contains("maxBytesPerAppend=1048576");
    cluster.tickAll(12);
    assertThat(leader.change(promote).refusal().detail())
        .isEqualTo("member 4 has not answered within electionTicks=10");
  }

  @Test
  void overloadedNamesTheLimitOfPendingReads() {
    TestNode follower = cluster.node(2).holdReadies(true);
    for (int i = 1; i <= LocalReads.MAX_PENDING; i++) {
      follower.readIndex(i);
    }
    assertThat(follower.readIndex(LocalReads.MAX_PENDING + 1).detail())
        .isEqualTo("member 2 has reached the fixed limit of 10000 pending reads");
  }
}
