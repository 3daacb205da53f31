// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.SleepingCluster.gauge;
import static dev.balsa.raft.node.SleepingCluster.isAllAsleep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.node.impl.RunningNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads that wait for a condition, on a cluster with a test clock. */
@Tag("slow")
class ReadWhenTest {
  private static final Duration LONG = Duration.ofDays(1);
  private static final int TICKS_PER_MINUTE = 600;

  private TestCluster cluster;
  private TestMember leader;
  private TestMember follower;

  private void start(int groups, Consumer<NodeOptions.Builder> options) {
    cluster = new TestCluster(3, groups, options);
    cluster.leader();
    cluster.tick(20);
    leader = cluster.leader();
    follower = cluster.follower();
  }

  private void start() {
    start(1, options -> {});
  }

  private void write(String command) {
    CompletableFuture<Integer> future = cluster.leader().node().propose(Tally.command(command));
    cluster.settle();
    cluster.tickUntilDone(future);
    future.join();
  }

  private static Supplier<Integer> count(TestMember member) {
    return () -> member.machine().commands().size();
  }

  private CompletableFuture<Integer> awaitCount(TestMember member, int count, Duration timeout) {
    var future = member.node().readWhen(count(member), seen -> seen >= count, timeout);
    cluster.settle();
    return future;
  }

  private static Throwable failureOf(CompletableFuture<?> future) {
    assertThat(future).isCompletedExceptionally();
    return future.handle((answer, failure) -> failure).join();
  }

