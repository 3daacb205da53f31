// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.node.OutcomeUnknownException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clients of a follower wait for the next leader, and not for a timeout. */
class SilentLeaderTest {
  private final Group group = new Group(null, id -> new Total.InMemory());
  private final long leader = group.leader();
  private final long follower = group.follower();
  private final TypedClient<Long, Long> client = group.clientOf(follower);

  /** The connections stay open, as when a machine freezes. */
  private void drop(Predicate<Message> isLost) {
    group.network.intercept(
        (message, delivery) -> {
          if (!isLost.test(message)) {
            delivery.run();
          }
        });
  }

  @ParameterizedTest
  @CsvSource({"false,false", "true,false", "false,true", "true,true"})
  void callsEndSoonAfterTheElection(boolean wasReplicated, boolean hasLeases) {
    if (hasLeases) {
      group.nodes.values().forEach(node -> node.setLeaseReads(LeaseReads.ofMillis(800)));
      group.run(Duration.ofSeconds(1));
    }
    // Until a command has run, only a few enter the log at a time.
    group.await(client.propose(0L));
    var session = group.await(client.openSession());
    var ordered = group.await(client.openOrderedSession());
    var node = group.nodes.get(follower);
    Total machine = group.machines.get(follower);
    Predicate<Message> ofLeader = message -> message.from() == leader || message.to() == leader;
    drop(wasReplicated ? ProposeResponse.class::isInstance : ofLeader);
    List<CompletableFuture<?>> calls =
        List.of(
            client.proposeOnce("key", 1L),
            session.propose(10L),
            ordered.propose(100L),
            client.openSession(),
            node.read(machine::total),
            node.readWhen(machine::total, total -> total == 111, Duration.ofMinutes(1)));
    var single = client.withRetryTime(Duration.ZERO).proposeOnce("single", 0L);
    var plain = client.propose(0L);
    group.jump(Duration.ZERO);
    drop(ofLeader);

    group.runUntil(() -> group.leader() != leader);
    group.run(Duration.ofMillis(300));
    assertThat(calls).allSatisfy(call -> assertThat(call).isCompleted());
    assertThat(machine.total()).isEqualTo(111);
    assertThat(plain).as("the former leader may still answer").isNotDone();
    assertThat(group.failureOf(single)).isInstanceOf(OutcomeUnknownException.class);
  }
}
