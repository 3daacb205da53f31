// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.Caller.SERVED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.MixCaller.Kind;
import dev.balsa.raft.service.MixCaller.Way;
import dev.balsa.raft.service.port.PortAttempts;
import java.lang.reflect.Array;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What holds up the commands in the log must not hold up those behind them. Time is virtual. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("FutureReturnValueIgnored") // the outcomes are recorded
class HeldUpWindowTest {
  private final MixCluster cluster = new MixCluster();
  private final SlowGroup slow = cluster.slow;
  private final long follower = cluster.leader % 3 + 1;

  @AfterEach
  void close() {
    cluster.close();
  }

  private void run(long millis, Runnable eachStep) {
    for (long end = slow.nowMillis + millis; slow.nowMillis < end; cluster.step()) {
      eachStep.run();
    }
  }

  private Runnable halfOfTheMachine(Caller caller) {
    return () -> {
      if (slow.nowMillis % 100 == 0) {
        caller.propose(50);
      }
    };
  }

  private long millisUntil(List<? extends CompletableFuture<?>> calls) {
    long start = slow.nowMillis;
    while (!calls.stream().allMatch(CompletableFuture::isDone) && slow.nowMillis < start + 60_000) {
      cluster.step();
    }
    assertThat(calls).allMatch(call -> call.isDone() && !call.isCompletedExceptionally());
    return slow.nowMillis - start;
  }

  @Test
  void anotherMembersLongCommandStartsNoOverload() {
    List<Caller> fronts = IntStream.range(0, 3).mapToObj(i -> new Caller(slow, follower)).toList();
    Runnable load =
        () -> {
          if (slow.nowMillis % 100 == 0) {
            fronts.forEach(front -> front.propose(20));
          }
        };
    run(2000, load);
    new Caller(slow, cluster.leader).propose(8000);
    run(30_000, load);

    assertThat(fronts.stream().flatMap(front -> front.namesFrom(0))).containsOnly(Caller.SERVED);
  }

  @Test
  void anImportThatFallsBehindDoesNotDisplaceAFrontEnd() {
    Caller importer = new Caller(slow, cluster.leader);
    importer.isPatient = true;
    Caller front = new Caller(slow, cluster.leader);
    run(
        60_000,
        () -> {
          if (slow.nowMillis % 100 == 0) {
            importer.propose(90);
            front.propose(30);
          }
        });

    assertThat(front.namesFrom(0)).containsOnly(Caller.SERVED);
    // In arrival order, its last calls would wait 12 s.
    assertThat(front.outcomes).allMatch(outcome -> outcome.millis() < 5000);
  }

  @Test
  void renewalsEnterTheLogWhileLongCommandsFillTheWindow() {
    Caller holder = new Caller(slow, cluster.leader);
    Caller other = new Caller(slow, cluster.leader);
    millisUntil(List.of(holder.propose(0)));
    millisUntil(List.of(other.propose(6000)));
    millisUntil(List.of(other.propose(6000)));
    other.propose(6000);
    other.propose(6000);
    for (int second = 0; second < 5; second++) {
      run(900, () -> {});
      long before = slow.group.lastCommit();
      holder.propose(0);
      run(100, () -> {});
      assertThat(slow.group.lastCommit()).as("a command gets its time there").isGreaterThan(before);
    }
  }

  @ParameterizedTest
  @CsvSource({"100,11", "400,20"})
  void aMachineOnBytesWithACostPerBatchGetsLargeBatches(long syncMillis, int maxBatches) {
    cluster.addByteMachine(syncMillis);
    millisUntil(List.of(cluster.proposeBytes(cluster.leader, -1)));
    for (int i = 0; i < 10; i++) {
      millisUntil(List.of(cluster.proposeBytes(cluster.leader, 0)));
    }
    run(1000, () -> {});
    cluster.byteBatches = 0;
    millisUntil(
        IntStream.range(0, 3000).mapToObj(i -> cluster.proposeBytes(cluster.leader, 0)).toList());
    // Without admission there are about eight, because the host also raises a batch's size
    // gradually.
    assertThat(cluster.byteBatches / Group.IDS.size()).isLessThanOrEqualTo(maxBatches);
  }

  @Test
  void sixtyNewTypesTakeAtMostThreeRoundTrips() {
    cluster.delayLinks(100);
    Caller caller = new Caller(slow, cluster.leader);
    long roundTrip = millisUntil(List.of(new Caller(slow, cluster.leader).propose(0)));
    Codec<Object> anyType = Codec.of((any, out) -> Codec.LONG.write(0L, out), Codec.LONG::read);
    var client =
        PortAttempts.of(TypedClient.of(anyType, slow.group.nodes.get(cluster.leader)), caller);
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (Object command = new int[0]; calls.size() < 60; ) {
      command = Array.newInstance(command.getClass(), 0);
      calls.add(client.propose(command));
    }
    assertThat(millisUntil(calls)).isLessThanOrEqualTo(3 * roundTrip);
  }

