// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Members 2 and 3 return from older copies and elect a term again that member 1 has entries of. */
class RestoredMajorityTest {
  private final OperatedCluster hosts = new OperatedCluster(1, true);
  private final TestCluster cluster = hosts.cluster;

  static Stream<Arguments> histories() {
    List<String> same = Collections.nCopies(200, "same");
    return Stream.of(
        Arguments.of(List.of("real"), List.of("x", "y", "z")),
        Arguments.of(List.of("real", "same"), List.of("x", "same", "y")),
        Arguments.of(List.of("+4"), List.of("x", "y")),
        Arguments.of(List.of("+4"), List.of("+5", "x")),
        Arguments.of(List.of("real", "real", "real"), List.of("x")),
        Arguments.of(List.of("real"), List.of()),
        Arguments.of(List.of("same", "real"), List.of("same")),
        Arguments.of(concat("real", same), concat("x", same)));
  }

  private static List<String> concat(String first, List<String> rest) {
    return Stream.concat(Stream.of(first), rest.stream()).toList();
  }

  /** Leaves member 1 stopped with the real history. A step such as "+4" adds a learner. */
  private void fork(List<String> real, List<String> restored) {
    hosts.stopAll();
    MemoryLogEngine two = hosts.member(2).disk.copy();
    MemoryLogEngine three = hosts.member(3).disk.copy();
    cluster.all().forEach(member -> hosts.restart(member.id));
    real.forEach(this::run);
    long term = cluster.leader().status().hardState().term();
    hosts.stopAll();
    hosts.start(2, two);
    hosts.start(3, three);
    restored.forEach(this::run);
    assertThat(cluster.leader().status().hardState().term()).isEqualTo(term);
  }

  private void run(String step) {
    if (step.startsWith("+")) {
      Member learner = Member.of(Long.parseLong(step), "m" + step);
      cluster.tick(5);
      var change =
          cluster.leader().node().changeMembership(MembershipChange.none().addLearner(learner));
      cluster.tickUntilDone(change);
      assertThat(change).isCompleted();
      cluster.tick(2);
    } else {
      hosts.write(step);
    }
  }

  @ParameterizedTest
  @MethodSource("histories")
  void memberWithTheRealHistoryStopsBeforeItFollows(List<String> real, List<String> restored) {
    fork(real, restored);
    hosts.restart(1);
    RaftNode<Integer> node = hosts.member(1).node();
    long last = node.status().last().index();
    try (CapturedLog log = new CapturedLog()) {
      cluster.tickUntil(() -> node.state() == NodeState.FAILED);
      assertThat(log.text()).contains("contradicts a committed entry");
    }
    assertThat(node.status().leader()).isZero();
    assertThat(node.status().last().index()).isEqualTo(last);
  }

  @Test
  void restoredFollowerStopsWhenTheMemberWithTheRealHistoryLeads() {
    fork(List.of("real", "real", "real"), List.of("x"));
    long leader = cluster.leader().id;
    TestMember follower = hosts.member(leader == 2 ? 3 : 2);
    hosts.stop(leader);
    hosts.restart(1);
    cluster.tickUntil(() -> follower.node().state() == NodeState.FAILED);
    assertThat(follower.machine().commands()).containsExactly("a", "x");
  }

  @Test
  void equalHistoriesContinue() {
    fork(List.of("same"), List.of("same", "more"));
    hosts.restart(1);
    cluster.tickUntil(() -> hosts.member(1).machine().commands().contains("more"));
    assertThat(hosts.member(1).fatal).isNull();
  }

  @Test
  void memberFollowsALeaderThatDoesNotAnswer() {
    TestMember follower = cluster.follower();
    hosts.stop(follower.id);
    hosts.write("b");
    SleepingCluster.hold(cluster, message -> message instanceof MemberQuery);
    hosts.restart(follower.id);
    cluster.tickUntil(() -> follower.machine().commands().contains("b"));
    assertThat(follower.fatal).isNull();
  }
}
