// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.service.Session.Owner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Limits per caller, and sessions that are bound to one. */
class SessionOwnerTest {
  private static final Owner ALICE = Owner.of("alice", 50, true);
  private static final Owner BOB = Owner.of("bob", 50, true);
  private static final SessionLimits SMALL =
      SessionLimits.DEFAULT
          .withMaxSessions(4)
          .withMaxBytes(2000)
          .withTimeToLive(Duration.ofSeconds(8));

  @TempDir Path directory;
  private Log log = new Log(new Total.InMemory());

  private Applied<Long> as(Owner owner, Operation operation) {
    return log.apply(Operation.owned(owner.stored(), operation));
  }

  private static Operation inSession(long session, long sequence, long acknowledged) {
    return new Operation.Sequenced(session, sequence, acknowledged, Log.amount(1));
  }

  private static Operation keyed(String key) {
    return new Operation.Fenced(Long.MAX_VALUE, new Operation.Keyed(key, Log.amount(1)));
  }

  @Test
  void sessionsAreLimitedPerOwnerAcrossARestart() throws IOException {
    log.apply(new Operation.RestampingLimits(SMALL));
    long first = as(ALICE, new Operation.Open()).openedSession;
    as(ALICE, new Operation.Open());
    log.restart();
    assertThat(as(ALICE, new Operation.Open()).rejection)
        .hasMessageContaining("50 % of maxSessions=4");
    assertThat(as(BOB, new Operation.Open()).openedSession).isPositive();
    as(ALICE, new Operation.Close(first));
    assertThat(as(ALICE, new Operation.Open()).openedSession).isPositive();
  }

  @Test
  void keysCountTowardTheirOwnerUntilTheyExpire() throws IOException {
    log = new Log(new Total.Durable(directory.resolve("db")));
    log.apply(new Operation.RestampingLimits(SMALL));
    for (int i = 0; i < 8; i++) {
      assertThat(as(ALICE, keyed("k" + i)).rejection).isNull();
    }
    log.restart();
    assertThat(as(ALICE, keyed("k8")).rejection).hasMessageContaining("50 % of maxBytes=2000");
    assertThat(as(ALICE, keyed("k0")).isDuplicate()).isTrue();
    assertThat(as(BOB, keyed("k0")).isDuplicate()).isTrue();
    assertThat(as(BOB, keyed("k8")).value()).isEqualTo(9);
    for (long now = 0; now < 9000; now += 1000) {
      log.apply(new Operation.Tick(now, 1000));
    }
    assertThat(as(ALICE, keyed("k9")).value()).isEqualTo(10);
  }

  @Test
  void resultsCountTowardTheOwnerOfTheirSessionUntilAcknowledged() {
    log.apply(new Operation.RestampingLimits(SMALL));
    long session = as(new Owner(1, 50, false), new Operation.Open()).openedSession;
    for (int i = 1; i <= 7; i++) {
      assertThat(log.apply(inSession(session, i, 0)).rejection).isNull();
    }
    assertThat(log.apply(inSession(session, 8, 0)).rejection).hasMessageContaining("its share");
    assertThat(log.apply(inSession(session, 8, 7)).value()).isEqualTo(8);
  }

  @Test
  void othersCannotReadAcknowledgeOrCloseABoundSession() throws IOException {
    long session = as(ALICE, new Operation.Open()).openedSession;
    as(ALICE, inSession(session, 1, 0));
    log.restart();
    assertThat(as(BOB, inSession(session, 1, 0)).rejection).hasMessageContaining("another caller");
    assertThat(log.apply(inSession(session, 2, 1)).rejection).hasMessageContaining("another");
    as(BOB, new Operation.Close(session));
    log.apply(new Operation.Close(session));
    assertThat(as(ALICE, inSession(session, 1, 0)).isDuplicate()).isTrue();
  }

  /**
   * The sums per owner are derived, so a restart must rebuild exactly those of a running member.
   */
  @Test
  void memberThatRestartsDecidesAsOneThatDoesNot() throws IOException {
    Random random = new Random(1);
    Log restarting = new Log(new Total.InMemory());
    List<Long> sessions = new ArrayList<>(List.of(1L));
    long now = 0;
    for (int i = 0; i < 3000; i++) {
      Owner owner = new Owner(random.nextInt(3), 30, random.nextInt(8) == 0);
      long session = sessions.get(Math.max(0, sessions.size() - 1 - random.nextInt(4)));
      Operation operation =
          switch (i == 0 ? -1 : random.nextInt(8)) {
            case -1 -> new Operation.RestampingLimits(SMALL);
            case 0 -> Operation.owned(owner.stored(), new Operation.Open());
            case 1 -> Operation.owned(owner.stored(), new Operation.Close(session));
            case 2 -> Operation.owned(owner.stored(), keyed("k" + random.nextInt(30)));
            case 3 -> new Operation.Tick((now += 1000) - 1000, 1000);
            default ->
                Operation.owned(
                    owner.stored(), inSession(session, i, random.nextInt(9) == 0 ? i - 1 : 0));
          };
      Applied<Long> applied = log.apply(operation);
      assertThat(restarting.apply(operation)).hasToString(applied.toString());
      if (applied.openedSession != 0) {
        sessions.add(applied.openedSession);
      }
      restarting.restart();
    }
    assertThat(sessions).hasSizeGreaterThan(50);
    assertThat(restarting.snapshot()).isEqualTo(log.snapshot());
  }

  static long gauge(HostMetrics metrics, String name) {
    Map<String, Long> values = new HashMap<>();
    metrics.visit(
        new MetricVisitor() {
          @Override
          public void counter(Metric metric, LongSupplier value) {}

          @Override
          public void gauge(Metric metric, LongSupplier value) {
            values.put(metric.name(), value.getAsLong());
          }

          @Override
          public void histogram(Metric metric, HostMetrics.Histogram histogram) {}
        });
    return values.get(name);
  }
}
