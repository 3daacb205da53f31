// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.node.impl.RunningHost;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One thread of a host is preempted within an iteration, and the others go on. */
@Timeout(120)
class HostRaceTest {
  private final Preemption preemption = new Preemption();

  @AfterEach
  void release() {
    preemption.close();
  }

  private static TestCluster settled(TestCluster cluster) {
    cluster.leader();
    cluster.tick(5);
    return cluster;
  }

  private static List<MessageType> recordSends(TestMember member, Consumer<Message> before) {
    List<MessageType> sent = new CopyOnWriteArrayList<>();
    member.transport.aroundSend(before, message -> sent.add(message.type()));
    return sent;
  }

  private void preemptLogInWrite(TestCluster cluster, TestMember follower) throws Exception {
    follower.held.add("log");
    var _ = cluster.leader().node().propose(Tally.command("b"));
    cluster.settle();
    follower.disk.beforeWrite(preemption::point);
    preemption.runToPoint(() -> follower.turn("log"));
  }

  @Test
  void neitherThreadAcknowledgesAWriteInFlight() throws Exception {
    TestCluster cluster = settled(TestCluster.ofThree());
    TestMember follower = cluster.follower();
    List<MessageType> sent = recordSends(follower, message -> {});
    // Each append arrives again while the first is written, and the repetition has nothing to
    // write.
    List<Runnable> appends = new ArrayList<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (message.type() == MessageType.APPEND_ENTRIES) {
            appends.add(delivery);
          }
          delivery.run();
        });
    preemptLogInWrite(cluster, follower);

    List.copyOf(appends).forEach(Runnable::run);
    cluster.tick(2);

    assertThat(sent).doesNotContain(MessageType.APPEND_ENTRIES_RESPONSE);
    preemption.resume();
    assertThat(sent).contains(MessageType.APPEND_ENTRIES_RESPONSE);
  }

  @Test
  void aGroupThatFailsDuringAWriteDoesNotAcknowledgeIt() throws Exception {
    // With a second group the host outlives the first.
    TestCluster cluster = settled(new TestCluster(3, 2, options -> options.sleepAfterTicks(0)));
    TestMember follower = cluster.follower();
    follower.held.add("apply");
    cluster.tickUntilDone(cluster.leader().node().propose(Tally.command("a")));
    cluster.tick(2);
    List<MessageType> sent = recordSends(follower, message -> {});
    preemptLogInWrite(cluster, follower);

    follower.machine().beforeApply =
        () -> {
          throw new OutOfMemoryError("injected");
        };
    follower.turn("apply");
    assertThat(follower.node().state()).isEqualTo(NodeState.FAILED);
    preemption.resume();

    assertThat(sent).doesNotContain(MessageType.APPEND_ENTRIES_RESPONSE);
  }

  @Test
  void noLoopAnswersBeforeTheStartIsAnnounced() throws Exception {
    TestCluster cluster = new TestCluster(3, 2, options -> options.loops(2).sleepAfterTicks(0));
    cluster.tickUntil(() -> cluster.all().stream().anyMatch(member -> member.leads(2)));
    settled(cluster);
    TestMember member =
        cluster.all().stream().filter(m -> !m.leads(1) && !m.leads(2)).findFirst().orElseThrow();
    cluster.crash(member.id);
    cluster.start(member.id);
    cluster.settle();
    String second = member.host.agents().get(1).name();
    // Each group answers its first heartbeat once the fetch worker has read the end of its log.
    member.held.add("fetch");
    cluster.tick(1);
    member.held.addAll(List.of("loop", second));
    member.held.remove("fetch");
    cluster.settle();
    List<MessageType> sent =
        recordSends(
            member,
            message -> {
              if (message.type() == MessageType.START_NOTICE) {
                preemption.point();
              }
            });

    preemption.runToPoint(() -> member.turn("loop"));
    preemption.runUntilBlocked(() -> member.turn(second));
    preemption.resume();

    assertThat(sent)
        .startsWith(MessageType.START_NOTICE, MessageType.START_NOTICE)
        .contains(MessageType.HEARTBEAT_RESPONSE);
  }

  @Test
  void aDelayThatIsAddedWhileItsGroupStopsIsRefused() throws Exception {
    TestCluster cluster = settled(TestCluster.ofThree());
    TestMember member = cluster.follower();
    var delay = new AtomicReference<CompletableFuture<Void>>();
    cluster.afterClockRead = preemption::point;

    preemption.runToPoint(() -> delay.set(member.node().after(Duration.ofDays(1))));
    preemption.runUntilBlocked(() -> cluster.tickUntilDone(member.host.stopGroup(1)));
    preemption.resume();

    assertThat(delay.get()).isCompletedExceptionally();
  }

  @Test
  void aHostTerminatesOnlyAfterItsSnapshotWriter() throws Exception {
    TestCluster cluster = settled(TestCluster.ofThree());
    cluster.tickUntilDone(cluster.leader().node().propose(Tally.command("a")));
    TestMember member = cluster.leader();
    member.held.add("snapshot");
    var _ = member.node().takeSnapshot();
    cluster.settle();
    member.machine().beforeWrite = preemption::point;
    preemption.runToPoint(() -> member.turn("snapshot"));

    member.host.shutdown();
    cluster.tick(30);

    assertThat(member.host.terminated()).isNotDone();
    preemption.resume();
    member.held.clear();
    cluster.settle();
    assertThat(member.host.terminated()).isCompleted();
  }

  @Test
  void leaderLostDoesNotOvertakeLeaderReadyOnAbort() throws Exception {
    TestCluster cluster = settled(TestCluster.ofThree());
    TestMember next = cluster.follower();
    next.held.add("apply");
    var _ = cluster.leader().node().transferLeadership(next.id);
    cluster.tick(2);
    next.leaderEvents.clear();
    next.onReady = term -> preemption.point();
    preemption.runToPoint(() -> next.turn("apply"));

    // The abort waits for the log worker.
    Thread aborting =
        new Thread(() -> RunningHost.of(next.host).abort(new IOException("stuck"), Runnable::run));
    aborting.start();
    while (aborting.isAlive()) {
      next.turn("log");
      aborting.join(1);
    }

    long term = next.status().hardState().term();
    assertThat(next.leaderEvents).containsExactly("ready " + term);
    preemption.resume();
    assertThat(next.leaderEvents).containsExactly("ready " + term, "lost " + term);
  }
}
