// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.Caller.SERVED;
import static dev.balsa.raft.service.Caller.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.load.Source;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.port.PortAttempts;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One caller's overload is its own. Beside each load, ten quiet callers send a cheap command and a
 * read each second, without retries. Time is virtual.
 */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("FutureReturnValueIgnored") // the outcomes are recorded
class FairLoadTest {
  private static final int STEPS_PER_SECOND = 1000 / SlowGroup.STEP_MILLIS;

  private final SlowGroup slow = new SlowGroup();
  private final long leader = slow.group.leader();
  private final List<Caller> quiet =
      IntStream.range(0, 10).mapToObj(i -> new Caller(slow, i < 6 ? leader : 1 + i % 3)).toList();
  private final Caller loud = new Caller(slow, leader);
  private int calls;
  private double owedCalls;

  @AfterEach
  void theQuietCallersWereServedWithinASecond() {
    try (slow) {
      slow.run(2000);
      var all = quiet.stream().flatMap(caller -> caller.outcomes.stream()).toList();
      assertThat(quiet).allMatch(caller -> caller.open == 0);
      assertThat(all).isNotEmpty().filteredOn(each -> !each.name().equals(SERVED)).isEmpty();
      assertThat(all.stream().filter(each -> each.millis() > 1000))
          .hasSizeLessThanOrEqualTo(all.size() / 100);
    }
  }

  private void run(int seconds, Runnable eachStep) {
    for (int step = 0; step < seconds * STEPS_PER_SECOND; step++) {
      if (step % 2 == 0) {
        Caller caller = quiet.get(step / 2 % quiet.size());
        caller.propose(1);
        caller.read();
      }
      eachStep.run();
      slow.step();
    }
  }

  private Runnable offering(double perSecond, IntConsumer call) {
    return () -> {
      for (owedCalls += perSecond / STEPS_PER_SECOND; owedCalls >= 1; owedCalls--) {
        call.accept(calls++);
      }
    };
  }

  /** Each worker awaits its command of 20 ms. */
  private static void keepBusy(Caller pool, int workers) {
    for (int idle = workers - pool.open; idle > 0; idle--) {
      pool.execute(20);
    }
  }

  private void assertAllServed(Caller caller, long fromMillis, int withinSeconds) {
    run(withinSeconds, () -> {});
    assertThat(caller.open).isZero();
    assertThat(caller.namesFrom(fromMillis).distinct()).containsExactly(SERVED);
  }

  /** After 90 s of load. */
  private void assertOnlyTheExcessWasRefused(List<Caller> callers, long millis) {
    long served = callers.stream().mapToLong(Caller::served).sum();
    assertThat(served).isGreaterThan((long) (0.9 * 90_000 / millis));
    CompletableFuture<?>[] next = {callers.get(0).execute(millis)};
    run(
        5,
        () ->
            next[0] =
                next[0].isCompletedExceptionally() ? callers.get(0).execute(millis) : next[0]);
    assertThat(next[0]).isCompleted();
    assertThat(callers).allMatch(caller -> caller.open == 0);
    assertThat(callers.stream().flatMap(caller -> caller.namesFrom(40_000)).distinct())
        .contains("OVERLOADED")
        .doesNotContain(UNKNOWN);
    // The machine counts its commands, so one that was refused and applied would show.
    long all =
        callers.stream().mapToLong(Caller::served).sum()
            + quiet.stream().mapToLong(Caller::served).sum() / 2;
    slow.run(1000);
    assertThat(slow.machine(leader).total()).isBetween(all, all + quiet.size());
  }