  private static void assertRefused(CompletableFuture<?> future, Reason reason, String code) {
    assertThat(failureOf(future))
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> {
              assertThat(refused.refusal().reason()).isEqualTo(reason);
              assertThat(refused.code()).isEqualTo(code);
            });
  }

  @Test
  void theWriteThatMeetsTheConditionWakesEveryMemberWithoutATick() {
    start();
    var waiters = cluster.all().stream().map(member -> awaitCount(member, 2, LONG)).toList();
    write("a");
    assertThat(waiters).noneMatch(CompletableFuture::isDone);
    long before = cluster.nanos();
    write("b");
    assertThat(cluster.nanos()).isEqualTo(before);
    assertThat(waiters).allSatisfy(waiter -> assertThat(waiter).isCompletedWithValue(2));
    assertThat(gauge(leader, "waiters")).isZero();
  }

  @Test
  void aLaggingMemberDoesNotAnswerFromItsOldState() {
    start();
    cluster.cutOff(follower.id);
    write("a");
    var waiter = awaitCount(follower, 0, Duration.ZERO);
    assertThat(waiter).isNotDone();
    cluster.network.healAll();
    cluster.tickUntilDone(waiter);
    assertThat(waiter).isCompletedWithValue(1);
  }

  @Test
  void theTimeoutHasACodeOfItsOwn() {
    start();
    var waiter = awaitCount(follower, 1, Duration.ofSeconds(8));
    cluster.tick(79);
    assertThat(waiter).isNotDone();
    cluster.tick(1);
    assertRefused(waiter, Reason.TIMED_OUT, RefusedException.CONDITION_NOT_MET);
    assertThat(failureOf(waiter)).hasMessageContaining("8000 ms");
    var negative = awaitCount(follower, 1, Duration.ofSeconds(Long.MIN_VALUE));
    assertRefused(negative, Reason.TIMED_OUT, RefusedException.CONDITION_NOT_MET);
    var endless = awaitCount(follower, 1, Duration.ofSeconds(Long.MAX_VALUE));
    write("a");
    assertThat(endless).isCompletedWithValue(1);
  }

  @Test
  void aSnapshotInstallWakesAWaiter() {
    start(1, options -> options.snapshotEvery(4).trailingEntries(0).trailingBytes(0));
    var waiter = awaitCount(follower, 8, LONG);
    cluster.cutOff(follower.id);
    for (int i = 0; i < 8; i++) {
      write("a");
    }
    cluster.tick(25);
    cluster.tickUntilDone(leader.node().takeSnapshot());
    cluster.network.healAll();
    cluster.tickUntilDone(waiter);
    assertThat(follower.installed).isNotEmpty();
    assertThat(waiter).isCompletedWithValue(8);
  }

  @Test
  void aWaiterOutlastsAnElection() {
    start();
    var waiter = awaitCount(follower, 1, LONG);
    cluster.crash(leader.id);
    cluster.tick(100);
    assertThat(waiter).isNotDone();
    write("a");
    assertThat(waiter).isCompletedWithValue(1);
  }

  @Test
  void aMemberThatIsCutOffEndsItsWaiters() {
    start(2, options -> {});
    var waiters = cluster.all().stream().map(member -> awaitCount(member, 1, LONG)).toList();
    cluster.tickUntil(() -> isAllAsleep(cluster));
    cluster.all().forEach(member -> cluster.cutOff(member.id));
    cluster.tick(100);
    waiters.forEach(waiter -> assertRefused(waiter, Reason.TIMED_OUT, ""));
  }

  @Test
  void aLeaderThatDoesNotNoticeItsIsolationEndsItsWaitersAfterAMinute() {
    start(1, options -> options.checkQuorum(false));
    var waiter = awaitCount(leader, 1, LONG);
    cluster.cutOff(leader.id);
    cluster.tick(TICKS_PER_MINUTE - 1);
    assertThat(waiter).isNotDone();
    cluster.tick(100);
    assertRefused(waiter, Reason.TIMED_OUT, "");
  }

  @Test
  void aRemovedMemberEndsItsWaiters() {
    start();
    var waiter = awaitCount(follower, 1, LONG);
    cluster.tickUntilDone(
        leader.node().changeMembership(MembershipChange.none().remove(follower.id)));
    cluster.tick(100);
    assertRefused(waiter, Reason.NOT_A_MEMBER, "");
  }

  @Test
  void aGroupThatStopsOrFailsEndsItsWaiters() {
    start(2, options -> {});
    var stopped = awaitCount(follower, 9, LONG);
    var failed = awaitCount(leader, 9, LONG);
    leader.machine().poison = "a";
    var _ = leader.node().propose(Tally.command("a"));
    cluster.settle();
    assertRefused(failed, Reason.STOPPED, "");
    cluster.tickUntilDone(follower.node().stopGroup());
    assertRefused(stopped, Reason.STOPPED, "");
    assertRefused(awaitCount(follower, 9, LONG), Reason.STOPPED, "");
    assertThat(gauge(follower, "waiters")).isZero();
  }

  @Test
  void aMemberThatGivesUpItsStateEndsItsWaiters() {
    start();
    var waiter = awaitCount(follower, 1, LONG);
    cluster.cutOff(follower.id);
    var _ = follower.node().restoreFromLeader();
    cluster.settle();
    assertRefused(waiter, Reason.RESTORING, "");
  }

  @Test
  void idleWaitersRunNoQueryAndWakeTheGroupOnceAMinute() {
    start(2, options -> {});
    AtomicInteger runs = new AtomicInteger();
    for (int i = 0; i < 20; i++) {
      var _ = leader.node().readWhen(runs::incrementAndGet, seen -> false, LONG);
      cluster.tick(10);
    }
    cluster.tickUntil(() -> isAllAsleep(cluster));
    long wakeUps = leader.host.metrics().groupWakeUps.value();
    cluster.tick(3 * TICKS_PER_MINUTE);
    assertThat(leader.host.metrics().groupWakeUps.value() - wakeUps).isEqualTo(3);
    assertThat(runs).hasValue(20);
    assertThat(gauge(leader, "waiters")).isEqualTo(20);
  }

  @Test
  void waitersHaveTheirOwnBoundAndCancellingFreesAPlace() {
    start(1, options -> options.inboxCapacity(4));
    List<CompletableFuture<Integer>> waiters = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      waiters.add(awaitCount(leader, 2, LONG));
    }
    assertRefused(waiters.get(4), Reason.OVERLOADED, "");
    assertThat(failureOf(waiters.get(4))).hasMessageContaining("inboxCapacity=4");
    write("a");
    assertThat(leader.node().after(LONG)).isNotDone();
    waiters.get(0).cancel(false);
    cluster.settle();
    var again = awaitCount(leader, 2, LONG);
    write("b");
    assertThat(again).isCompletedWithValue(2);
  }

  @Test
  void equalKeysShareARunAndAnExceptionEndsOnlyItsOwnWaiter() {
    start();
    AtomicInteger runs = new AtomicInteger();
    Supplier<Integer> query =
        () -> {
          runs.incrementAndGet();
          return count(leader).get();
        };
    var first = leader.node().readWhen("key", query, seen -> seen == 1, LONG);
    var second = leader.node().readWhen("key", query, seen -> seen == 2, LONG);
    var broken = leader.node().readWhen("key", query, seen -> 1 / (1 - seen) < 0, LONG);
    cluster.settle();
    write("a");
    assertThat(runs).hasValue(2);
    assertThat(first).isCompletedWithValue(1);
    assertThat(failureOf(broken)).isInstanceOf(ArithmeticException.class);
    write("b");
    assertThat(second).isCompletedWithValue(2);
  }

  private void writeFor(int millis) {
    for (int i = 0; i < millis; i += 10) {
      cluster.pass(Duration.ofMillis(10));
      write("a");
    }
  }

  private boolean stall(int millis) {
    cluster.pass(Duration.ofMillis(millis));
    return true;
  }

  @Test
  void aStallInAQueryDoesNotSilenceTheOtherWaiters() {
    start();
    for (int round = 1; round <= 2; round++) {
      var waiter = awaitCount(leader, 50 * round - 10, LONG);
      var stalled = leader.node().readWhen(() -> stall(500), any -> true, LONG);
      writeFor(500);
      assertThat(stalled).isCompleted();
      assertThat(waiter).isCompleted();
    }
  }

  @Test
  void aQueryThatIsAlwaysSlowGetsATwentiethOfTheTime() {
    start();
    AtomicInteger runs = new AtomicInteger();
    var _ = leader.node().readWhen(() -> stall(200), any -> runs.incrementAndGet() < 0, LONG);
    writeFor(3_000);
    assertThat(runs.getAndSet(0)).as("about a second of runs is free").isBetween(6, 8);
    writeFor(20_000);
    assertThat(runs.get()).isBetween(4, 6);
  }

  @Test
  void aCutOffLeaderIsLeaderlessWhenItStepsDownAndAFollowerATimeoutAfterItsLoss() {
    start();
    cluster.all().forEach(member -> cluster.cutOff(member.id));
    cluster.tick(5);
    assertThat(RunningNode.of(leader.node()).isLeaderless()).isFalse();
    cluster.tickUntil(() -> follower.node().status().leader() == 0);
    cluster.tick(2);
    assertThat(RunningNode.of(leader.node()).isLeaderless()).isTrue();
    cluster.tick(7);
    assertThat(RunningNode.of(follower.node()).isLeaderless()).isFalse();
    cluster.tick(2);
    assertThat(RunningNode.of(follower.node()).isLeaderless()).isTrue();
    cluster.network.healAll();
    write("a");
    assertThat(cluster.all()).noneMatch(member -> RunningNode.of(member.node()).isLeaderless());
  }

  @Test
  void underLoadQueriesGetATwentiethOfTheTimeAndAllCatchUpWhenItEnds() {
    start();
    AtomicInteger runs = new AtomicInteger();
    Supplier<Integer> slow =
        () -> {
          runs.incrementAndGet();
          cluster.pass(Duration.ofMillis(1));
          return count(leader).get();
        };
    List<CompletableFuture<Integer>> waiters = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      waiters.add(leader.node().readWhen(slow, seen -> seen == 3000, LONG));
    }
    cluster.tick(2);
    assertThat(runs).hasValue(100);
    runs.set(0);
    for (int i = 0; i < 3000; i++) {
      cluster.pass(Duration.ofMillis(1));
      write("a");
    }
    // 3 s of writes and 1 s of credit, plus the time of the queries themselves.
    assertThat(runs.get()).isBetween(150, 220);
    cluster.tick(2);
    assertThat(waiters).allSatisfy(waiter -> assertThat(waiter).isCompletedWithValue(3000));
  }
}
