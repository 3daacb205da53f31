// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Bytes that the databases of a process share. The sum of their shares never exceeds the total: an
 * idle database keeps its share, and the others get less. Safe for any thread.
 */
@NullMarked
public final class SharedBudget {
  private final long total;
  private final Map<Object, Long> shares = new HashMap<>();
  private long taken;

  public SharedBudget(long total) {
    this.total = total;
  }

  /** Replaces the holder's share, and returns it. */
  public synchronized long take(Object holder, long wanted) {
    release(holder);
    long share = Math.min(wanted, Math.min(total / (shares.size() + 1), total - taken));
    shares.put(holder, share);
    taken += share;
    return share;
  }

  public synchronized void release(Object holder) {
    taken -= Objects.requireNonNullElse(shares.remove(holder), 0L);
  }
}