  @ParameterizedTest
  @CsvSource({"1,50,2", "1,50,10", "1,12,10", "20,50,2"})
  void onlyTheLoudCallersAreRefused(int count, long millis, int load) {
    List<Caller> callers =
        IntStream.range(0, count).mapToObj(i -> new Caller(slow, leader)).toList();
    run(90, offering(load * 1000.0 / millis, i -> callers.get(i % count).execute(millis)));
    assertOnlyTheExcessWasRefused(callers, millis);
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "1,1,2",
    "1,1,10",
    "1,3,2",
    "1,5,2",
    "1,5,10",
    "1,12,2",
    "20,5,2",
    "1,200,2",
    "1,200,10"
  })
  void theSameAtOtherCosts(int count, long millis, int load) {
    onlyTheLoudCallersAreRefused(count, millis, load);
  }

  /** A newcomer's cheap command counts as costly as the loud ones, until one has run. */
  @Test
  void aNewcomerIsServedBesideLoudLinesThatFillTheShortenedWait() {
    List<Caller> callers = IntStream.range(0, 30).mapToObj(i -> new Caller(slow, leader)).toList();
    Runnable load = offering(200, i -> callers.get(i % 30).propose(50));
    run(1, load);
    // Without the quiet callers, whose cheap commands would lower the type's mean.
    for (int step = 0; step < 40 * STEPS_PER_SECOND; step++) {
      load.run();
      slow.step();
    }
    List<Caller> newcomers =
        IntStream.range(0, 10).mapToObj(i -> new Caller(slow, leader)).toList();
    for (Caller newcomer : newcomers) {
      load.run();
      newcomer.propose(1);
      slow.step();
    }
    run(5, () -> {});
    assertThat(newcomers).allMatch(newcomer -> newcomer.served() == 1);
  }

  @Test
  void callersWithADeadlineThatRetryAtTheNextMember() {
    run(90, offering(200, i -> loud.record(attempt("key " + i, i, 3, slow.nowMillis + 10_000))));
    assertThat(loud.outcomes).allMatch(each -> each.millis() <= 10_000);
    assertOnlyTheExcessWasRefused(List.of(loud), 50);
  }

  private CompletableFuture<Applied<Long>> attempt(String key, int at, int left, long endMillis) {
    // As a port's source, which is for one attempt.
    long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(endMillis - slow.nowMillis);
    var source =
        new Source() {
          @Override
          public Object caller() {
            return loud;
          }

          @Override
          public boolean isPatient() {
            return false;
          }

          @Override
          public long timeoutNanos() {
            return timeoutNanos;
          }
        };
    return PortAttempts.of(slow.handle(1 + at % 3).client(), source)
        .proposeOnce(key, 50L)
        .exceptionallyCompose(
            e ->
                left > 1
                    ? attempt(key, at + 1, left - 1, endMillis)
                    : CompletableFuture.failedFuture(e));
  }

  @Test
  void answeredRetriesDoNotLowerTheMeasuredCost() {
    loud.client(leader).proposeOnce("key", 50L);
    run(5, offering(50, i -> loud.client(leader).proposeOnce("key", 50L)));
    IntStream.range(0, 200).forEach(i -> loud.propose(50));
    assertAllServed(loud, 0, 11);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 60})
  void aWorkerPoolThatStartsSlowlyIsServed(int rampSeconds) {
    run(80, () -> keepBusy(loud, (int) Math.min(250, slow.nowMillis / 4 / rampSeconds)));
    assertAllServed(loud, 0, 7);
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 250})
  void aWorkerPoolIsServedAgainAfterASpikeOfItsOwnProgram(int workers) {
    run(5, () -> keepBusy(loud, workers));
    Runnable spike = offering(100, i -> loud.client(leader).propose(20L));
    run(
        40,
        () -> {
          keepBusy(loud, workers);
          spike.run();
        });
    assertThat(loud.namesFrom(0)).contains("OVERLOADED");
    run(60, () -> keepBusy(loud, workers));
    assertAllServed(loud, 75_000, 7);
  }

  @Test
  void anImportIsServedWholeBesideOrdinaryCallsAndAPool() {
    var patient = slow.handle(leader).withRetryTime(Duration.ofMinutes(10));
    IntStream.range(0, 5000).forEach(i -> loud.record(patient.execute(12L)));
    Caller ordinary = new Caller(slow, leader);
    Caller pool = new Caller(slow, leader);
    Runnable calls = offering(1, i -> ordinary.record(slow.handle(leader).execute(12L)));
    run(
        125,
        () -> {
          calls.run();
          keepBusy(pool, 50);
        });
    assertAllServed(loud, 0, 5);
    assertAllServed(pool, 0, 0);
    assertAllServed(ordinary, 0, 0);
    assertThat(ordinary.outcomes).allMatch(each -> each.millis() <= 1000);
    assertThat(slow.group.host(leader).metrics().proposalsShed.value()).isZero();
  }

  @Test
  void earlierWorkOfOtherMembersDoesNotStretchTheWait() {
    Caller elsewhere = new Caller(slow, leader % 3 + 1);
    run(10, offering(15, i -> elsewhere.propose(50)));
    run(3, offering(100, i -> loud.propose(50)));
    assertAllServed(loud, 0, 14);
  }

  @Test
  void theWindowFollowsCommitsThatHaveBecomeSlow() {
    run(1, () -> {});
    slow.run(1000);
    Queue<Map.Entry<Long, Runnable>> delayed = new ArrayDeque<>();
    slow.group.network.intercept(
        (message, delivery) -> delayed.add(Map.entry(slow.nowMillis + 200, delivery)));
    long before = 0;
    for (int step = 0; step < 13 * STEPS_PER_SECOND; step++) {
      // The session and the first measurements take a few round trips.
      before = step < 3 * STEPS_PER_SECOND ? loud.served() : before;
      while (!delayed.isEmpty() && delayed.element().getKey() <= slow.nowMillis) {
        delayed.remove().getValue().run();
      }
      keepBusy(loud, 100);
      slow.step();
    }
    assertThat((loud.served() - before) * 20).as("milliseconds in apply").isGreaterThan(9000);
    slow.group.network.intercept((message, delivery) -> delivery.run());
    delayed.forEach(each -> each.getValue().run());
  }

  @Test
  void aBurstIsServed() {
    run(5, offering(80, i -> loud.execute(50)));
    assertAllServed(loud, 0, 17);
  }

  @Test
  void linesGetEqualTimeWhateverTheirCommandsCost() {
    Caller other = new Caller(slow, leader);
    IntStream.range(0, 50).forEach(i -> loud.propose(200));
    IntStream.range(0, 200).forEach(i -> other.propose(50));
    run(10, () -> {});
    assertThat(loud.served() * 200).isBetween(4000L, 6000L);
    assertThat(other.served() * 50).isBetween(4000L, 6000L);
  }

  @Test
  void theCommandsOfACallerThatHasGoneDoNotEnterTheLog() {
    IntStream.range(0, 200).forEach(i -> loud.propose(50));
    run(1, () -> {});
    loud.isGone = true;
    run(1, () -> {});
    assertThat(loud.open).isZero();
    assertThat(loud.served()).isBetween(15L, 30L);
    assertThat(loud.namesFrom(0).distinct()).containsOnly(SERVED, "OVERLOADED");
  }

  @Test
  void aCancelledFutureDoesNotStopItsCommand() {
    var cancelled = IntStream.range(0, 40).mapToObj(i -> loud.client(leader).propose(50L)).toList();
    run(1, () -> cancelled.forEach(call -> call.cancel(false)));
    slow.run(2000);
    assertThat(slow.machine(leader).total()).isEqualTo(40 + quiet.size());
  }

  @Test
  void closingASessionWaitsBehindItsCommands() {
    var opened = slow.handle(leader).openSession();
    run(1, () -> {});
    IntStream.range(0, 100).forEach(i -> loud.record(opened.join().propose(50L)));
    var closed = opened.join().close();
    assertAllServed(loud, 0, 7);
    assertThat(closed).isCompleted();
  }

  @Test
  void waitingCommandsOutlastTheRequestTimeoutButNotALostQuorum() {
    IntStream.range(0, 350).forEach(i -> loud.propose(50));
    run(8, () -> {});
    slow.run(1000);
    assertThat(loud.namesFrom(0).distinct()).containsExactly(SERVED);

    slow.group.isolate(leader);
    slow.run(4000);
    assertThat(loud.open).isGreaterThan(100);
    slow.run(2000);
    assertThat(loud.open).isZero();
    assertThat(loud.namesFrom(0).filter(UNKNOWN::equals)).hasSizeLessThan(10);
  }

  @Test
  void aFullInboxRefusesTheLongestLine() {
    loud.isPatient = true;
    run(30, offering(1000, i -> loud.propose(20)));
    assertThat(loud.namesFrom(0).distinct()).containsOnly(SERVED, "OVERLOADED");
    assertThat(loud.open).isGreaterThan(15_000);
    var refused = IntStream.range(0, 2000).mapToObj(i -> loud.propose(20)).toList().get(1999);
    assertThat(refused)
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(RefusedException.class)
        .withMessageContaining("inboxCapacity");
    slow.run(200);
  }
}
