// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.Readiness;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.RaftNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What a host counts of its local calls. */
class CallOutcomesTest {
  private static final class Machine extends SumMachine implements Total {

    @Override
    protected Long apply(Long amount, long index) {
      if (amount < 0) {
        throw RejectedException.of("negative", "too low");
      }
      return amount;
    }
  }

  private final Group group = new Group(null, id -> new Machine());
  private final long id = group.leader();
  private final RaftNode<Applied<Long>> node = group.nodes.get(id);
  private final HostMetrics metrics = node.metrics();
  private final TypedGroup<Long, Long, Machine> handle =
      TypedGroup.of(node, (Machine) group.machines.get(id));

  /** Served, rejected, invalid, overloaded and failed. */
  private void assertCounts(long... expected) {
    assertThat(
            new long[] {
              metrics.callsServed.value(),
              metrics.callsRejected.value(),
              metrics.callsInvalid.value(),
              metrics.callsOverloaded.value(),
              metrics.callsFailed.value()
            })
        .containsExactly(expected);
  }

  private CompletableFuture<Long> brokenQuery() {
    return handle.read(
        machine -> {
          throw new NoSuchMethodError("a bug\nin the query");
        });
  }

  @Test
  void eachCallCountsOnceAndBalsasOwnDoNot() {
    Readiness readiness = Readiness.of(node);
    group.runUntil(readiness::isReady);
    group.await(node.checkState());
    assertCounts(0, 0, 0, 0, 0);

    group.await(handle.execute(1L));
    group.await(handle.proposeOnce("key", 1L));
    group.await(handle.read(Machine::total));
    group.failureOf(handle.execute(-1L));
    group.failureOf(handle.proposeOnce("key", 2L));
    group.failureOf(handle.proposeOnce("", 2L));
    group.failureOf(handle.execute(null));
    group.failureOf(handle.propose(null));
    group.failureOf(brokenQuery());
    group.run(Duration.ofSeconds(10));

    assertCounts(3, 1, 5, 0, 0);
    assertThat(metrics.queriesServed.value()).isOne();
    assertThat(metrics.callNanos.count()).isEqualTo(3);
  }

  @Test
  void aCallThatIsRefusedForLoadHasNotFailed() {
    int capacity = node.host().options().inboxCapacity();
    for (int i = 0; i < capacity + 5; i++) {
      var _ = handle.readLocally(Machine::total);
    }
    group.run(Duration.ofSeconds(1));
    assertCounts(capacity, 0, 0, 5, 0);
  }

  @Test
  void aReadThatWaitsInVainHasNotFailed() {
    group.failureOf(handle.readAtLeast(1_000_000, Machine::total));
    group.failureOf(handle.readWhen(Machine::total, total -> false, Duration.ofSeconds(1)));
    assertCounts(0, 0, 0, 0, 0);
  }

  @Test
  void failuresMustLastAMinuteAndOneBurstNeverDoes() {
    group.isolate(id);
    for (int i = 0; i < 100; i++) {
      var _ = handle.read(Machine::total);
    }
    for (int i = 0; i < 9; i++) {
      group.run(Duration.ofSeconds(10));
      assertThat(group.gauge(id, "calls_failing")).isZero();
    }
    assertCounts(0, 0, 0, 0, 100);

    for (int i = 0; i < 3; i++) {
      group.failureOf(handle.execute(1L));
    }
    assertCounts(0, 0, 0, 0, 103);
    assertThat(group.gauge(id, "calls_failing")).isOne();
    group.run(Duration.ofSeconds(61));
    assertThat(group.gauge(id, "calls_failing")).isZero();
  }

  @Test
  void throwingQueriesAreLoggedAndANoticeUntilOneIsServed() {
    try (CapturedLog log = new CapturedLog()) {
      for (int i = 0; i < 20; i++) {
        group.failureOf(brokenQuery());
        group.run(Duration.ofSeconds(1));
      }
      assertThat(log.text()).containsOnlyOnce("a bug\\u000ain the query");
    }
    assertThat(group.gauge(id, "queries_throwing")).isZero();
    group.run(Duration.ofSeconds(40));
    group.failureOf(brokenQuery());
    group.await(handle.execute(1L));

    assertThat(group.gauge(id, "queries_throwing")).isOne();
    assertThat(group.gauge(id, "calls_failing")).isZero();
    assertThat(group.problems()).isEmpty();
    assertThat(Diagnosis.notices(group.reports()))
        .singleElement()
        .asString()
        .startsWith("host " + id + ": 21 queries in a row have thrown")
        .contains("NoSuchMethodError")
        .doesNotContain("a bug");

    group.await(handle.read(Machine::total));
    assertThat(group.gauge(id, "queries_throwing")).isZero();
    assertThat(Diagnosis.notices(group.reports())).isEmpty();
  }

  @Test
  void aQueryMayRejectOnPurpose() {
    group.failureOf(
        handle.read(
            machine -> {
              throw RejectedException.of("unknown", "no such row");
            }));
    assertCounts(0, 1, 0, 0, 0);
    assertThat(metrics.queryExceptions.value()).isZero();
  }
}
