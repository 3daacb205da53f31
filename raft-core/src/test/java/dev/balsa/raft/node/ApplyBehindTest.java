// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.impl.RunningNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stalled member sends its clients away, but only if the leader can serve them. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
class ApplyBehindTest {
  private final TestCluster cluster = new TestCluster(3, 4, options -> options.sleepAfterTicks(20));
  private final TestMember leader = cluster.leader();
  private final TestMember slow = cluster.other(leader);

  ApplyBehindTest() {
    cluster.tickUntil(() -> SleepingCluster.isAllAsleep(cluster));
  }

  private void writeFor(int ticks) {
    for (int i = 0; i < ticks; i++) {
      leader.node().propose(Tally.command("a"));
      cluster.tick(1);
    }
  }

  private static boolean isBehind(TestMember member) {
    return member.node().condition().refusing(Use.READY) == Limit.APPLY_BEHIND;
  }

  @Test
  void blockedFollowersRefuseNewCallsAtOnceAndFinishTheOpenOnesLater() {
    TestMember third = cluster.other(leader, slow);
    slow.held.add("apply");
    third.held.add("apply");
    RaftNode<Integer> node = slow.node();
    var open = node.propose(Tally.command("open"));
    writeFor(70);

    for (int i = 0; i < 100; i++) {
      writeFor(1);
      assertThat(List.of(slow, third)).allMatch(ApplyBehindTest::isBehind);
    }
    assertThat(
            List.of(
                node.propose(Tally.command("refused")),
                node.readIndex(),
                node.readLocally(() -> 1),
                node.readAtLeast(1, () -> 1),
                node.readWhen(() -> 1, answer -> false, Duration.ofHours(1))))
        .allMatch(call -> call.isDone() && OutcomeTest.refusal(call) == Refusal.Reason.NOT_LEADER);
    assertThat(open).isNotDone();

    slow.held.clear();
    cluster.tick(2);
    assertThat(open).isCompleted();
    assertThat(node.condition()).isSameAs(ReplicaCondition.HEALTHY);
    assertThat(slow.machine().commands()).doesNotContain("refused");
  }

  @Test
  void aSlowFollowerEndsItsOpenCallsBeforeItHasAppliedItsBacklog() {
    slow.held.add("apply");
    writeFor(40);
    RaftNode<Integer> node = slow.node();
    var command = node.propose(Tally.command("open"));
    var read = node.readIndex();
    var local = node.readLocally(() -> 1);
    var waiting = node.readWhen(() -> 1, answer -> false, Duration.ofHours(1));
    var retry = RunningNode.of(node).afterForRetry(Duration.ofMillis(1));
    var ofOtherGroup = slow.nodes.get(2L).readLocally(() -> 1);
    writeFor(30);
    assertThat(isBehind(slow)).isTrue();
    var appliedAtEnd = command.handle((result, failure) -> slow.machine().commands().size());
    var appliedAtWaitEnd = waiting.handle((answer, failure) -> slow.machine().commands().size());

    slow.machine().beforeApply = () -> cluster.pass(Duration.ofMillis(100));
    slow.held.clear();
    cluster.tickUntilDone(ofOtherGroup);

    assertThat(appliedAtEnd.join()).isLessThan(10);
    assertThat(appliedAtWaitEnd).isCompletedWithValue(appliedAtEnd.join());
    assertThatThrownBy(command::join)
        .hasCauseInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("far behind");
    assertThat(List.of(read, local, waiting, retry))
        .allMatch(call -> OutcomeTest.refusal(call) == Refusal.Reason.NOT_LEADER);
    assertThat(ofOtherGroup).isCompletedWithValue(1);
    cluster.tickUntil(() -> slow.machine().commands().contains("open"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneLocalReadRevealsABlockedMemberOfASleepingGroup(boolean leads) {
    TestMember blocked = leads ? leader : slow;
    cluster.tick(10); // the apply worker is probed at most once per election timeout
    blocked.held.add("apply");
    blocked.node().readLocally(() -> 1);
    cluster.tick(150);
    assertThat(isBehind(blocked)).isTrue();

    blocked.held.clear();
    cluster.tick(2);
    assertThat(isBehind(blocked)).isFalse();
    cluster.tickUntil(() -> SleepingCluster.isAllAsleep(cluster));
  }

  @Test
  void equallySlowMembersStayReadyAlthoughTheLeaderFinishesFirst() {
    for (int tick = 0; tick < 400; tick++) {
      for (TestMember member : cluster.all()) {
        member.held.add("apply");
        if (tick % 80 == (member.id == leader.id ? 72 : 79)) {
          member.held.clear();
        }
      }
      writeFor(1);
      assertThat(cluster.all()).noneMatch(ApplyBehindTest::isBehind);
      assertThat(tick % 80 != 70 || RunningNode.of(slow.node()).isApplyStalled()).isTrue();
    }
  }

  @Test
  void aFollowerTakesCallsAgainWhenAllOthersStallToo() {
    slow.held.add("apply");
    writeFor(70);
    assertThat(isBehind(slow)).isTrue();
    cluster.all().forEach(member -> member.held.add("apply"));
    writeFor(70);
    assertThat(cluster.all()).noneMatch(ApplyBehindTest::isBehind);
  }

  @Test
  void callsStillWaitForTheReplayAfterAStart() {
    writeFor(5);
    cluster.crash(slow.id);
    slow.held.add("apply");
    cluster.start(slow.id);
    writeFor(100);
    assertThat(RunningNode.of(slow.node()).isApplyStalled()).isTrue();
    var read = slow.node().readLocally(() -> 1);
    slow.held.clear();
    cluster.tick(2);
    assertThat(read).isCompleted();
  }
}
