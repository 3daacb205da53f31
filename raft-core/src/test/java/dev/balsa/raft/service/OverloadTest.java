// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.node.RefusedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Admission with default options, over links that carry a fixed number of commands per tick. */
class OverloadTest {
  private static final int CAPACITY = 20;
  private static final Duration TICK = Duration.ofMillis(100);

  private record Waiting(int commands, Runnable delivery) {}

  private static final class Link {
    final ArrayDeque<Waiting> queue = new ArrayDeque<>();
    int credit;
  }

  private final Group group = new Group(null, id -> new Total.InMemory());
  private final Map<Long, Link> links = new TreeMap<>();
  private final List<RefusedException> refusals = new ArrayList<>();
  private int capacity = CAPACITY;
  private int now;
  private int succeeded;
  private int otherFailures;
  private int slowestRefusal;

  private void limitLinks() {
    group.network.intercept(
        (message, delivery) -> {
          Link link = links.computeIfAbsent(message.from() * 10 + message.to(), any -> new Link());
          if (message instanceof AppendEntries append) {
            link.queue.add(new Waiting(append.entries().size(), delivery));
          } else if (message instanceof Propose propose) {
            link.queue.add(new Waiting(propose.payloads().size(), delivery));
          } else {
            delivery.run();
          }
        });
  }

  private void offer(int ticks, int perTick, Supplier<CompletableFuture<?>> call) {
    for (int end = now + ticks; now < end; now++) {
      for (int i = 0; i < perTick; i++) {
        int calledAt = now;
        var _ = call.get().whenComplete((result, failure) -> count(failure, calledAt));
        if (i % 10 == 9) {
          group.jump(Duration.ZERO);
        }
      }
      for (Link link : links.values()) {
        link.credit += capacity;
        while (!link.queue.isEmpty() && link.queue.peek().commands <= link.credit) {
          link.credit -= link.queue.peek().commands;
          link.queue.remove().delivery.run();
        }
        link.credit = link.queue.isEmpty() ? 0 : link.credit;
      }
      group.jump(TICK);
    }
  }

  private void count(Throwable failure, int calledAt) {
    if (failure == null) {
      succeeded++;
    } else if (failure instanceof RefusedException refused) {
      refusals.add(refused);
      slowestRefusal = Math.max(slowestRefusal, now - calledAt);
    } else {
      otherFailures++;
    }
  }

  private Supplier<CompletableFuture<?>> callsThrough(String way) {
    TypedClient<Long, Long> leader = group.clientOf(group.leader());
    TypedClient<Long, Long> follower = group.clientOf(group.follower());
    Session<Long, Long> session = group.await(follower.openSession());
    // Until a command has run, only a few enter the log at a time.
    Group.IDS.forEach(id -> group.await(group.clientOf(id).propose(0L)));
    Random random = new Random(1);
    limitLinks();
    return switch (way) {
      case "leader" -> () -> leader.propose(1L);
      case "follower" -> () -> follower.propose(1L);
      case "session" -> () -> session.propose(1L);
      default -> () -> group.clientOf(1 + random.nextInt(3)).propose(1L);
    };
  }

  @ParameterizedTest
  @CsvSource({"leader,30", "follower,30", "all,30", "session,30", "leader,60"})
  @Tag("slow")
  void theExcessIsRefusedAtOnceAndTheRestSucceeds(String way, int perTick) {
    var calls = callsThrough(way);
    offer(300, perTick, calls);

    assertThat(succeeded).isGreaterThan(300 * CAPACITY * 9 / 10);
    assertThat(otherFailures).isZero();
    assertThat(slowestRefusal).isZero();
    assertThat(refusals).isNotEmpty().allMatch(RefusedException::isSustainedOverload);
    assertThat(refusals.get(0)).hasMessageContainingAll("OVERLOADED", "requestTimeout is 5000 ms");

    offer(30, CAPACITY / 2, calls);
    refusals.clear();
    offer(30, CAPACITY, calls);
    offer(30, 0, calls);
    assertThat(refusals).as("after the overload").isEmpty();
    group.assertTotal(succeeded);
  }

  @ParameterizedTest
  @ValueSource(strings = {"leader", "follower"})
  void aSlowStartABurstAndAPauseAreNotRefused(String way) {
    var calls = callsThrough(way);
    offer(20, 2 * CAPACITY, calls);
    capacity = 10 * CAPACITY;
    offer(10, CAPACITY, calls);
    offer(1, 15 * capacity, calls);
    offer(30, CAPACITY, calls);
    capacity = 0;
    offer(40, CAPACITY, calls);
    capacity = 100 * CAPACITY;
    offer(10, CAPACITY, calls);

    assertThat(refusals).isEmpty();
    assertThat(otherFailures).isZero();
  }

  @Test
  void aSessionDoesNotFillTheLinksWithCommandsBeyondItsLimit() {
    TypedClient<Long, Long> client = group.clientOf(group.leader());
    group.await(client.changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(10 * CAPACITY)));
    var calls = callsThrough("session");
    offer(200, 30, calls);
    assertThat(succeeded).isGreaterThan(200 * CAPACITY * 8 / 10);

    var raised = client.changeLimits(SessionLimits.DEFAULT);
    offer(20, CAPACITY, calls);
    assertThat(raised).isCompleted();
    otherFailures = 0;
    offer(10, 30, calls);
    offer(30, 0, calls);
    assertThat(otherFailures).as("under the raised limit").isZero();
    group.assertTotal(succeeded);
  }

  @Test
  void aSessionResolvesAnUnknownOutcomeDespiteOverload() {
    TypedClient<Long, Long> follower = group.clientOf(group.follower());
    Session<Long, Long> session = group.await(follower.openSession());
    limitLinks();
    var lost = session.propose(1L);
    group.jump(Duration.ZERO);
    links.clear();
    offer(30, 0, () -> follower.propose(1L));
    offer(40, 3 * CAPACITY, () -> follower.propose(1L));
    offer(50, 0, () -> follower.propose(1L));

    assertThat(refusals).anyMatch(RefusedException::isSustainedOverload);
    assertThat(lost).isCompleted();
  }

  @ParameterizedTest
  @CsvSource({"leader,4", "follower,4", "leader,20"})
  void clientsThatAwaitTheirResultsAreNotRefused(String way, int coldCapacity) {
    var calls = callsThrough(way);
    int clients = 200 + 25 * coldCapacity;
    for (int sent = 0; now < 100; ) {
      capacity = now < 20 ? coldCapacity : CAPACITY;
      int idle = clients - (sent - succeeded - refusals.size());
      offer(1, idle, calls);
      sent += idle;
    }

    assertThat(refusals.size()).isZero();
    assertThat(otherFailures).isZero();
    assertThat(succeeded).isGreaterThan(70 * CAPACITY);
  }

  @Test
  void aSessionRetriesThroughALongStall() {
    var calls = callsThrough("session");
    capacity = 0;
    offer(49, 10, calls);
    capacity = 10 * CAPACITY;
    offer(30, 0, calls);

    assertThat(succeeded).isEqualTo(490);
  }

  @Test
  void lostForwardsDoNotKeepAFollowerRefusing() {
    var calls = callsThrough("follower");
    capacity = 0;
    offer(49, CAPACITY, calls);
    assertThat(refusals).isNotEmpty().noneMatch(RefusedException::isSustainedOverload);

    links.clear();
    capacity = CAPACITY;
    offer(50, 0, calls);
    offer(1, 10, calls);
    offer(5, 0, calls);
    assertThat(succeeded).isEqualTo(10);
  }
}
