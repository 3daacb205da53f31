// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.StateCheck;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A snapshot and a state check of a machine on the heap take turns. */
class HeapViewsTest {
  private static final Duration A_WHILE = Duration.ofSeconds(3);

  private final Group group = new Group(null, id -> new Machine());
  private final long leader = group.leader();
  private final long follower = group.follower();

  private static final class Machine extends SumMachine implements Total {
    int views;
    Runnable onView = () -> {};

    @Override
    protected Long state() {
      views++;
      onView.run();
      return total;
    }
  }

  @BeforeEach
  void forgetTheViewsOfTheInitialState() {
    write();
    Group.IDS.forEach(id -> machine(id).views = 0);
  }

  private Machine machine(long id) {
    return (Machine) group.machines.get(id);
  }

  private void write() {
    group.await(group.clientOf(leader).propose(1L));
    group.run(A_WHILE);
  }

  private CompletableFuture<StateCheck> check() {
    return group.nodes.get(leader).checkState();
  }

  private CompletableFuture<Long> snapshot() {
    return group.nodes.get(follower).takeSnapshot();
  }

  private CompletableFuture<StateCheck> heldCheck() {
    group.heldAgent = "check";
    var check = check();
    group.run(A_WHILE);
    return check;
  }

  private void assertEndsEqual(CompletableFuture<StateCheck> check) {
    group.heldAgent = "";
    assertThat(group.await(check).verdict()).isEqualTo(StateCheck.Verdict.EQUAL);
    assertThat(check.join().replicas()).noneMatch(replica -> replica.stateHash().isEmpty());
  }

  @Test
  void aCheckWaitsForASnapshotAndHasItsTurnBeforeTheNext() {
    group.heldAgent = "snapshot";
    var first = snapshot();
    var check = check();
    write();
    assertThat(machine(follower).views).isOne();
    assertThat(machine(leader).views).isZero();

    var second = snapshot();
    assertEndsEqual(check);
    assertThat(check.join().index()).isBetween(group.await(first), group.await(second));
  }

  @Test
  void aSnapshotWaitsForACheckAndCommandsDoNot() {
    var check = heldCheck();
    var snapshot = snapshot();
    write();
    group.assertTotal(2);
    assertThat(machine(follower).views).isOne();

    assertEndsEqual(check);
    group.await(snapshot);
    assertThat(machine(follower).views).isEqualTo(2);
  }

  @Test
  void aStuckSnapshotLeavesOnlyItsMemberUncompared() {
    group.heldAgent = "snapshot";
    var snapshot = snapshot();
    StateCheck check = group.await(check());
    assertThat(check.members(StateCheck.Outcome.NOT_COMPARED)).containsExactly(follower);
    assertThat(check.toString()).contains("INCOMPLETE", "state was not compared", "snapshot");
    assertThat(machine(follower).views).isOne();
    group.heldAgent = "";
    group.await(snapshot);
  }

  @Test
  void aSnapshotCancelsAStuckCheckWhichStartsAgain() {
    var check = heldCheck();
    long index = group.await(snapshot());
    assertEndsEqual(check);
    assertThat(check.join().index()).isGreaterThan(index);
  }

  @Test
  void aSnapshotForACatchUpDoesNotWait() {
    var check = heldCheck();
    group.await(group.nodes.get(follower).restoreFromLeader());
    group.run(A_WHILE);
    assertThat(group.nodes.get(follower).metrics().snapshotsInstalled.value()).isOne();
    assertEndsEqual(check);
  }

  @Test
  void aSnapshotForDiskSpaceDoesNotWait() {
    var check = heldCheck();
    group.disk(follower).fillUp();
    write();
    assertThat(group.nodes.get(follower).status().snapshotIndex()).isPositive();
    group.disk(follower).makeRoom();
    assertEndsEqual(check);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStateCallOfOver100MillisWarnsOnce(boolean isCheck) {
    try (CapturedLog log = new CapturedLog()) {
      for (int ticks = 1; ticks <= 3; ticks++) {
        Runnable shorter = machine(follower).onView;
        machine(follower).onView =
            () -> {
              shorter.run();
              group.tickOnly();
            };
        write();
        CompletableFuture<?> viewed = isCheck ? check() : snapshot();
        group.await(viewed);
      }
      assertThat(log.text())
          .containsOnlyOnce("blocked commands")
          .contains("state() blocked commands for 200 ms", "persistent collections");
    }
  }
}
