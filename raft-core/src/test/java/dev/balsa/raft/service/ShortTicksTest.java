// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.control.TypedControl;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Many keys expire in small steps, and on time. */
class ShortTicksTest {
  private static final int STEP_MILLIS = 10;
  private static final int KEYS_PER_STEP = 20;

  /** What a key of five characters counts for. */
  private static final int KEY_BYTES = 126;

  private final Group group = new Group(null, id -> new Total.InMemory());
  private final Queue<Runnable> messages = new ArrayDeque<>();
  private final List<TypedClient<Long, Long>> clients = new ArrayList<>();
  private int sent;

  ShortTicksTest() {
    SessionLimits limits = SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(8));
    group.await(group.clientOf(1).changeLimits(limits));
  }

  private SessionRows rows() {
    return ((TypedMachine<?, ?>) (Object) group.machines.get(1L)).table.rows;
  }

  /** A held message takes one step. */
  private void step(int keys) {
    for (int i = 0; i < keys; i++) {
      var _ = clients.get(sent % clients.size()).proposeOnce("" + (10_000 + sent), 1L);
      sent++;
    }
    for (int left = messages.size(); left > 0; left--) {
      messages.remove().run();
    }
    group.jump(Duration.ofMillis(STEP_MILLIS));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void keysExpireInSmallStepsAndRoundTripsDoNotSlowTheClock(int members) {
    Group.IDS.stream().limit(members).forEach(id -> clients.add(group.clientOf(id)));
    group.network.intercept((message, delivery) -> messages.add(delivery));
    long largestDrop = 0;
    for (int millis = 0; millis < 11_700; millis += STEP_MILLIS) {
      long before = rows().keyBytes();
      step(millis < 2000 ? KEYS_PER_STEP : 0);
      largestDrop = Math.max(largestDrop, (before - rows().keyBytes()) / KEY_BYTES);
      assertThat(rows().nowMillis).isLessThanOrEqualTo(millis + STEP_MILLIS);
    }
    // A whole interval has 2,000 keys.
    assertThat(largestDrop).isBetween(1L, 2L * TickBudget.KEYS);
    assertThat(rows().isEmpty()).isTrue();
    assertThat(group.machines.get(1L).total()).isEqualTo(4000);
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 50})
  void aTableStaysFullWhileExpiryAdmitsOnlySomeKeys(int percent) {
    SessionLimits limits = rows().limits.withMaxBytes(400L * KEY_BYTES * 100 / percent);
    group.await(group.clientOf(1).changeLimits(limits));
    clients.add(group.clientOf(1).onBehalfOf(new Session.Owner(1, percent, false)));
    var table = TypedControl.find(group.nodes.get(1L)).orElseThrow();
    for (int i = 0; i < 1000; i++) {
      step(i % 2);
    }
    long accepted = group.machines.get(1L).total();
    for (int i = 0; i < 300; i++) {
      step(2);
      assertThat(table.isSessionTableFull()).isTrue();
    }
    assertThat(group.machines.get(1L).total() - accepted).isBetween(100L, 200L);
    group.run(Duration.ofSeconds(3));
    assertThat(table.isSessionTableFull()).isFalse();
  }

  @Test
  void shortTicksAddFewRowsForManyCallers() {
    for (int id = 0; id < 100; id++) {
      clients.add(group.clientOf(1).onBehalfOf(new Session.Owner(id, 50, false)));
    }
    for (int i = 0; i < 50; i++) {
      step(KEYS_PER_STEP);
    }
    assertThat(rows().stampedUntil(SessionRows.KEY_BYTES, Long.MAX_VALUE)).hasSize(100);
  }

  @Test
  void aTickCoversMoreRowsWhenMoreKeysArriveBetweenTicks() {
    TickBudget budget = new TickBudget();
    KeyTimes times = new KeyTimes();
    for (int row = 0; row < 10_000; row++) {
      times.add(row / 100, 1, 0);
    }
    assertThat(times.firstTimeBeyond(budget.rowsPerTick(false))).isEqualTo(2);
    for (int key = 0; key < 1000; key++) {
      budget.onNewKey();
    }
    budget.onTick();
    assertThat(times.firstTimeBeyond(budget.rowsPerTick(false))).isEqualTo(40);
    assertThat(times.firstTimeBeyond(budget.rowsPerTick(true))).isEqualTo(30);
  }
}
