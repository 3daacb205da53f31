// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.model.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Lease reads while the loop, or the caller, is preempted. The lease outlasts an election. */
@Timeout(120)
class LeaseRaceTest {
  private final TestCluster cluster =
      new TestCluster(3, 1, options -> options.requestTimeout(Duration.ofSeconds(10)));
  private final Preemption preemption = new Preemption();
  private TestMember leader;
  private CompletableFuture<List<String>> read;

  @BeforeEach
  void takeLease() {
    cluster.all().forEach(member -> member.node().setLeaseReads(LeaseReads.ofMillis(3_000)));
    leader = cluster.leader();
    cluster.tickUntil(() -> leader.status().membership().leaseReads().isOn());
    cluster.tick(2);
    read();
    cluster.settle();
    assertThat(leader.node().metrics().leaseReads.value()).isEqualTo(1);
  }

  @AfterEach
  void release() {
    preemption.close();
  }

  private void read() {
    read = leader.node().read(() -> List.copyOf(leader.machine().commands()));
  }

  /** Stops the leader's loop when such a message is queued, and puts that on the wire. */
  private void preemptLoopAfterSending(MessageType type) throws Exception {
    leader.transport.aroundSend(
        message -> {},
        message -> {
          if (message.type() == type) {
            preemption.point();
          }
        });
    preemption.runToPoint(() -> leader.turn("loop"));
    // As the log worker or another loop may at any time.
    leader.transport.flush();
    cluster.network.deliverAll();
  }

  @Test
  void theLeaseCoversACommitBeforeAFollowerHearsOfIt() throws Exception {
    TestMember follower = cluster.follower();
    long committed = leader.status().hardState().commit();
    var write = follower.node().propose(Tally.command("a"));
    leader.transport.aroundSend(
        message -> {},
        message -> {
          if (message instanceof Heartbeat notice
              && notice.to() == follower.id
              && notice.commit().index() > committed) {
            preemption.point();
          }
        });
    leader.held.add("loop");
    cluster.settle();
    // The leader appends the command. Its next iteration finds the acknowledgements.
    leader.turn("loop");
    cluster.settle();
    preemption.runToPoint(() -> leader.turn("loop"));
    leader.transport.flush();
    cluster.settle();
    assertThat(write).isCompleted();

    read();
    cluster.settle();

    assertThat(read).isNotDone();
    preemption.resume();
    leader.held.clear();
    cluster.tickUntilDone(read);
    assertThat(read).isCompletedWithValue(List.of("a"));
  }

  private void writeAtSuccessor() {
    cluster.tickUntil(() -> cluster.leader().id != leader.id);
    var write = cluster.leader().node().propose(Tally.command("a"));
    cluster.tickUntilDone(write);
    assertThat(write).isCompleted();
  }

  @Test
  void theLeaseIsWithdrawnBeforeTheOldLeaderAnswersInTheNewTerm() throws Exception {
    TestMember next = cluster.follower();
    leader.held.add("loop");
    var _ = leader.node().transferLeadership(next.id);
    leader.turn("loop");
    cluster.settle();
    assertThat(next.leads(1)).isTrue();
    // The log worker has the answers by then. They end the successor's wait for the lease.
    leader.onRoleChange = preemption::point;
    preemption.runToPoint(() -> leader.turn("loop"));
    var write = next.node().propose(Tally.command("a"));
    cluster.settle();
    assertThat(write).isCompleted();

    read();
    cluster.settle();

    assertThat(read).isNotDone();
    preemption.resume();
    leader.held.clear();
    cluster.tickUntilDone(read);
    assertThat(read).isCompletedWithValue(List.of("a"));
  }

  @Test
  void aLeaseCountsFromBeforeItsHeartbeatWasSent() throws Exception {
    leader.held.add("loop");
    cluster.tick(1);
    preemptLoopAfterSending(MessageType.HEARTBEAT);
    // The answer waits in the leader's mailbox, and nothing of the next term follows it.
    cluster.settle();
    cluster.cutOff(leader.id);
    writeAtSuccessor();

    preemption.resume();
    leader.held.clear();
    cluster.settle();
    read();
    cluster.settle();

    assertThat(leader.leads(1)).isTrue();
    assertThat(read).isNotDone();
  }

  private void preemptReaderWithLease() throws Exception {
    cluster.afterClockRead = preemption::point;
    preemption.runToPoint(this::read);
  }

  @Test
  void aReadThatHoldsTheLeaseDoesNotReachTheMachineOfAStoppedGroup() throws Exception {
    preemptReaderWithLease();
    cluster.tickUntilDone(leader.host.stopGroup(1));

    preemption.resume();
    cluster.settle();

    assertRefusedAsStopped();
  }

  @Test
  void aReadThatHoldsTheLeaseEndsThoughTheHostHasTerminated() throws Exception {
    preemptReaderWithLease();
    leader.host.shutdown();
    cluster.tickUntilDone(leader.host.terminated());

    preemption.resume();

    assertRefusedAsStopped();
  }

  private void assertRefusedAsStopped() {
    assertThat(read).isCompletedExceptionally();
    assertThatThrownBy(read::join)
        .cause()
        .isInstanceOfSatisfying(
            RefusedException.class,
            e -> assertThat(e.refusal().reason()).isEqualTo(Refusal.Reason.STOPPED));
  }
}
