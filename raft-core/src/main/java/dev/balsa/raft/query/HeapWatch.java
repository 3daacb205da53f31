// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.query;

import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Detects that one query is about to exhaust the heap. A count of its bytes would also stop a query
 * that only sums a large table. So a query that allocates much in a half-full heap keeps a softly
 * referenced reserve, which the JVM frees before it throws {@link OutOfMemoryError}.
 *
 * <p><b>Threads.</b> One at a time for each instance. All share one reserve.
 */
@NullMarked
public final class HeapWatch {
  private static final Runtime RUNTIME = Runtime.getRuntime();
  private static final long HEAP = RUNTIME.maxMemory();

  /** Twice what the server's check for a full heap allocates once soft references are cleared. */
  private static final long RESERVE_BYTES = HEAP / 10;

  /** Smaller allocations fit beside the reserve, and are no reason to blame the query. */
  private static final long MUCH_BYTES = HEAP / 32;

  /** With its header, a chunk divides a region of G1 evenly. */
  private static final int CHUNK_BYTES = (32 << 10) - 16;

  /**
   * A query that reads rows notices at once that the reserve is gone. The rest is for GC pauses.
   */
  private static final long SUSPECT_WAIT_MILLIS = 2000;

  private static final int WAITS = 10;

  // Changed under the lock of the class.
  private static volatile SoftReference<List<byte[]>> reserve = new SoftReference<>(List.of());
  private static final Set<HeapWatch> HOLDERS = new HashSet<>();

  /** Whether a holder has ended since the reserve was freed. Its rows still count as used. */
  private static boolean hasGarbage;

  private final LongSupplier nanoTime;
  private boolean holdsReserve;
  private long lastUsed = Long.MAX_VALUE;
  private long allocated;
  private volatile long statementNanos;
  private volatile long checkedNanos;

  public HeapWatch(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Whether the heap is tight, so that each row needs a check. */
  boolean holdsReserve() {
    return holdsReserve;
  }

  void onStatement() {
    if (holdsReserve) {
      statementNanos = nanoTime.getAsLong();
    }
  }

  /** Whether the query must stop. Call it at least every few rows. */
  public boolean isExhausted() {
    if (holdsReserve) {
      boolean isExhausted = reserve.get() == null && !tryRenew(this);
      checkedNanos = nanoTime.getAsLong();
      return isExhausted;
    }
    long used = used();
    allocated += Math.max(0, used - lastUsed);
    lastUsed = used;
    if (allocated > MUCH_BYTES && used > HEAP / 2) {
      holdsReserve = true;
      onStatement();
      checkedNanos = statementNanos;
      hold(this);
    }
    return false;
  }

  /** Whether one further array fits. The reserve is no help against one that is larger. */
  static boolean fits(long bytes) {
    return bytes < MUCH_BYTES || used() + bytes < HEAP / 2 || allocateSoftly(bytes).get() != null;
  }

  /** Called when the query has ended. */
  public void release() {
    if (holdsReserve) {
      holdsReserve = false;
      unhold(this);
    }
  }

  private static synchronized void hold(HeapWatch watch) {
    if (HOLDERS.isEmpty()) {
      reserve = allocateSoftly(RESERVE_BYTES);
    }
    HOLDERS.add(watch);
  }

  private static synchronized void unhold(HeapWatch watch) {
    HOLDERS.remove(watch);
    if (HOLDERS.isEmpty()) {
      reserve.clear();
    }
    hasGarbage = !HOLDERS.isEmpty() && reserve.get() == null;
    HeapWatch.class.notifyAll();
  }

  /** The JVM also clears soft references by age, or to drop an application's cache. */
  private static synchronized boolean tryRenew(HeapWatch watch) {
    try {
      // Of several queries, the one in the oldest statement has most likely filled the heap.
      for (int waits = 0;
          waits < WAITS && !mayHaveSpace() && HOLDERS.stream().anyMatch(watch::suspects);
          waits++) {
        HeapWatch.class.wait(SUSPECT_WAIT_MILLIS / WAITS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (reserve.get() == null && mayHaveSpace()) {
      hasGarbage = false;
      reserve = allocateSoftly(RESERVE_BYTES);
    }
    return reserve.get() != null;
  }

  /** One that has long returned no row is busy inside its database, and allocates nothing. */
  private boolean suspects(HeapWatch other) {
    return other.statementNanos - statementNanos < 0
        && checkedNanos - other.checkedNanos < TimeUnit.MILLISECONDS.toNanos(SUSPECT_WAIT_MILLIS);
  }

  private static boolean mayHaveSpace() {
    return hasGarbage || used() < HEAP - 2 * RESERVE_BYTES;
  }

  private static long used() {
    return RUNTIME.totalMemory() - RUNTIME.freeMemory();
  }

  /** The chunks are only softly reachable while they grow, or they could exhaust the heap. */
  private static SoftReference<List<byte[]>> allocateSoftly(long bytes) {
    int missing = (int) (bytes / CHUNK_BYTES);
    SoftReference<List<byte[]>> chunks = new SoftReference<>(new ArrayList<>(missing));
    while (missing > 0 && tryAdd(chunks, new byte[CHUNK_BYTES])) {
      missing--;
    }
    return chunks;
  }

  private static boolean tryAdd(SoftReference<List<byte[]>> chunks, byte[] chunk) {
    List<byte[]> list = chunks.get();
    return list != null && list.add(chunk);
  }
}
