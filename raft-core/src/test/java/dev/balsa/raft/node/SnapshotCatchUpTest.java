// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower needs one snapshot and then the log, within the bound of 25 kB plus four states. */
class SnapshotCatchUpTest {
  private static final String STATE = "s".repeat(20_000);

  /** With its overhead, a command counts 1,000 bytes. */
  private static final byte[] COMMAND = new byte[1000 - Entry.OVERHEAD_BYTES];

  private final TestCluster cluster =
      new TestCluster(
          3,
          1,
          options ->
              options
                  .snapshotEvery(4)
                  .trailingEntries(0)
                  .snapshotEveryBytes(20_000)
                  .trailingBytes(5_000));
  private final TestMember leader = cluster.leader();
  private final TestMember behind = cluster.other(leader);

  private void write(int count) {
    for (int i = 0; i < count; i++) {
      leader.machine().commands().clear();
      leader.machine().commands().add(STATE);
      cluster.tickUntilDone(leader.node().propose(COMMAND));
    }
  }

  private void leaveBehind() {
    cluster.tick(15);
    cluster.crash(behind.id);
    cluster.tick(15);
    write(10);
    cluster.start(behind.id);
  }

  /** To the leader, a snapshot that is not acknowledged is still being fetched. */
  private void startSlowTransfer() {
    leaveBehind();
    behind.held.add("log");
    cluster.tickUntil(() -> behind.host.metrics().snapshotFetches.value() == 1);
  }

  private void catchUp() {
    behind.held.clear();
    cluster.tickUntil(() -> behind.status().appliedIndex() == leader.status().last().index());
  }

  private long retained() {
    return leader.status().snapshotIndex() + 1 - leader.status().firstIndex();
  }

  private long lagging() {
    return SleepingCluster.gauge(leader, "groups_lagging_members");
  }

  @Test
  void oneSnapshotIsEnoughEvenIfTheFollowerIsSilentForAWhile() {
    startSlowTransfer();
    write(60);
    cluster.network.dropSilently(behind.id, leader.id);
    write(30);
    cluster.network.healAll();
    write(5);
    assertThat(lagging()).isZero();
    catchUp();
    assertThat(behind.host.metrics().snapshotFetches.value()).isOne();
    write(5);
    assertThat(retained()).isZero();
  }

  @Test
  void retentionIsBoundedAndASecondSnapshotIsReported() {
    startSlowTransfer();
    write(150);
    assertThat(retained()).isEqualTo((25_000 + 4 * (STATE.length() + 1 + COMMAND.length)) / 1000);
    try (CapturedLog log = new CapturedLog()) {
      catchUp();
      assertThat(log.text())
          .contains("member " + behind.id + " cannot catch up", "it needs another");
    }
    assertThat(behind.installed).hasSize(2);
  }

  @Test
  void offerThatCrossesTheAcknowledgementStartsNoTransfer() {
    startSlowTransfer();
    List<Runnable> offers = new ArrayList<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (message instanceof InstallSnapshot) {
            offers.add(delivery);
          } else if (!(message instanceof AppendEntries) || message.to() != behind.id) {
            delivery.run();
          }
        });
    write(20);
    behind.held.clear();
    cluster.tick(3);
    assertThat(offers).isNotEmpty();
    offers.forEach(Runnable::run);
    cluster.network.intercept((message, delivery) -> delivery.run());
    catchUp();
    assertThat(behind.host.metrics().snapshotFetches.value()).isOne();
  }

  @Test
  void nothingIsRetainedForAFollowerThatStaysSilent() {
    startSlowTransfer();
    cluster.crash(behind.id);
    cluster.tick(620);
    write(10);
    assertThat(retained()).isZero();
  }

  @Test
  void growingLagRaisesTheGaugeUntilTheFollowerHasCaughtUp() {
    cluster.tick(15);
    behind.held.add("log");
    try (CapturedLog log = new CapturedLog()) {
      for (int i = 0; i < 20; i++) {
        write(1);
        cluster.tick(10);
      }
      assertThat(log.text()).containsOnlyOnce("it stores entries more slowly");
    }
    assertThat(lagging()).isOne();
    for (int i = 0; i < 10; i++) {
      write(1);
      cluster.tick(10);
    }
    assertThat(RunningNode.of(leader.node()).notes().outrunMembers()).containsExactly(behind.id);
    catchUp();
    assertThat(RunningNode.of(leader.node()).notes().outrunMembers()).isEmpty();
    assertThat(lagging()).isZero();
    assertThat(behind.installed).isEmpty();
  }

  @Test
  void followerLeavesASenderThatWentSilentForTheNewLeader() {
    leader.transport.stallFetches();
    leaveBehind();
    cluster.tickUntil(() -> behind.host.metrics().snapshotFetches.value() == 1);
    cluster.cutOff(leader.id);
    cluster.tick(40);
    assertThat(cluster.other(leader, behind).node().readyTerm()).isPositive();
    assertThat(behind.installed).hasSize(1);
  }
}
