// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.query;

import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;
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

  // Changed under the lock of the class.
  private static volatile SoftReference<List<byte[]>> reserve = new SoftReference<>(List.of());
  private static int holders;

  private boolean holdsReserve;
  private long lastUsed = Long.MAX_VALUE;
  private long allocated;

  /** Whether the query must stop. Call it at least every few rows. */
  public boolean isExhausted() {
    if (holdsReserve) {
      return reserve.get() == null && !tryRenew();
    }
    long used = used();
    allocated += Math.max(0, used - lastUsed);
    lastUsed = used;
    if (allocated > MUCH_BYTES && used > HEAP / 2) {
      holdsReserve = true;
      hold();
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
      unhold();
    }
  }

  private static synchronized void hold() {
    if (holders++ == 0) {
      reserve = allocateSoftly(RESERVE_BYTES);
    }
  }

  private static synchronized void unhold() {
    if (--holders == 0) {
      reserve.clear();
    }
  }

  /** The JVM also clears soft references by age, or to drop an application's cache. */
  private static synchronized boolean tryRenew() {
    if (reserve.get() == null && used() < HEAP - 2 * RESERVE_BYTES) {
      reserve = allocateSoftly(RESERVE_BYTES);
    }
    return reserve.get() != null;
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
