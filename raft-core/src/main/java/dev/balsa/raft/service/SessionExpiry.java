// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.RowBytes.indexOf;
import static dev.balsa.raft.service.RowBytes.longAt;
import static dev.balsa.raft.service.SessionRows.EXPIRED_KEY;
import static dev.balsa.raft.service.SessionRows.KEY;
import static dev.balsa.raft.service.SessionRows.KEY_BYTES;
import static dev.balsa.raft.service.SessionRows.SESSION;

import dev.balsa.raft.model.GatedFeature;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The session clock, and the expiry of sessions and idempotency keys. The rules are in
 * docs/6-internals/session-format.md. It also gives the {@link ExpiryTimer} its readings.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
final class SessionExpiry {
  /** Has the time at which the time to live was last lowered, and the longest tick before that. */
  private static final byte[] LOWERED = {SessionRows.LOWERED_TIME_TO_LIVE};

  /**
   * The pause between ticks while more keys are due than one takes. Without it, ten million keys
   * that were due at once outran RocksDB's compaction, which then stalled commands for seconds.
   */
  private static final long BACKLOG_TICK_MILLIS = 50;

  private final ExpiryTimer timer = new ExpiryTimer();

  /** Not replicated: the times that rejected callers wait for. The clock stops at each. */
  private final NavigableSet<Long> awaited = new TreeSet<>();

  private SessionRows rows;

  /**
   * Not replicated. If {@link Operation.Limits} has lowered the time to live since the last tick,
   * rows may look older than they are, by less than this; otherwise 0.
   */
  private long ageErrorMillis;

  SessionExpiry(SessionRows rows) {
    this.rows = rows;
  }

  void restore(SessionRows stored) {
    rows = stored;
    awaited.clear();
    // Only a lowered time to live leaves overdue rows. The earlier one is not stored.
    boolean isExact = rows.allowsStoredKeys() || usedUntil(cutoff()).isEmpty();
    setAgeError(isExact ? 0 : Long.MAX_VALUE);
    publishClock();
  }

  void apply(Operation.Tick tick, long index) {
    // Members time overlapping intervals. Each moment counts once, and a short tick of one
    // member does not void a longer one of another.
    long reached = tick.from() + Math.min(tick.millis(), rows.limits.tickMillis());
    if (tick.from() > rows.nowMillis || reached <= rows.nowMillis) {
      return;
    }
    rows.nowMillis = reached;
    rows.touchHeader();
    setAgeError(0);
    long keyCutoff = Math.min(cutoff(), tick.lastKeyMillis());
    forgetExpiredKeys(keyCutoff);
    rows.stampedUntil(KEY_BYTES, keyCutoff).forEach(rows::remove);
    rows.stampedUntil(SESSION, cutoff()).forEach(key -> rows.removeSession(longAt(key, 1)));
    expireKeys(keyCutoff, index);
    rows.budget.onTick();
    awaited.headSet(reached, /* inclusive= */ true).clear();
    publishClock();
  }

  private void expireKeys(long millis, long index) {
    long newest =
        rows.removeKeysUntil(
            KEY,
            millis,
            key -> {
              if (rows.keyHorizon != SessionRows.NO_HORIZON) {
                rows.put(expiredKeyOf(key), stamped(index));
              }
            });
    if (newest > 0) {
      rows.expiredKeyIndex = newest;
    }
  }

  /** Drops the records of the keys that expired at this time or before. */
  private void forgetExpiredKeys(long millis) {
    raiseHorizon(rows.removeKeysUntil(EXPIRED_KEY, millis, key -> {}));
  }

  /** Frees space in a full table, which must have the record of an expired key. */
  void forgetOldestExpiredKeys() {
    if (rows.allowsStoredKeys()) {
      forgetExpiredKeys(rows.oldest(EXPIRED_KEY));
    } else if (GatedFeature.GRADUAL_KEY_REMOVAL.isOn(rows.featureLevel())) {
      raiseHorizon(indexOf(Objects.requireNonNull(rows.remove(rows.oldestExpiredKey()))));
    } else {
      forgetExpiredKeys(Long.MAX_VALUE);
    }
  }

  private void raiseHorizon(long forgottenIndex) {
    if (forgottenIndex > 0) {
      rows.keyHorizon = Math.max(rows.keyHorizon, forgottenIndex);
    }
  }

