// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.node.context.HostContext;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * The byte totals of all groups of a host. They share one disk, so {@code snapshotEveryBytes} and
 * {@code trailingBytes} limit their sum: a busy group may use what idle ones do not.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class LogBudget {
  private static final int WARNINGS_PER_MINUTE = 10;

  private final HostContext context;
  private final long limit;
  private final AtomicInteger groups = new AtomicInteger();

  /** By how much the states are expected to have grown since their snapshots. */
  private final AtomicLong growth = new AtomicLong();

  /**
   * Applied entries that no snapshot covers, in groups that could begin a snapshot now and for
   * which it would pay.
   */
  private final AtomicLong compactable = new AtomicLong();

  /** Entries that are kept although a snapshot covers them. */
  private final AtomicLong retained = new AtomicLong();

  /** Entries that followers have stored while their state machines were behind. */
  private final AtomicLong backlog = new AtomicLong();

  /** How many groups have a latest snapshot of each size. */
  private final TreeMap<Long, Integer> snapshotSizes = new TreeMap<>();

  private volatile long largestSnapshot;
  private long minuteBeganNanos;
  private int warnings;

  LogBudget(HostContext context) {
    this.context = context;
    long bytes = context.options.snapshotEveryBytes();
    long salt = context.identity.member().id() + context.identity.member().incarnation();
    this.limit = bytes - stagger(salt, bytes / 4);
  }

  /**
   * Members apply the same entries at nearly the same time. Were they all to take their snapshots
   * at the same index, all disks would be busy at once and every commit would wait for them.
   */
  public static long stagger(long seed, long most) {
    // Weyl's constant: neighbouring numbers fall far from each other.
    long mixed = seed * 0x9e3779b97f4a7c15L;
    return Math.floorMod(mixed ^ (mixed >>> 32), most + 1);
  }

  public void addGroup() {
    groups.incrementAndGet();
  }

  public void removeGroup() {
    groups.decrementAndGet();
  }

  /** One group's equal share of {@code bytes}. */
  public long share(long bytes) {
    return bytes / Math.max(1, groups.get());
  }

  public void addGrowth(long bytes) {
    growth.addAndGet(bytes);
  }

  /** When the total passes the limit, all groups are notified: idle ones would not notice. */
  public void addCompactable(long bytes) {
    if (bytes == 0) {
      return;
    }
    long total = compactable.addAndGet(bytes);
    if (total >= limit && total - bytes < limit && groups.get() > 1) {
      context.loops.postBudgetExceeded();
    }
  }

  public boolean isExceeded() {
    return compactable.get() >= limit;
  }

  /**
   * Whether a group with so many compactable bytes takes a snapshot when the limit is passed. Those
   * that do not, hold less than half of the limit together.
   */
  public boolean isLarge(long bytes) {
    return bytes > 0 && bytes >= share(limit / 2);
  }

  public void addRetained(long bytes) {
    retained.addAndGet(bytes);
  }

  /** How much of {@code pool} a group may retain that retains {@code own} now. */
  public long retainable(long pool, long own) {
    return Math.max(share(pool), pool - Math.max(0, retained.get() - own));
  }

  public void addBacklog(long bytes) {
    backlog.addAndGet(bytes);
  }

  /** How much of {@code pool} a group's backlog may take that is {@code own} now. */
  public long backlogAllowed(long pool, long own) {
    return Math.max(share(pool), pool - Math.max(0, backlog.get() - own));
  }

  /** A group's latest snapshot has changed its size; 0 for none. */
  public synchronized void onSnapshotSize(long before, long now) {
    snapshotSizes.computeIfPresent(before, (size, count) -> count == 1 ? null : count - 1);
    if (now > 0) {
      snapshotSizes.merge(now, 1, Integer::sum);
    }
    largestSnapshot = snapshotSizes.isEmpty() ? 0 : snapshotSizes.lastKey();
  }

  /** The disk space to leave for the next snapshot; 0 only if none is taken automatically. */
  long nextSnapshotBytes() {
    return context.options.snapshotEvery() == 0 ? 0 : Math.max(1, largestSnapshot + growth.get());
  }

  /** Whether another warning may be logged: on one disk or link, all groups fail together. */
  public synchronized boolean mayWarn() {
    long now = context.clock.nanoTime();
    if (warnings == 0 || now - minuteBeganNanos >= TimeUnit.MINUTES.toNanos(1)) {
      minuteBeganNanos = now;
      warnings = 0;
    }
    warnings = Math.min(warnings + 1, WARNINGS_PER_MINUTE + 1);
    return warnings <= WARNINGS_PER_MINUTE;
  }
}
