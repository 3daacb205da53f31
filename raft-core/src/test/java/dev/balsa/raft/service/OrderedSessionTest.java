// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.control.TypedControl;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each command adds 1, so the n-th has run in order and once exactly if its result is n. */
class OrderedSessionTest {
  @TempDir Path directory;
  private final List<CompletableFuture<Applied<Long>>> calls = new ArrayList<>();
  private final List<Integer> completions = new ArrayList<>();
  private Group group;
  private OrderedSession<Long, Applied<Long>> session;

  private void start() {
    group = new Group(null, id -> new Total.InMemory());
  }

  private void start(NodeOptions.Builder options) {
    group =
        new Group(
            null,
            id -> new Fragile.InMemory(false),
            RaftHost.supportedFeatureLevel(),
            options.build());
  }

  private void open(TypedClient<Long, Long> client) {
    session = group.await(client.openOrderedSession());
  }

  private CompletableFuture<Applied<Long>> propose(Long amount) {
    int position = calls.size();
    CompletableFuture<Applied<Long>> call = session.propose(amount);
    calls.add(call);
    var _ = call.whenComplete((result, failure) -> completions.add(position));
    return call;
  }

  private void proposeOnes(int count) {
    for (int i = 0; i < count; i++) {
      var _ = propose(1L);
    }
  }

  private void assertCompletedInOrder() {
    group.runUntil(() -> completions.size() == calls.size());
    assertThat(completions).isEqualTo(IntStream.range(0, calls.size()).boxed().toList());
  }

  private void assertAllRanInOrder() {
    assertCompletedInOrder();
    for (int i = 0; i < calls.size(); i++) {
      assertThat(calls.get(i).join().value()).isEqualTo(i + 1);
    }
    group.assertTotal(calls.size());
  }

  private RaftException failureOf(int position) {
    return (RaftException) group.failureOf(calls.get(position));
  }

  private int openSessions() {
    group.run(Duration.ofSeconds(1));
    return TypedControl.find(group.nodes.get(group.leader())).orElseThrow().openSessions();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keepsOrderThroughLossTransfersAndRestarts(boolean isDurable) {
    group =
        new Group(
            directory,
            id ->
                isDurable ? new Total.Durable(directory.resolve("db" + id)) : new Total.InMemory());
    open(group.clientOf(1, 2, 3));
    Random random = new Random(1);
    group.network.intercept(
        (message, delivery) -> {
          boolean isForward = message instanceof Propose || message instanceof ProposeResponse;
          if (!isForward || random.nextInt(5) > 0) {
            delivery.run();
          }
        });
    for (int round = 0; round < 60; round++) {
      for (int burst = 0; burst < 4; burst++) {
        proposeOnes(5);
        group.step();
      }
      if (round % 5 == 0) {
        var _ = group.nodes.get(group.leader()).transferLeadership(group.follower());
      } else if (round % 12 == 1) {
        long victim = round % 24 == 1 ? group.leader() : group.follower();
        var _ = group.nodes.get(victim).takeSnapshot();
        group.step();
        group.crash(victim);
        group.start(victim);
      }
      group.run(Duration.ofMillis(100));
    }
    assertAllRanInOrder();
  }

  @Test
  void waitsOutOverload() {
    start(NodeOptions.builder().inboxCapacity(16));
    open(group.clientOf(group.follower()));
    proposeOnes(2000);
    assertAllRanInOrder();
  }

  @Test
  void followsALoweredLimit() {
    start();
    TypedClient<Long, Long> client = group.clientOf(group.leader());
    open(client);
    group.await(client.changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(3)));
    proposeOnes(200);
    assertAllRanInOrder();
  }

  @Test
  void pipelinesWithoutSendingAnythingTwice() {
    start();
    open(group.clientOf(group.follower()));
    long before = group.lastCommit();
    proposeOnes(3000);
    group.jump(Duration.ZERO);

    assertThat(group.lastCommit() - before).isEqualTo(3000);
    assertAllRanInOrder();
  }

