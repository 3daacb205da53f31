// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.control.TypedControl;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class ManagedSessionTest {
  private final Group group = new Group(null, id -> new Total.InMemory());
  private final long member = group.follower();
  private final TypedGroup<Long, Long, Total.InMemory> handle = on(member);
  private final TypedControl table = TypedControl.find(handle.node()).orElseThrow();

  private TypedGroup<Long, Long, Total.InMemory> on(long id) {
    return TypedGroup.of(group.nodes.get(id), (Total.InMemory) group.machines.get(id));
  }

  private List<CompletableFuture<Applied<Long>>> start(int count) {
    return Stream.generate(() -> handle.execute(1L)).limit(count).toList();
  }

  private void assertEachRunsOnce(List<CompletableFuture<Applied<Long>>> calls) {
    assertThat(calls.stream().map(call -> group.await(call).value()).sorted().toList())
        .isEqualTo(LongStream.rangeClosed(1, calls.size()).boxed().toList());
    group.assertTotal(calls.size());
  }

  private void limit(SessionLimits limits) {
    group.await(handle.client().changeLimits(limits));
  }

  @Test
  void tenThousandCallersRunOnceThroughACrashOfTheLeader() {
    long leader = group.leader();
    var calls = start(10_000);
    while (group.machines.get(leader).total() < 3_000) {
      assertThat(group.step()).isTrue();
    }
    group.crash(leader);
    assertEachRunsOnce(calls);
  }

  @Test
  void allHandlesShareOneSessionAndABurstLeavesNoResults() {
    group.await(on(member).execute(1L));
    group.await(on(member).withRetryTime(Duration.ZERO).execute(1L));
    group.run(Duration.ofSeconds(5));
    assertThat(table.openSessions()).isEqualTo(1);

    start(100).forEach(group::await);
    group.run(Duration.ofSeconds(5));
    assertThat(table.sessionBytes()).isZero();
    assertThat(group.await(handle.execute(1L)).value()).isEqualTo(103);
  }

  @Test
  void anExpiredSessionIsReplacedOnce() {
    limit(SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(8)));
    group.await(handle.execute(0L));
    group.run(Duration.ofSeconds(16));
    assertThat(table.openSessions()).isZero();
    assertEachRunsOnce(start(50));
    assertThat(table.openSessions()).isEqualTo(1);
  }

  @Test
  void aCommandThatMayHaveRunIsNotRepeatedInANewSession() {
    long session = group.await(handle.execute(0L)).index() - 1;
    long leader = group.leader();
    group.network.dropSilently(leader, member);
    var call = handle.execute(1L);
    group.run(Duration.ofSeconds(6));
    group.await(group.clientOf(leader).closeSession(session));
    group.network.healAll();
    assertThat(group.failureOf(call)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(group.await(handle.execute(2L)).value()).isEqualTo(3);
  }

  @Test
  void aLoweredWindowDoesNotRenumberACommandThatMayHaveRun() {
    long session = group.await(handle.execute(0L)).index() - 1;
    long leader = group.leader();
    // The first attempts get no answer, so the member cannot know whether they have run.
    group.network.dropSilently(member, leader);
    var calls = start(20);
    group.run(Duration.ofSeconds(6));
    group.await(
        group.clientOf(leader).changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(2)));
    group.network.healAll();
    assertThat(calls.stream().map(group::failureOf))
        .containsNull()
        .allMatch(failure -> failure == null || failure instanceof OutcomeUnknownException);

    // The 21 commands have used 21 numbers, so the next one is still free.
    var client = handle.client();
    assertThat(group.failureOf(client.proposeEncoded(session, 22, 21, client.encode(0L)))).isNull();
  }

  @Test
  void aRequeuedCallThatExpiresLeavesNoNumberOpen() {
    group.await(handle.execute(0L));
    limit(SessionLimits.DEFAULT.withMaxUnacknowledged(2));
    var hasty = handle.withRetryTime(Duration.ZERO);
    var calls = Stream.generate(() -> hasty.execute(0L)).limit(20).toList();
    // The rejections come so late that the calls are overdue when they return to the queue.
    group.heldAgent = "apply";
    group.run(Duration.ofSeconds(1));
    group.heldMember = member;
    group.run(Duration.ofMillis(4500));
    group.heldAgent = "";
    assertThat(calls.stream().map(group::failureOf))
        .anySatisfy(failure -> assertThat(failure).hasMessageContaining("for earlier commands"));
    assertEachRunsOnce(start(20));
  }

  @Test
  void aSmallWindowRefusesNothing() {
    limit(SessionLimits.DEFAULT.withMaxUnacknowledged(3));
    assertEachRunsOnce(start(200));
  }

  @Test
  void itsOwnResultsInASmallTableRefuseNothing() {
    limit(SessionLimits.DEFAULT.withMaxBytes(2_000));
    assertEachRunsOnce(start(200));
  }

  @Test
  void aRefusedSessionOrCommandIsReported() {
    limit(SessionLimits.DEFAULT.withMaxSessions(1));
    Session<Long, Long> other = group.await(handle.openSession());
    start(3).forEach(call -> group.assertRejected(call, Reason.LIMIT_REACHED, "maxSessions=1"));
    group.await(other.close());
    group.assertRejected(handle.execute(null), Reason.INVALID_COMMAND, "null");
    assertEachRunsOnce(start(3));
  }

  @Test
  void withoutAQuorumEachWaitingCallIsRefusedInItsOwnTime() {
    group.isolate(member);
    var patient = start(2_000);
    var hasty = handle.withRetryTime(Duration.ZERO).execute(1L);
    group.run(Duration.ofSeconds(7));
    assertThat(hasty).isCompletedExceptionally();
    assertThat(patient).noneMatch(CompletableFuture::isDone);
    group.run(Duration.ofSeconds(25));
    assertThat(patient)
        .allMatch(CompletableFuture::isDone)
        .noneMatch(call -> RaftException.from(group.failureOf(call)).mayHaveEffect());
    group.network.healAll();
    assertEachRunsOnce(start(1));
  }

  @Test
  void theQueueIsBounded() {
    assertThat(start((64 << 20) / (256 + Long.BYTES) + 1)).noneMatch(CompletableFuture::isDone);
    assertThat(handle.execute(1L))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withMessageContainingAll("OVERLOADED", "67108864");
  }

  @Test
  void aStopEndsAllCalls() {
    group.await(handle.execute(0L));
    group.isolate(member);
    var calls = start(5_000);
    group.await(group.host(member).stopGroup(1));
    group.run(Duration.ofSeconds(1));
    assertThat(calls).allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(group.failureOf(handle.execute(1L))).hasMessageContaining("STOPPED");
  }

  /** Each command has two bits of the total, which count how often it ran. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void outcomesAreTrueUnderPartitionsAndExpiry(int seed) {
    Random random = new Random(seed);
    limit(SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(4)).withMaxUnacknowledged(2));
    List<CompletableFuture<Applied<Long>>> calls = new ArrayList<>();
    for (int i = 0; i < 31; i++) {
      long id = 1L + random.nextInt(3);
      calls.add(on(1L + random.nextInt(3)).execute(1L << (2 * i)));
      for (int steps = random.nextInt(8); steps > 0; steps--) {
        group.step();
      }
      switch (random.nextInt(5)) {
        case 0 -> group.isolate(id);
        case 1 -> group.network.dropSilently(id, id % 3 + 1);
        case 2 -> group.network.healAll();
        default -> group.run(Duration.ofSeconds(random.nextInt(8)));
      }
    }
    group.network.healAll();
    List<Throwable> failures = calls.stream().map(group::failureOf).toList();
    group.run(Duration.ofSeconds(5));
    long total = group.await(handle.read(Total::total));
    assertThat(failures).containsNull();
    for (int i = 0; i < calls.size(); i++) {
      Throwable failure = failures.get(i);
      long least = failure == null ? 1 : 0;
      long most = failure == null || RaftException.from(failure).mayHaveEffect() ? 1 : 0;
      assertThat((total >> (2 * i)) & 3).as("command %s: %s", i, failure).isBetween(least, most);
    }
  }
}
