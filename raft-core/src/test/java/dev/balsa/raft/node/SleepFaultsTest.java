// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.SleepingCluster.isAllAsleep;
import static dev.balsa.raft.node.SleepingCluster.leaderOf;
import static dev.balsa.raft.node.SleepingCluster.sleeping;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Mostly idle groups under seeded faults. Once the faults end, each group must find a leader and
 * fall asleep without any request, since a request would wake it and hide a lost wake-up.
 */
class SleepFaultsTest {
  private static final int GROUPS = 8;

  private final TreeMap<Long, List<Runnable>> delayed = new TreeMap<>();
  private Random random;
  private TestCluster cluster;
  private long now;
  private int faultPercent;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("sleep.seeds", 25));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void everyGroupRecoversAndSleepsAfterFaults(long seed) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    cluster =
        new TestCluster(
            random.nextInt(4) == 0 ? 5 : 3,
            GROUPS,
            options ->
                options
                    .seed(seed)
                    .loops(1 + random.nextInt(3))
                    .heartbeatTicks(1 + random.nextInt(3))
                    .sleepAfterTicks(1 + random.nextInt(20)));
    cluster.tickUntil(() -> isAllAsleep(cluster));
    cluster.network.intercept((message, delivery) -> transmit(delivery));
    for (int round = 0; round < 4; round++) {
      faultPercent = random.nextInt(30);
      for (int i = 0; i < 8; i++) {
        injectFault();
        pass(random.nextInt(40));
      }
      faultPercent = 0;
      cluster.network.healAll();
      cluster.all().stream()
          .filter(member -> member.host == null)
          .forEach(member -> cluster.start(member.id));
      pass(150);
      assertRecovered();
    }
  }

  private void transmit(Runnable delivery) {
    if (random.nextInt(100) >= faultPercent) {
      delivery.run();
    }
    // Alone these are losses and duplicates; together, a delay.
    if (random.nextInt(100) < faultPercent) {
      long due = now + 1 + random.nextInt(random.nextBoolean() ? 3 : 50);
      delayed.computeIfAbsent(due, any -> new ArrayList<>()).add(delivery);
    }
  }

  private void pass(int ticks) {
    for (int i = 0; i < ticks; i++) {
      List<Runnable> due = delayed.remove(++now);
      if (due != null) {
        due.forEach(Runnable::run);
      }
      cluster.tick(1);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // any outcome is allowed under faults
  private void injectFault() {
    List<TestMember> all = cluster.all();
    TestMember member = all.get(random.nextInt(all.size()));
    long other = all.get(random.nextInt(all.size())).id;
    if (member.host == null) {
      cluster.start(member.id);
      return;
    }
    RaftNode<Integer> node = member.nodes.get(1L + random.nextInt(GROUPS));
    switch (random.nextInt(9)) {
      case 0 -> cluster.crash(member.id);
      case 1 -> {
        cluster.crash(member.id);
        cluster.start(member.id);
      }
      case 2 -> cluster.network.dropSilently(member.id, other);
      case 3 -> cluster.network.cut(member.id, other);
      case 4 -> cluster.network.healAll();
      case 5 -> node.propose(Tally.command("c" + now));
      case 6 -> node.read(() -> 0);
      case 7 -> node.transferLeadership(other);
      default -> maybeFailLeaderOfGroupOne();
    }
  }

  /** At most one replica is failed at a time, so that the group keeps a quorum. */
  private void maybeFailLeaderOfGroupOne() {
    if (cluster.all().stream().allMatch(member -> member.isRunning(1))) {
      cluster.all().stream()
          .filter(member -> member.leads(1))
          .findFirst()
          .ifPresent(member -> SleepingCluster.failGroupOne(member));
    }
  }

  private void assertRecovered() {
    for (long group = 1; group <= GROUPS; group++) {
      TestMember leader = leaderOf(cluster, group);
      assertThat(leader.leads(group)).isTrue();
      for (TestMember member : cluster.all()) {
        if (member.isRunning(group)) {
          assertThat(member.machines.get(group).commands())
              .isEqualTo(leader.machines.get(group).commands());
        }
      }
    }
    // A group with a failed replica on a live host stays awake.
    boolean isWhole = cluster.all().stream().allMatch(member -> member.isRunning(1));
    for (TestMember member : cluster.all()) {
      assertThat(sleeping(member)).isEqualTo(isWhole ? GROUPS : GROUPS - 1);
      assertThat(member.fatal).isNull();
    }
  }
}