  @Test
  void goesOnAfterASkippedCommand() {
    start(NodeOptions.builder().automaticSkipsPerMinute(3));
    open(group.clientOf(group.leader()));
    proposeOnes(1);
    var skipped = propose(-5L);
    proposeOnes(1);

    assertCompletedInOrder();
    assertThat(RaftException.from(group.failureOf(skipped)).reasonName()).isEqualTo("SKIPPED");
    assertThat(calls.get(2).join().value()).isEqualTo(2);
    assertThat(session.isEnded()).isFalse();
  }

  @Test
  void aCommandThatGetsNoNumberEndsTheSessionAfterTheEarlierOnes() {
    start();
    open(group.clientOf(group.leader()));
    proposeOnes(2);
    var invalid = propose(null);
    proposeOnes(2);

    assertThat(session.isEnded()).isTrue();
    assertCompletedInOrder();
    assertThat(calls.get(1).join().value()).isEqualTo(2);
    group.assertRejected(invalid, Reason.INVALID_COMMAND, "null");
    group.assertRejected(calls.get(4), Reason.SESSION_EXPIRED, "has ended", "INVALID_COMMAND");
    group.assertTotal(2);
    assertThat(openSessions()).isZero();
  }

  @Test
  void anErrorOfTheCodecEndsTheSessionToo() {
    start();
    Codec<Long> overflowing =
        Codec.of(
            (amount, out) -> {
              throw new StackOverflowError();
            },
            Codec.LONG::read);
    open(TypedClient.of(overflowing, group.nodes.get(1L)));

    group.assertRejected(propose(1L), Reason.INVALID_COMMAND, "StackOverflowError");
    assertThat(session.isEnded()).isTrue();
  }

  @Test
  void holdsABoundedNumberOfBytes() {
    start();
    open(group.clientOf(group.leader()));
    int fit = (64 << 20) / (256 + Long.BYTES);
    for (int i = 0; i < fit; i++) {
      var _ = session.propose(1L);
    }
    assertThat(session.isEnded()).isFalse();
    var _ = session.propose(1L);
    assertThat(session.isEnded()).isTrue();
  }

  @Test
  void givingUpReportsWhatWasSentAsUnknownAndTheRestAsRefused() {
    start();
    long leader = group.leader();
    TypedClient<Long, Long> client = group.clientOf(leader).withRetryTime(Duration.ofSeconds(2));
    group.await(client.changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(3)));
    open(client);
    group.isolate(leader);
    proposeOnes(5);

    assertCompletedInOrder();
    assertThat(IntStream.range(0, 5).mapToObj(i -> failureOf(i).mayHaveEffect()))
        .containsExactly(true, true, true, false, false);
    group.assertRejected(propose(1L), Reason.SESSION_EXPIRED, "has ended");

    assertThat(group.failureOf(session.close())).isInstanceOf(RaftException.class);
    group.network.healAll();
    group.run(Duration.ofSeconds(3));
    group.await(session.close());
    assertThat(openSessions()).isZero();
  }

  @Test
  void endsWhenItsOnlyMemberStops() {
    start();
    long member = group.follower();
    open(TypedClient.of(Codec.LONG, group.nodes.get(member)));
    group.await(group.host(member).stopGroup(1));
    proposeOnes(2);

    assertCompletedInOrder();
    assertThat(failureOf(0).reasonName()).isEqualTo("STOPPED");
    assertThat(failureOf(1).mayHaveEffect()).isFalse();
  }

  @Test
  void isNotReopenedAfterItHasExpired() {
    start();
    TypedClient<Long, Long> client = group.clientOf(group.leader());
    group.await(client.changeLimits(SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(1))));
    open(client);
    group.run(Duration.ofSeconds(3));
    proposeOnes(2);

    calls.forEach(call -> group.assertRejected(call, Reason.SESSION_EXPIRED, "idle"));
    group.assertTotal(0);
  }

  @Test
  void closeWaitsForEarlierCommands() {
    start();
    open(group.clientOf(group.follower()));
    proposeOnes(1500);
    var closed = session.close();
    var late = session.propose(1L);

    group.await(closed);
    assertAllRanInOrder();
    group.assertRejected(late, Reason.SESSION_EXPIRED, "was closed");
    assertThat(openSessions()).isZero();
    group.await(session.close());
  }
}
