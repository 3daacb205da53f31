// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.Session.Owner;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.control.TypedControl.Share;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A session table that idempotency keys have filled, below and at feature level 7. */
class FullTableTest {
  private static final SessionLimits SMALL =
      SessionLimits.DEFAULT.withMaxBytes(2000).withTimeToLive(Duration.ofSeconds(8));

  private final Log log = new Log(new Total.InMemory());

  private void start(int level) {
    log.apply(new Operation.Level(level));
    log.apply(new Operation.RestampingLimits(SMALL));
  }

  private SessionRows rows() {
    return ((TypedMachine<?, ?>) (Object) log.machine).table.rows;
  }

  private static Operation keyed(String key, long fence) {
    return new Operation.Fenced(fence, new Operation.Keyed(key, Log.amount(1)));
  }

  private Operation keyed(String key) {
    return keyed(key, log.index);
  }

  private static Operation inSession(long session, long sequence) {
    return new Operation.Sequenced(session, sequence, 0, Log.amount(1));
  }

  /** How many operations run before a limit stops one. */
  private int fill(Owner owner, IntFunction<Operation> next) {
    for (int count = 0; count < 100; count++) {
      RejectedException rejection =
          log.apply(Operation.owned(owner.stored(), next.apply(count))).rejection;
      if (rejection != null) {
        assertThat(rejection).hasMessageContainingAll("LIMIT_REACHED", "maxBytes");
        return count;
      }
    }
    throw new AssertionError("no limit was reached");
  }

  private long tick(int seconds) {
    for (int i = 0; i < seconds; i++) {
      log.apply(new Operation.Tick(rows().nowMillis, 1000));
    }
    return log.index;
  }

  private List<String> expiredKeys() {
    return rows().stampedUntil(SessionRows.EXPIRED_KEY, Long.MAX_VALUE).stream()
        .map(key -> new String(key, 1, key.length - 1, UTF_8))
        .toList();
  }

  /** A session takes 115 bytes, and a result 137. */
  @ParameterizedTest
  @CsvSource({"6, 100, 0, 0", "6, 50, 0, 0", "7, 100, 14, 17", "7, 50, 7, 8"})
  void sessionsHaveABoundedAllowance(int level, int percent, int results, int sessions)
      throws IOException {
    start(level);
    Owner owner = new Owner(1, percent, false);
    long session = log.apply(Operation.owned(owner.stored(), new Operation.Open())).openedSession;
    assertThat(fill(owner, n -> keyed("k" + n))).isPositive();
    log.restart();

    assertThat(fill(owner, n -> inSession(session, n + 1))).isEqualTo(results);
    log.apply(new Operation.Sequenced(session, 100, 99, Log.amount(1)));
    int kept = Math.min(1, results); // that command's result takes the place of a session
    assertThat(fill(owner, n -> new Operation.Open())).isEqualTo(sessions - kept);
    assertThat(fill(owner, n -> keyed("new"))).isZero();
    assertThat(log.apply(keyed("k0")).isDuplicate()).isTrue();
  }

  @Test
  void keysFarAboveALoweredLimitLeaveTheAllowance() {
    start(7);
    Owner owner = new Owner(1, 100, false);
    fill(owner, n -> keyed("k" + n));
    log.apply(new Operation.RestampingLimits(SMALL.withMaxBytes(300)));
    assertThat(fill(owner, n -> new Operation.Open())).isEqualTo(3);
  }

  @Test
  void theAllowanceOfALargeTableIsPartOfTheFormat() {
    log.apply(new Operation.Level(7));
    assertThat(rows().allowanceBytes()).isEqualTo(16 << 20);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void expiredKeysGiveWayByTimeAndKeyAndStayFenced(boolean restarts) throws IOException {
    long firstExpiry = expireFourKeysAndFillTheTable(7);
    if (restarts) {
      log.restart();
    }
    log.apply(keyed("1"));
    assertThat(expiredKeys()).containsExactly("a", "b", "z");
    assertThat(log.apply(keyed("y", firstExpiry - 1)).rejection.reason())
        .isEqualTo(Reason.SESSION_EXPIRED);
    assertThat(log.apply(keyed("2", firstExpiry)).rejection).isNull();
    assertThat(expiredKeys()).containsExactly("a", "b");
    log.apply(keyed("3"));
    assertThat(expiredKeys()).containsExactly("b");
  }

  @Test
  void belowLevelSevenAllExpiredKeysGoAtOnce() {
    expireFourKeysAndFillTheTable(6);
    log.apply(keyed("1"));
    assertThat(expiredKeys()).isEmpty();
  }

  /** Returns the index at which y and z expired. One tick later, a and b did. */
  private long expireFourKeysAndFillTheTable(int level) {
    start(level);
    List.of("z", "y").forEach(key -> log.apply(keyed(key)));
    tick(1);
    List.of("b", "a").forEach(key -> log.apply(keyed(key)));
    long firstExpiry = tick(8);
    tick(1);
    log.apply(new Operation.RestampingLimits(SMALL.withMaxBytes(rows().bytes())));
    return firstExpiry;
  }

  @Test
  void reportsCountOnlyLiveRows() throws IOException {
    expireFourKeysAndFillTheTable(7);
    TypedControl control = Control.of(log.machine);
    assertThat(control.sessionBytes()).isEqualTo(4 * 98);
    assertThat(control.liveSessionBytes()).isZero();
    assertThat(control.isSessionTableFull()).isFalse();

    log.apply(new Operation.RestampingLimits(SMALL));
    Operation ofSmallShare = Operation.owned(new Owner(2, 20, false).stored(), keyed("2"));
    log.apply(Operation.owned(new Owner(1, 50, false).stored(), keyed("1")));
    log.apply(ofSmallShare);
    Share fullest = new Share(2, 20, 235, 400, 0, 2000);
    assertThat(control.fullestSessionShare()).contains(fullest);
    log.restart();
    log.apply(ofSmallShare);
    assertThat(Control.of(log.machine).fullestSessionShare()).contains(fullest);
    tick(9);
    assertThat(Control.of(log.machine).fullestSessionShare()).isEmpty();
  }
}
