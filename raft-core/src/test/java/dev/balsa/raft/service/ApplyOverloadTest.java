// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Admission with default options, when the state machine is what limits the group. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("FutureReturnValueIgnored") // the outcomes are counted
class ApplyOverloadTest {
  private static final String SERVED = "served";

  private final SlowGroup slow = new SlowGroup();
  private final long leader = slow.group.leader();
  private final long follower = leader % 3 + 1;
  private final Map<String, Integer> outcomes = new TreeMap<>();
  private int calls;
  private int open;

  @AfterEach
  void close() {
    slow.close();
  }

  private CompletableFuture<?> count(CompletableFuture<?> call) {
    open++;
    return call.whenComplete(
        (result, failure) -> {
          open--;
          outcomes.merge(
              failure == null ? SERVED : RaftException.from(failure).reasonName(), 1, Integer::sum);
        });
  }

  private void offer(int seconds, double perSecond, IntFunction<CompletableFuture<?>> call) {
    int before = calls;
    for (long millis = 0; millis < 1000L * seconds; slow.step()) {
      millis += SlowGroup.STEP_MILLIS;
      while (calls - before < (long) (perSecond * millis / 1000)) {
        count(call.apply(calls++));
      }
    }
  }

  private <T> T await(CompletableFuture<T> future, int seconds) {
    for (long end = slow.nowMillis + 1000L * seconds; !future.isDone() && slow.nowMillis < end; ) {
      slow.step();
    }
    assertThat(future).as("after %s s", seconds).isDone();
    return future.join();
  }

  private void assertAllSucceedWithin(int seconds) {
    for (int i = 0; i < seconds && open > 0; i++) {
      slow.run(1000);
    }
    assertThat(open).as("open calls beside %s", outcomes).isZero();
    assertThat(outcomes).containsOnlyKeys(SERVED);
  }

