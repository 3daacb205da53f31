// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.service.RejectedException.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command that is lost between a follower and the leader delays no other, and fails none. */
class LostForwardTest {
  private final Group group = new Group(null, id -> new Total.InMemory());
  private final long leader = group.leader();
  private final long follower = group.follower();
  private final TypedClient<Long, Long> client = group.clientOf(follower);

  private CompletableFuture<Applied<Long>> proposeAndLose(
      Session<Long, Long> session, Predicate<Message> isLost) {
    group.network.intercept(
        (message, delivery) -> {
          if (!isLost.test(message)) {
            delivery.run();
          }
        });
    CompletableFuture<Applied<Long>> lost = session.propose(1L);
    group.jump(Duration.ZERO);
    group.network.intercept((message, delivery) -> delivery.run());
    return lost;
  }

  private void limitTo(int maxUnacknowledged) {
    group.await(
        client.changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(maxUnacknowledged)));
  }

  @ParameterizedTest
  @ValueSource(classes = {Propose.class, ProposeResponse.class})
  void aLaterAnswerShowsTheLoss(Class<?> type) {
    Session<Long, Long> session = group.await(client.openSession());
    var lost = proposeAndLose(session, type::isInstance);
    group.await(session.propose(10L));
    group.run(Duration.ofMillis(500));

    assertThat(lost).isCompleted();
    group.assertTotal(11);
  }

  @Test
  void aLostConnectionEndsTheWaitForTheAnswer() {
    group.network.cut(follower, leader);
    var lost = client.propose(1L);
    group.jump(Duration.ZERO);
    group.network.healAll();
    group.run(Duration.ofSeconds(1));

    assertThat(lost).isDone();
    assertThat(group.failureOf(lost)).isInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void aNewConnectionOfTheLeaderEndsItToo() {
    group.network.intercept(
        (message, delivery) -> {
          if (!(message instanceof ProposeResponse)) {
            delivery.run();
          }
        });
    var lost = client.propose(1L);
    group.jump(Duration.ZERO);
    group.transport(leader).removePeer(follower);
    group.transport(leader).addPeer(follower, "m" + follower);
    group.run(Duration.ofSeconds(1));

    assertThat(lost).isDone();
    assertThat(group.failureOf(lost)).isInstanceOf(OutcomeUnknownException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fewOpenCallsNeverFailForTheLimit(boolean isLoweredUnnoticed) {
    limitTo(isLoweredUnnoticed ? 1024 : 4);
    Session<Long, Long> session = group.await(client.openSession());
    List<CompletableFuture<?>> calls = new ArrayList<>();
    calls.add(proposeAndLose(session, Propose.class::isInstance));
    // The clock stands still, so the lost command is not retried, and holds the window back.
    for (int i = 0; i < 6 && calls.stream().filter(call -> !call.isDone()).count() < 3; i++) {
      calls.add(session.propose(1L));
      group.jump(Duration.ZERO);
    }
    limitTo(4);
    calls.add(session.propose(1L));
    group.jump(Duration.ZERO);
    assertThat(calls.get(calls.size() - 1)).isNotDone();

    calls.forEach(group::await);
    group.assertTotal(calls.size());
  }

  @Test
  void moreOpenCallsThanTheLimitAreStillRejected() {
    limitTo(4);
    Session<Long, Long> session = group.await(client.openSession());
    var calls = Stream.generate(() -> session.propose(1L)).limit(5).toList();

    group.assertRejected(calls.get(4), Reason.LIMIT_REACHED, "maxUnacknowledged=4");
    group.assertTotal(4);
  }
}
