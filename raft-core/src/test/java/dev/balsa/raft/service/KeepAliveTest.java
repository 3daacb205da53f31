// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.COLLECTION;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.control.TypedControl;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeepAliveTest {
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(12);

  private final Group group =
      new Group(
          null,
          id -> new Total.InMemory(),
          RaftHost.supportedFeatureLevel(),
          NodeOptions.builder().inboxCapacity(32).build());
  private final TypedClient<Long, Long> client = group.clientOf(1, 2, 3);

  KeepAliveTest() {
    group.await(client.changeLimits(SessionLimits.DEFAULT.withTimeToLive(TIME_TO_LIVE)));
  }

  private long openSessions() {
    return TypedControl.find(group.nodes.get(group.leader())).orElseThrow().openSessions();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3})
  void keepsQuietSessionsUntilTheyAreClosed(int commands) {
    var plain = group.await(client.openSession()).keepAlive().keepAlive();
    var ordered = group.await(client.openOrderedSession()).keepAlive();
    var idle = group.await(client.openOrderedSession());
    for (int i = 0; i < commands; i++) {
      group.await(plain.propose(1L));
      group.await(ordered.propose(1L));
    }
    long before = group.lastCommit();
    group.run(TIME_TO_LIVE.multipliedBy(4));
    int renewals = 2 * 3 * (commands == 0 ? 2 : 1);
    int clockTicks = 9;
    assertThat(group.lastCommit() - before).isLessThanOrEqualTo(4L * (renewals + clockTicks));
    assertThat(openSessions()).isEqualTo(2);

    var lost = idle.propose(1L);
    group.assertRejected(idle.flush(), Reason.SESSION_EXPIRED, "idle");
    assertThat(lost).isCompletedExceptionally();
    group.await(plain.propose(1L));
    var last = ordered.propose(1L);
    group.await(ordered.flush().thenRun(() -> assertThat(last).isCompleted()));
    group.assertTotal(2L * commands + 2);

    group.await(plain.close());
    group.await(ordered.close());
    group.run(Duration.ofSeconds(2));
    long closed = group.lastCommit();
    group.run(TIME_TO_LIVE);
    assertThat(group.lastCommit()).isEqualTo(closed);
  }

  @Test
  void goesOnWhenItsMemberStops() {
    var plain = group.await(client.openSession()).keepAlive();
    var ordered = group.await(client.openOrderedSession()).keepAlive();
    group.await(plain.propose(1L));
    group.await(ordered.propose(1L));
    group.nodes.get(1L).close();
    var idle = group.await(client.openSession());
    group.run(TIME_TO_LIVE.multipliedBy(3));
    group.assertRejected(idle.propose(1L), Reason.SESSION_EXPIRED, "idle");
    group.await(plain.propose(1L));
    assertThat(group.await(ordered.propose(1L)).value()).isEqualTo(4);
  }

  @Test
  void aSessionThatHasHadACommandIsNeverReplaced() {
    var plain = group.await(client.openSession()).keepAlive();
    var ordered = group.await(client.openOrderedSession()).keepAlive();
    List<Long> ids = List.of(plain.id(), ordered.id());
    group.run(TIME_TO_LIVE.dividedBy(3).minusMillis(300));
    group.heldAgent = "log"; // the renewals begin, and the first commands come before they end
    group.run(Duration.ofMillis(600));
    var calls = List.of(plain.propose(1L), ordered.propose(1L));
    group.heldAgent = "";
    calls.forEach(group::await);
    assertThat(List.of(plain.id(), ordered.id())).isEqualTo(ids);

    group.await(client.closeSession(ordered.id()));
    group.run(TIME_TO_LIVE);
    group.assertRejected(ordered.propose(1L), Reason.SESSION_EXPIRED, "closed");
    assertThat(openSessions()).isEqualTo(1);
  }

  @Test
  void closingReleasesTheTimer() {
    for (int i = 0; i < 40; i++) {
      group.await(group.await(client.openSession()).keepAlive().close());
      group.await(group.await(client.openOrderedSession()).keepAlive().close());
    }
    assertThat(group.nodes.get(1L))
        .extracting("loop.host.delays.waiting", COLLECTION)
        .as("only the timer of the session clock")
        .hasSizeLessThanOrEqualTo(1);
  }

  @Test
  void renewalsAndExpiryGoOnWhileNoOtherDelayFits() {
    Duration day = Duration.ofDays(1);
    for (var node : group.nodes.values()) {
      for (int i = 0; i < 32; i++) {
        assertThat(node.after(day)).isNotDone();
        assertThat(RunningNode.of(node).afterForRetry(day)).isNotDone();
      }
      assertThat(node.after(day)).isCompletedExceptionally();
      assertThat(RunningNode.of(node).afterForRetry(day)).isCompletedExceptionally();
    }
    var plain = group.await(client.openSession()).keepAlive();
    var ordered = group.await(client.openOrderedSession()).keepAlive();
    var idle = group.await(client.openSession());
    group.run(TIME_TO_LIVE.multipliedBy(2));
    group.assertRejected(idle.propose(1L), Reason.SESSION_EXPIRED, "idle");
    group.await(plain.propose(1L));
    assertThat(group.await(ordered.propose(1L)).value()).isEqualTo(2);
  }

  @Test
  void retriesDoNotUseUpTheApplicationsDelays() {
    group.isolate(1);
    var isolated = group.clientOf(1);
    for (int i = 0; i < 200; i++) {
      var _ = isolated.proposeOnce("key" + i, 1L);
    }
    var node = group.nodes.get(1L);
    assertThat(RunningNode.of(node).afterForRetry(Duration.ofDays(1))).isCompletedExceptionally();
    assertThat(node.after(Duration.ofDays(1))).isNotDone();
  }
}