  private IntFunction<CompletableFuture<?>> callsOf(String way, long millis) {
    return switch (way) {
      case "leader" -> i -> slow.handle(leader).execute(millis);
      case "follower" -> i -> slow.handle(follower).execute(millis);
      case "all" -> i -> slow.handle(1 + i % 3).execute(millis);
      case "keyed" -> i -> slow.handle(1 + i % 3).proposeOnce("key " + i, millis);
      case "once" -> i -> slow.handle(1 + i % 3).propose(millis);
      case "mixed" -> i -> slow.handle(leader).execute(i % 10 == 0 ? 10 * millis : 0);
      case "query" -> i -> slow.handle(follower).read(machine -> SlowGroup.spend(millis));
      default -> throw new IllegalArgumentException(way);
    };
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "leader,200,2",
    "follower,200,10",
    "all,200,2",
    "all,20,10",
    "leader,2,2",
    "keyed,50,2",
    "once,200,10",
    "mixed,100,2",
    "leader,200,1.3",
    "query,20,10"
  })
  void otherLoadsAreRefusedInTheSameWay(String way, long millis, double load) {
    sustainedOverloadIsRefusedAndEndsWithTheLoad(way, millis, load);
  }

  @ParameterizedTest
  @CsvSource({"all,200,10", "leader,10,4", "query,200,2"})
  void sustainedOverloadIsRefusedAndEndsWithTheLoad(String way, long millis, double load) {
    double capacity = 1000.0 / millis;
    offer(40, load * capacity, callsOf(way, millis));
    outcomes.keySet().retainAll(List.of(SERVED));
    List<CompletableFuture<?>> reads = new ArrayList<>();
    for (int second = 0; second < 50; second++) {
      reads.add(slow.handle(way.equals("query") ? leader : 1 + second % 3).read(Total::total));
      offer(1, Math.ceil(load * capacity), callsOf(way, millis));
    }

    assertThat(outcomes.get(SERVED)).isGreaterThan((int) (0.9 * 90 * capacity));
    slow.run(1500);
    await(slow.handle(follower).execute(0L), 3);
    await(slow.handle(leader).execute(0L), 1);
    assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
    assertThat(open).isZero();
    assertThat(outcomes.keySet())
        .contains("OVERLOADED")
        .isSubsetOf(SERVED, "OVERLOADED", "TIMED_OUT");

    outcomes.clear();
    slow.run(2000);
    offer(1, 3 * capacity, callsOf(way, millis));
    assertAllSucceedWithin(10);
  }

  @Test
  void aRefusalIsImmediateAndSustainedOnlyAfterThirtySeconds() {
    TreeMap<Long, RefusedException> refusals = new TreeMap<>();
    offer(
        40,
        10,
        i -> {
          var call = slow.handle(leader).propose(200L);
          if (call.isDone()) {
            call.whenComplete((none, e) -> refusals.put(slow.nowMillis, (RefusedException) e));
          }
          return call;
        });

    long sustainedAt = refusals.firstKey() + 30_000;
    // The others had entered their line in a probe.
    assertThat(refusals).hasSizeGreaterThan(outcomes.get("OVERLOADED") * 2 / 3);
    assertThat(refusals.headMap(sustainedAt - 200).values())
        .noneMatch(RefusedException::isSustainedOverload);
    assertThat(refusals.tailMap(sustainedAt).values())
        .isNotEmpty()
        .allMatch(RefusedException::isSustainedOverload)
        .allMatch(refused -> refused.code().equals(RefusedException.APPLY_BACKLOG));
    assertThat(refusals.firstEntry().getValue())
        .hasMessageContainingAll("ms of commands", "requestTimeout is 5000 ms", "send fewer");
  }

  @ParameterizedTest
  @CsvSource({"leader,400,50", "all,400,50", "keyed,400,50", "follower,560,50", "all,10000,2"})
  void aBurstSucceeds(String way, int count, long millis) {
    offer(5, count / 5.0, callsOf(way, millis));
    assertAllSucceedWithin(25);
  }

  @Test
  void aLongerRetryTimeOutlastsALongerBurst() {
    var patient = slow.handle(leader).withRetryTime(Duration.ofSeconds(75));
    offer(5, 260, i -> i % 10 == 0 ? patient.proposeOnce("key " + i, 50L) : patient.execute(50L));
    assertAllSucceedWithin(70);
  }

  @ParameterizedTest
  @CsvSource({"once,64,200", "query,20,200", "leader,3000,3"})
  void clientsThatAwaitTheirResultsAreNotRefused(String way, int clients, long millis) {
    while (slow.nowMillis < 50_000) {
      for (int idle = clients - open; idle > 0; idle--) {
        count(callsOf(way, millis).apply(calls++));
      }
      slow.step();
    }
    assertAllSucceedWithin(20);
  }

  @Test
  void anOrderedProducerWithAFullWindowGoesOnAtTheMachinesPace() {
    var session = await(slow.handle(follower).openOrderedSession(), 1);
    var results = LongStream.range(0, 3000).mapToObj(i -> session.propose(25L)).toList();
    await(session.flush(), 85);
    assertThat(results.stream().map(result -> result.join().value()))
        .containsExactlyElementsOf(LongStream.rangeClosed(1, 3000).boxed().toList());
  }

  @ParameterizedTest
  @ValueSource(longs = {10_000, 60_000})
  void commandsBehindOneLongCommandAreNotRefused(long millis) {
    offer(2, 100, callsOf("once", 2));
    count(slow.handle(leader).propose(millis));
    offer((int) (millis / 1000) + 5, 50, callsOf("once", 2));
    assertAllSucceedWithin(5);
  }

  @Test
  void aBacklogFromAStallIsNotRefusedAlthoughItExceedsTheNormalWait() {
    IntFunction<CompletableFuture<?>> call = i -> slow.handle(leader).propose(50L);
    offer(2, 10, call);
    count(slow.handle(leader).propose(60_000L));
    offer(70, 10, call);
    assertAllSucceedWithin(40);
  }

  /** Only after the stall does a member learn how much the others' backlogs delay its own. */
  @Test
  void backlogsFromAStallOnAllMembersAreNotRefused() {
    offer(2, 50, callsOf("once", 10));
    count(slow.handle(leader).propose(60_000L));
    offer(70, 50, callsOf("once", 10));
    assertAllSucceedWithin(40);
  }

  @Test
  void queriesThatAProbeHasLetInAreCutBack() {
    // Not of the last seconds: a probe in which the load ends finds no growth, and serves them all.
    List<Long> waits = new ArrayList<>();
    offer(
        60,
        50,
        i -> {
          long start = slow.nowMillis;
          var query = callsOf("query", 200).apply(i);
          query.thenRun(() -> waits.add(start < 50_000 ? slow.nowMillis - start : 0));
          return query;
        });
    slow.run(25_000);
    assertThat(Collections.max(waits)).isBetween(1L, 7000L);
  }

  @Test
  void commandsBehindAMigrationAreNotRefused() {
    await(slow.handle(leader).propose(0L), 1);
    slow.version = 2;
    Group.IDS.forEach(slow::restart);
    slow.run(5000);
    offer(2, 100, callsOf("once", 2));
    var raise = slow.handle(leader).node().raiseApplicationVersion(2);
    offer(15, 50, callsOf("once", 2));
    assertThat(raise).isNotDone();
    offer(10, 50, callsOf("once", 2));
    assertAllSucceedWithin(5);
    assertThat(raise).isCompleted();
  }

  @Test
  void commandsBehindARestoreAreNotRefused() {
    offer(2, 100, callsOf("leader", 5));
    slow.group.isolate(follower);
    slow.run(15_000);
    await(slow.handle(leader).execute(0L), 1);
    await(slow.group.nodes.get(leader).takeSnapshot(), 5);
    slow.machine(follower).restoreMillis = 4000;
    slow.group.network.healAll();
    slow.run(500);
    offer(10, 100, i -> slow.handle(follower).proposeOnce("key " + i, 5L));
    assertAllSucceedWithin(10);
    assertThat(slow.group.host(follower).metrics().snapshotsInstalled.value()).isOne();
    assertThat(slow.group.host(follower).metrics().proposalsShed.value()).isZero();
  }

  @Test
  void aReplayReportsItsProgressAndRefusesNothing() {
    offer(1, 100, callsOf("leader", 0));
    offer(30, 4, callsOf("leader", 200));
    slow.run(1000);
    Group.IDS.forEach(slow::restart);
    slow.run(3000);
    RaftNode<?> node = slow.group.nodes.get(follower);
    for (int second = 0; second < 15; second++) {
      long before = node.status().appliedIndex();
      offer(1, 1, i -> slow.handle(follower).propose(200L));
      assertThat(node.status().appliedIndex() - before).isBetween(4L, 6L);
    }
    assertAllSucceedWithin(15);
  }

  @Test
  void aLongBatchAnswersAsItGoesWithTheSameResults() {
    slow.machine(follower).slowdown = 0;
    var results = LongStream.range(0, 50).mapToObj(i -> slow.handle(leader).propose(200L)).toList();
    slow.run(2200);
    assertThat(results.stream().filter(CompletableFuture::isDone)).hasSize(10);

    slow.run(9000);
    assertThat(results.stream().map(result -> result.join().value()))
        .containsExactlyElementsOf(LongStream.rangeClosed(1, 50).boxed().toList());
    assertThat(await(slow.group.nodes.get(leader).checkState(), 10).oddMembers()).isEmpty();
  }

  @Test
  void aSlowFollowerDoesNotSlowTheOthers() {
    slow.machine(follower).slowdown = 10;
    offer(45, 40, i -> slow.handle(i % 2 == 0 ? leader : 6 - leader - follower).propose(20L));
    assertAllSucceedWithin(1);
    assertThat(slow.handle(follower).propose(0L))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withMessageContaining("NOT_LEADER");
  }

  @Test
  void balsasOwnEntriesAreNotRefused() {
    var handle = slow.handle(leader);
    var limits = SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(15));
    await(handle.client().changeLimits(limits), 1);
    var session = await(handle.openSession(), 1).keepAlive();
    var ordered = await(handle.openOrderedSession(), 1).keepAlive();
    await(session.propose(0L), 1);
    await(ordered.propose(0L), 1);
    offer(40, 50, i -> handle.propose(200L));
    while (!handle.propose(200L).isCompletedExceptionally()) {
      calls++;
    }

    RaftNode<?> node = handle.node();
    var own =
        CompletableFuture.allOf(
            handle.client().changeLimits(limits),
            handle.client().withRetryTime(Duration.ZERO).openSession(),
            handle
                .client()
                .withRetryTime(Duration.ZERO)
                .proposeInSession(session.id(), Long.MAX_VALUE, 0, 0L)
                .handle((none, e) -> assertThat(e).isInstanceOf(RejectedException.class)),
            node.checkState(),
            node.readIndex(),
            node.changeMembership(MembershipChange.none().setPriority(leader, 1)));
    offer(30, 50, i -> handle.propose(200L));
    await(own, 0);
    slow.run(3000);
    await(session.propose(0L), 1);
    await(ordered.propose(0L), 1);
  }

  @Test
  void internalReadsDoNotGetALoneCallerRefused() {
    var handle = slow.handle(leader);
    CompletableFuture<?> last = CompletableFuture.completedFuture(null);
    for (int i = 0; i < 4; i++) {
      last =
          last.thenCompose(
              _ ->
                  handle.readLocally(
                      _ -> {
                        // As queries of 3 s each, ten probes would exceed the normal wait.
                        for (int probe = 0; probe < 10; probe++) {
                          var _ = handle.node().readLocally(Calls.internal(() -> 0));
                        }
                        return SlowGroup.spend(3000);
                      }));
    }
    count(last);
    assertAllSucceedWithin(60);
  }

  @Test
  void aQueryWhoseCallerHasGivenUpIsNotRun() {
    AtomicInteger runs = new AtomicInteger();
    var handle = slow.handle(follower);
    handle.readLocally(machine -> SlowGroup.spend(1000));
    slow.run(100);
    var cancelled = handle.read(machine -> runs.incrementAndGet());
    var timedOut = handle.readLocally(machine -> runs.incrementAndGet());
    var wanted = handle.read(machine -> runs.incrementAndGet());
    slow.run(500);
    cancelled.cancel(false);
    timedOut.completeExceptionally(new IllegalStateException("as by orTimeout"));

    assertThat(await(wanted, 1)).isOne();
    assertThat(runs).hasValue(1);
  }
}
