// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.control.TypedControl;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The rates that the manual promises hold for a day of virtual time, and the operator is warned
 * before a higher one is refused.
 *
 * <p>The days keep the real time to live. They divide the rate and the table's limits by one
 * factor, which leaves a call every 30 s. {@code -Dday.unscaled=true} runs them at their full size.
 */
@Tag("slow")
class TableCapacityTest {
  private static final Path MANUAL = Path.of("../docs");
  private static final boolean IS_UNSCALED = Boolean.getBoolean("day.unscaled");
  private static final Duration STEP = Duration.ofSeconds(IS_UNSCALED ? 1 : 30);

  private final Group group =
      new Group(
          null,
          id -> new Total.InMemory(),
          RaftHost.supportedFeatureLevel(),
          NodeOptions.builder().tick(STEP).requestTimeout(STEP.multipliedBy(50)).build());
  private final long member = group.leader();
  private final TypedClient<Long, Long> client = group.clientOf(member);
  private final Random random = new Random(1);

  @ParameterizedTest
  @CsvSource({"100, 128, 4-operate/deployment.md", "1000, 1024, 5-reference/settings.md"})
  void aDayOfKeys(int perSecond, long mebibytes, String page) {
    assertThat(MANUAL.resolve(page)).content().contains("--max-bytes " + mebibytes + "MiB");
    runDay(perSecond, mebibytes, () -> addKey(client));
  }

  @Test
  void aDayOfKeysWithTheDefaultShareAndLimits() {
    runDay(30, 64, () -> addKey(withShare(50)));
  }

  @Test
  void aDayOfClientsThatNeverClose() {
    runDay(1, 128, () -> client.openSession().thenCompose(session -> session.propose(1L)));
  }

  private void runDay(int perSecond, long mebibytes, Supplier<CompletableFuture<?>> call) {
    int perStep = IS_UNSCALED ? perSecond : 1;
    int scale = perSecond * (int) STEP.toSeconds() / perStep;
    limit((mebibytes << 20) / scale, Math.max(1, SessionLimits.DEFAULT.maxSessions() / scale));
    long steps = Duration.ofDays(1).dividedBy(STEP);
    var table = TypedControl.find(group.nodes.get(member)).orElseThrow();
    int fullest = 0;
    for (long step = 0; step < steps; step++) {
      Stream.generate(call).limit(perStep).toList().forEach(group::await);
      fullest = Math.max(fullest, table.sessionTablePercent());
      group.jump(STEP);
    }
    assertThat(fullest).as("percent; the alert fires at 75").isBetween(36, 74);
    assertThat(gauge("groups_session_table_filling")).isZero();
    group.assertTotal(steps * perStep);
  }

  @ParameterizedTest
  @CsvSource({"100, it has reached", "50, one caller has used its 50 % share of"})
  void keysRaiseTheAlertAndThenAProblemWhoseAdviceEndsBoth(int percent, String cause) {
    limit(520 << 10, 100);
    String padding = "€".repeat(230); // few keys fill the table
    Problem problem = fill(() -> withShare(percent).proposeOnce(padding + random.nextLong(), 1L));
    assertThat(problem.detail()).contains(cause + " maxBytes=532480", "4 MiB of heap");
    assertThat(problem.next().text())
        .isEqualTo("balsa-admin set-session-limits --group 1 --max-bytes 2MiB");
    limit(2 << 20, 100);
    assertThat(group.problems()).isEmpty();
    assertThat(gauge("groups_session_table_filling")).isZero();
  }

  @ParameterizedTest
  @CsvSource({"100, it has reached", "50, one caller has used its 50 % share of"})
  void sessionsDoTheSame(int percent, String cause) {
    limit(1 << 20, 200);
    Problem problem = fill(() -> withShare(percent).openSession());
    assertThat(problem.detail()).contains(cause + " maxSessions=200");
    assertThat(problem.next().text()).endsWith("--max-sessions 400");
    limit(1 << 20, 20);
    assertThat(group.problems().get(0).next().text()).endsWith("--max-sessions 400");
    limit(1 << 20, 400);
    assertThat(group.problems()).isEmpty();
  }

  /** Calls until one is refused, and checks that the alert came after three quarters of them. */
  private Problem fill(Supplier<CompletableFuture<?>> call) {
    int accepted = 0;
    for (; gauge("groups_session_table_filling") == 0; accepted++) {
      group.await(call.get());
    }
    double beforeAlert = accepted;
    assertThat(group.problems()).isEmpty();
    while (group.failureOf(call.get()) == null) {
      accepted++;
    }
    assertThat(beforeAlert / accepted).isBetween(0.74, 0.76);
    assertThat(gauge("groups_session_table_full")).isOne();
    assertThat(group.problems()).extracting(Problem::name).containsExactly("session-table-full");
    return group.problems().get(0);
  }

  private TypedClient<Long, Long> withShare(int percent) {
    return client.onBehalfOf(new Session.Owner(1, percent, false));
  }

  private CompletableFuture<?> addKey(TypedClient<Long, Long> caller) {
    return caller.proposeOnce(new UUID(random.nextLong(), random.nextLong()).toString(), 1L);
  }

  private void limit(long maxBytes, int maxSessions) {
    group.await(
        client.changeLimits(
            SessionLimits.DEFAULT.withMaxBytes(maxBytes).withMaxSessions(maxSessions)));
    group.jump(STEP); // the followers apply it
  }

  private long gauge(String name) {
    return SessionOwnerTest.gauge(group.nodes.get(member).metrics(), name);
  }
}
