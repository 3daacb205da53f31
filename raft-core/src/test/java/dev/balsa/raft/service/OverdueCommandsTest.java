// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Commands that go first because they are overdue must not harm other callers. Time is virtual. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("FutureReturnValueIgnored") // the outcomes are recorded
class OverdueCommandsTest {
  private final SlowGroup slow = new SlowGroup();
  private final long leader = slow.group.leader();

  @AfterEach
  void close() {
    slow.close();
  }

  private List<Caller> callers(int count, int timeoutSeconds) {
    List<Caller> callers = Stream.generate(() -> new Caller(slow, leader)).limit(count).toList();
    callers.forEach(caller -> caller.timeoutNanos = TimeUnit.SECONDS.toNanos(timeoutSeconds));
    return callers;
  }

  @Test
  void consumersDoNotMakeAWebTierMissItsDeadline() {
    List<Caller> pods = callers(6, 2);
    List<Caller> consumers = callers(3, 10);
    Random random = new Random(1);
    while (slow.nowMillis < 40_000) {
      for (int i = 0; i < 5; i++) {
        pods.get(random.nextInt(pods.size())).propose(5);
      }
      for (Caller consumer : consumers) {
        for (int idle = 200 - consumer.open; idle > 0; idle--) {
          consumer.propose(5);
        }
      }
      slow.step();
    }
    assertThat(pods.stream().flatMap(pod -> pod.outcomes.stream()))
        .hasSizeGreaterThan(3500)
        .filteredOn(call -> !call.name().equals(Caller.SERVED) || call.millis() > 2000)
        .isEmpty();
  }

  @Test
  void onlyAFewCommandsOfANewTypeEnterTheLogWhileApplyIsBlocked() {
    Caller steady = new Caller(slow, leader);
    long before = slow.group.nodes.get(leader).status().last().index();
    for (int i = 0; i < 80; i++) {
      steady.propose(60_000);
      slow.step();
    }
    assertThat(slow.group.nodes.get(leader).status().last().index() - before).isBetween(4L, 6L);
  }
}