  /**
   * Replaces the limits. Expiry assumes that a row was used within one longest tick of its time.
   * Under a lower time to live, rows that have seen the longer ticks would break that assumption,
   * and expire early.
   *
   * @param restamps whether the entry lets the times of rows move forward, to prevent that
   */
  void setLimits(SessionLimits next, boolean restamps) {
    if (next.tickMillis() < rows.limits.tickMillis()) {
      if (rows.allowsStoredKeys()) {
        rows.put(LOWERED, stamped(longestTickMillis()));
      } else if (restamps) {
        restamped(next).forEach(rows::put);
      } else if (!restamped(next).isEmpty()) {
        ageErrorMillis = Math.max(ageErrorMillis, rows.limits.tickMillis());
      }
    }
    rows.limits = next;
    rows.touchHeader();
    awaited.clear();
    setAgeError(ageErrorMillis);
    publishClock();
  }

  /** The sessions and keys whose time must move forward under {@code next}, with their new rows. */
  private Map<byte[], byte[]> restamped(SessionLimits next) {
    Map<byte[], byte[]> moved = SessionRows.newMap();
    for (byte[] key : usedUntil(rows.nowMillis - next.tickMillis() - 1)) {
      byte[] row = Objects.requireNonNull(rows.get(key)).clone();
      long latestUse = Math.min(rows.nowMillis, longAt(row, 0) + rows.limits.tickMillis());
      ByteBuffer.wrap(row).putLong(latestUse - next.tickMillis());
      moved.put(key, row);
    }
    return moved;
  }

  private void setAgeError(long millis) {
    ageErrorMillis = millis;
    // After either time without a tick, no row that expires is younger than the time to live.
    timer.pause(Math.min(millis, rows.limits.timeToLiveMillis));
  }

  /** The highest time of the rows that are due. */
  private long cutoff() {
    // A row may have been used at the very end of its interval, so that one does not count.
    return rows.nowMillis - rows.limits.timeToLiveMillis - longestTickMillis();
  }

  /** The longest tick that can have followed the use of a row which must still be kept. */
  private long longestTickMillis() {
    byte[] lowered = rows.get(LOWERED);
    return lowered != null && rows.nowMillis - longAt(lowered, 0) < rows.limits.timeToLiveMillis
        ? Math.max(rows.limits.tickMillis(), longAt(lowered, Long.BYTES))
        : rows.limits.tickMillis();
  }

  /** The row keys of the sessions and idempotency keys whose time is {@code millis} or less. */
  private List<byte[]> usedUntil(long millis) {
    return Stream.of(SESSION, KEY)
        .flatMap(kind -> rows.stampedUntil(kind, millis).stream())
        .toList();
  }

  /** The time by which the rows up to {@code millis} have expired. The clock will stop there. */
  long awaitExpiryOf(long millis) {
    long due = millis + rows.limits.timeToLiveMillis + rows.limits.tickMillis();
    byte[] lowered = rows.get(LOWERED);
    if (lowered != null) {
      long latestUse = Math.min(longAt(lowered, 0), millis + longestTickMillis());
      due = Math.max(due, latestUse + rows.limits.timeToLiveMillis);
    }
    if (due > rows.nowMillis && awaited.add(due)) {
      publishClock();
    }
    return due;
  }

  /** What the result of an entry shows the timer. */
  ExpiryTimer.@Nullable Reading clock() {
    ExpiryTimer.Reading last = timer.reading;
    if (rows.isEmpty()) {
      timer.reading = null;
    } else if (last == null || last.wantsTick() != rows.budget.wantsTick()) {
      publishClock();
    }
    return timer.reading;
  }

  private void publishClock() {
    long now = rows.nowMillis;
    boolean isBehind =
        rows.allowsStoredKeys() && Math.min(rows.oldest(KEY), rows.oldest(EXPIRED_KEY)) <= cutoff();
    long budget = rows.budget.rowsPerTick(isBehind);
    long beyond = rows.oldestKeyTimes(budget).firstTimeBeyond(budget);
    boolean isLimited = beyond != KeyTimes.NEVER;
    long stop = isLimited ? beyond - 1 + (now - cutoff()) : Long.MAX_VALUE;
    if (isBehind) {
      stop = now + BACKLOG_TICK_MILLIS; // each tick states which keys it expires
    }
    stop = Math.max(now + 1, awaited.isEmpty() ? stop : Math.min(stop, awaited.first()));
    long lastKey = isLimited && rows.allowsStoredKeys() ? beyond - 1 : Long.MAX_VALUE;
    timer.reading =
        rows.isEmpty()
            ? null
            : new ExpiryTimer.Reading(
                timer, now, rows.limits, stop, lastKey, rows.budget.wantsTick());
  }

  private byte[] stamped(long value) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(rows.nowMillis).putLong(value).array();
  }

  static byte[] expiredKeyOf(byte[] key) {
    byte[] expired = key.clone();
    expired[0] = EXPIRED_KEY;
    return expired;
  }
}
