// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A member that cannot write sends its clients away, but only if another can serve them. */
class DiskBehindTest {
  private TestCluster cluster = TestCluster.ofThree();

  private static CompletableFuture<Integer> watch(TestMember member) {
    return member.node().readWhen(() -> 0, answer -> false, Duration.ofHours(1));
  }

  private void write() {
    var _ = cluster.leader().node().propose(Tally.command("a"));
    cluster.tick(2);
  }

  private void assertServes(TestMember member) {
    var read = member.node().readIndex();
    cluster.settle();
    assertThat(read).isCompleted();
    assertThat(member.node().condition()).isSameAs(ReplicaCondition.HEALTHY);
  }

  @ParameterizedTest
  @CsvSource({"true,false", "true,true", "false,false", "false,true"})
  void shedsUntilTheDiskWorksAgain(boolean isFull, boolean wasLeader) {
    TestMember sick = wasLeader ? cluster.leader() : cluster.follower();
    cluster.tick(20);
    var watch = watch(sick);
    cluster.settle();
    if (isFull) {
      sick.disk.fillUp();
    } else {
      sick.held.add("log");
    }
    write();
    cluster.tickUntil(() -> cluster.leader().id != sick.id);
    write();
    cluster.tick(isFull ? 10 : 25);

    assertThat(sick.node().condition().refusing(Use.READY)).isEqualTo(Limit.DISK_BEHIND);
    var read = sick.node().readIndex();
    var command = sick.node().propose(Tally.command("refused"));
    var local = sick.node().readLocally(() -> 1);
    var snapshot = sick.node().takeSnapshot();
    cluster.settle();
    assertThat(List.of(watch, read, command))
        .allMatch(call -> OutcomeTest.refusal(call) == Refusal.Reason.NOT_LEADER);
    assertThat(local).isCompleted();
    assertThat(snapshot).isNotCompletedExceptionally();

    sick.disk.makeRoom();
    sick.held.clear();
    cluster.tick(20);
    assertServes(sick);
    assertThat(sick.machine().commands()).containsExactly("a", "a");
  }

  @Test
  void requestsInFlightEndUnlessOnlyThisMemberCanAnswerThem() {
    TestMember sick = cluster.follower();
    cluster.tick(20);
    sick.held.add("log");
    var repeatable =
        RunningNode.of(sick.node()).proposeChecked(CheckedEntry.repeatable(Tally.command("a")));
    var plain = sick.node().propose(Tally.command("b"));
    cluster.settle();
    var read = sick.node().readIndex();
    var local = sick.node().readAtLeast(sick.status().last().index(), () -> 1);
    cluster.tick(28);
    assertThat(OutcomeTest.failure(repeatable)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(OutcomeTest.refusal(read)).isEqualTo(Refusal.Reason.NOT_LEADER);

    sick.held.clear();
    cluster.tick(2);
    assertThat(plain).isCompletedWithValue(2);
    assertThat(local).isCompleted();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aGroupWhoseDisksAreAllFullStaysReadable(int size) {
    cluster = new TestCluster(size, 1, options -> {});
    TestMember leader = cluster.leader();
    cluster.tick(20);
    var watches = cluster.all().stream().map(DiskBehindTest::watch).toList();
    cluster.all().forEach(member -> member.disk.fillUp());
    write();
    write();
    cluster.tick(60);
    assertThat(cluster.all()).allMatch(member -> member.status().storageFull());
    cluster.all().forEach(this::assertServes);

    // Also through an election, whose first entry commits.
    cluster.cutOff(leader.id);
    cluster.tick(30);
    cluster.network.healAll();
    cluster.tick(30);
    cluster.all().forEach(this::assertServes);
    assertThat(watches).noneMatch(CompletableFuture::isDone);
  }

  @Test
  void aShortStallShedsNothing() {
    TestMember slow = cluster.follower();
    cluster.tick(20);
    var watch = watch(slow);
    slow.held.add("log");
    write();
    cluster.tick(15);
    slow.held.clear();
    cluster.tick(15);
    assertThat(watch).isNotDone();
  }
}