  @Test
  void commandsThatASilentLeaderHasTakenDoNotBlockTheNextLeader() {
    Caller caller = new Caller(slow, follower);
    Runnable load = halfOfTheMachine(caller);
    run(2000, load);
    cluster.silenceLeader();
    long silentAt = slow.nowMillis;
    run(8000, load);
    long resumedAt =
        caller.outcomes.stream()
            .filter(each -> each.name().equals(SERVED) && each.startMillis() >= silentAt)
            .mapToLong(each -> each.startMillis() + each.millis())
            .min()
            .orElseThrow();
    assertThat(resumedAt - silentAt).as("an election takes 1 to 2 s").isLessThan(2200);
  }

  /** Unlike a steady caller, this one is not overdue. */
  @Test
  void aNewLeaderGetsALoneCommandAtOnce() {
    Caller caller = new Caller(slow, follower);
    millisUntil(List.of(caller.propose(50)));
    cluster.silenceLeader();
    IntStream.range(0, 5).forEach(i -> caller.propose(50));
    run(2200, () -> {});
    assertThat(millisUntil(List.of(new Caller(slow, follower).propose(50)))).isLessThan(300);
  }

  @Test
  void withoutALeaderCommandsStayWhereTheyCanBeWithdrawn() {
    Caller caller = new Caller(slow, follower);
    millisUntil(List.of(caller.propose(50)));
    slow.group.isolate(follower);
    run(2500, () -> {});
    run(3000, halfOfTheMachine(caller));
    caller.isGone = true;
    run(200, () -> {});
    slow.group.network.healAll();
    run(5000, () -> {});
    assertThat(caller.open).isZero();
    assertThat(slow.machine(follower).total()).as("the first, and one window").isLessThan(8);
  }

  @Test
  void aFollowerThatLagsByTwoSecondsServesASteadyCaller() {
    Caller caller = new Caller(slow, follower);
    Runnable load = halfOfTheMachine(caller);
    run(2000, load);
    Queue<Map.Entry<Long, Runnable>> delayed = new ArrayDeque<>();
    long[] lag = {0};
    slow.group.network.intercept(
        (message, delivery) -> {
          if (message.to() == follower) {
            delayed.add(Map.entry(slow.nowMillis + lag[0], delivery));
          } else {
            delivery.run();
          }
        });
    run(
        60_000,
        () -> {
          // Gradually, or the follower would miss the leader's heartbeats.
          lag[0] = Math.min(2000, lag[0] + SlowGroup.STEP_MILLIS / 2);
          while (!delayed.isEmpty() && delayed.element().getKey() <= slow.nowMillis) {
            delayed.remove().getValue().run();
          }
          load.run();
        });
    assertThat(caller.namesFrom(0).distinct()).containsExactly(SERVED);
    assertThat(caller.outcomes.stream().mapToLong(Caller.Outcome::millis).max().orElseThrow())
        .isLessThan(4000);
  }

  @ParameterizedTest
  @ValueSource(longs = {500, 1000, 1500})
  void aFloodWithShortDeadlinesIsAppliedInTimeOrRefused(long deadline) {
    MixCaller flood = new MixCaller(cluster, Kind.FLOOD, "", 1);
    flood.deadline = deadline;
    var connection = flood.new Connection(0, Way.KEY, false);
    flood.steady(40, false, 0, () -> 50, millis -> connection.send(cluster.leader, millis));
    run(20_000, flood::step);
    run(deadline, () -> {});
    long inTime = flood.result().work() / 50;
    assertThat(flood.open).isZero();
    assertThat(inTime).isGreaterThan(360);
    assertThat(slow.machine(cluster.leader).total() - inTime).as("too late").isLessThan(10);
  }

  @Test
  void aFloodThatIsSpreadOverShardsStaysInItsLines() {
    MixCaller flood = new MixCaller(cluster, Kind.FLOOD, "", 1);
    while (cluster.shardCount() < 12) {
      cluster.addShard();
    }
    for (int shard = 0; shard < 12; shard++) {
      var connection = flood.new Connection(shard, Way.PLAIN, false);
      flood.steady(40.0 / 12, false, 0, () -> 50, each -> connection.send(cluster.leader, each));
    }
    run(15_000, flood::step);
    Caller light = new Caller(slow, cluster.leader);
    for (int second = 0; second < 10; second++) {
      light.propose(0);
      run(1000, flood::step);
    }
    run(5000, flood::step);
    assertThat(light.served()).isEqualTo(10);
    // One command of each shard takes 600 ms, and each has two in the log.
    assertThat(light.outcomes.stream().mapToLong(Caller.Outcome::millis).max().orElseThrow())
        .isLessThan(2500);
  }

  @Test
  void anIdleMemberRefusesNoDeadlineThatItCanMeet() {
    MixCaller caller = new MixCaller(cluster, Kind.OTHER, "", 1);
    caller.deadline = 350;
    var connection = caller.new Connection(0, Way.PLAIN, false);
    for (long at = 0; at < 20_000; at += 1000) {
      caller.burst(at, 3, 100, millis -> connection.send(cluster.leader, millis));
    }
    run(21_000, caller::step);
    assertThat(caller.result().failed()).isZero();
  }
}
