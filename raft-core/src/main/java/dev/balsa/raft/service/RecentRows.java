// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.RowBytes.longAt;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The latest rows of busy sessions, before they enter {@link SessionRows}. Most results are
 * acknowledged within milliseconds, and are then never hashed, sorted or checksummed. The table
 * flushes a session before it looks at the rows in any other way, so no decision and no stored byte
 * depends on what is held here.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
final class RecentRows {
  private static final long MAX_BYTES = 1 << 20;

  /** The heap of a window or a result, apart from the command and the row. */
  private static final int OVERHEAD = 192;

  private final SessionRows table;
  private final Map<Long, Window> windows = new HashMap<>();
  private long heldBytes;

  private static final class Window {
    final byte[] key;
    byte[] row;

    /** The highest sequence number of a result in the table when this window opened. */
    final long highestStored;

    /** The same, with the results here. */
    long highest;

    /** In ascending order, and all above {@link #highestStored}. */
    final Queue<Result> results = new ArrayDeque<>();

    Window(byte[] key, byte[] row, long highestStored) {
      this.key = key;
      this.row = row;
      this.highestStored = highestStored;
      this.highest = highestStored;
    }
  }

  /** It has its number and sizes, so that dropping it reads no other object. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Result(
      long sequence,
      byte[] row,
      Fingerprint fingerprint,
      long storedBytes,
      long heldBytes,
      boolean isLarge) {}

  RecentRows(SessionRows table) {
    this.table = table;
  }

  /** The heap that these rows take; 0 only if there are none. */
  long heldBytes() {
    return heldBytes;
  }

  /** The row of a session or of a result, whether it is here or in the table. */
  byte @Nullable [] get(byte[] key) {
    Window window = windows.get(sessionOf(key));
    if (window != null && key[0] == SessionRows.SESSION) {
      return window.row;
    }
    return window != null && sequenceOf(key) > window.highest ? null : table.get(key);
  }

  /** Replaces the row of an open session, and removes the results that it newly acknowledges. */
  void acknowledge(byte[] key, byte[] row, long before, long now) {
    Window window = windows.get(sessionOf(key));
    if (window == null) {
      maybeFlush();
      window = new Window(key, row, table.highestResultOf(sessionOf(key)));
      windows.put(sessionOf(key), window);
      heldBytes += OVERHEAD;
    }
    window.row = row;
    if (window.highestStored > before) {
      table.removeStoredResults(sessionOf(key), before, now);
    }
    while (!window.results.isEmpty() && window.results.element().sequence <= now) {
      release(sessionOf(key), window.results.remove());
    }
  }

  /** Adds a new result, whose row still lacks the fingerprint. */
  void putResult(byte[] key, byte[] row, Fingerprint fingerprint) {
    Window window = windows.get(sessionOf(key));
    if (window == null || sequenceOf(key) <= window.highest) {
      table.put(key, fingerprint.fillIn(row));
      return;
    }
    long held = (long) OVERHEAD + row.length + fingerprint.heldBytes();
    Result result =
        new Result(
            sequenceOf(key),
            row,
            fingerprint,
            RowBytes.sizeOf(key, row),
            held,
            fingerprint.isLarge());
    fingerprint.retain();
    window.results.add(result);
    window.highest = result.sequence;
    heldBytes += held;
    table.countResult(sessionOf(key), result.storedBytes);
    maybeFlush();
  }

  private void release(long session, Result result) {
    if (result.isLarge) {
      result.fingerprint.release();
    }
    heldBytes -= result.heldBytes;
    table.countResult(session, -result.storedBytes);
  }

  /** The commands that are held here must not take the table's heap above its limit. */
  private void maybeFlush() {
    long free = table.limits.maxBytes - table.bytes();
    if (heldBytes > MAX_BYTES || heldBytes - table.allowanceBytes() > free) {
      flush();
    }
  }

  /** Moves all rows into the table. */
  void flush() {
    if (!windows.isEmpty()) {
      List.copyOf(windows.keySet()).forEach(this::flush);
    }
  }

  /** Moves the rows of the session that this key belongs to, if any, into the table. */
  void flushFor(byte[] key) {
    if (!windows.isEmpty() && (key[0] == SessionRows.SESSION || key[0] == SessionRows.RESULT)) {
      flush(sessionOf(key));
    }
  }

  private void flush(long session) {
    Window window = windows.remove(session);
    if (window != null) {
      heldBytes -= OVERHEAD;
      table.put(window.key, window.row);
      for (Result result : window.results) {
        release(session, result);
        table.put(
            SessionRows.resultKey(session, result.sequence), result.fingerprint.fillIn(result.row));
      }
    }
  }

  private static long sessionOf(byte[] key) {
    return longAt(key, 1);
  }

  private static long sequenceOf(byte[] resultKey) {
    return longAt(resultKey, 1 + Long.BYTES);
  }
}
