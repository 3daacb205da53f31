// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.machine.Transactions;
import dev.balsa.raft.node.sched.Task;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Decides for how many batches a database keeps one transaction open. The log is durable and is
 * compacted only up to a flush, so it can replay a transaction that is lost.
 *
 * <p><b>Threads.</b> The group's apply tasks; the methods of {@link GroupPart} are the loop's.
 */
@NullMarked
final class OpenTransaction implements GroupPart {
  /** The heap that the open transactions of one group, and of all groups of a host, may hold. */
  private static final long MAX_GROUP_BYTES = 2 << 20;

  private static final long MAX_HOST_BYTES = 16 << 20;

  /** Bounds how far the database's files lag. */
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Bounds the work that a rejected command or a crash repeats. */
  private static final long MAX_WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * Takes the place of both bounds in a long transaction. With 1 s, {@code bench orders} was a
   * quarter slower. A longer time would lengthen the commits under a light load.
   */
  private static final long MAX_LONG_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** What long transactions leave of the host's heap bound, so that other groups still batch. */
  private static final long RESERVED_BYTES = 2 * MAX_GROUP_BYTES;

  private final HostContext context;
  private final GroupHealth health;
  private final Transactions machine;
  private final Consumer<Throwable> onFailure;

  /** This group's part of {@link HostContext#uncommittedBytes}; 0 without an open transaction. */
  private volatile long bytes;

  private volatile boolean isTickQueued;
  private boolean hasAppliedSinceTick;
  private long beganNanos;
  private long workNanos;

  OpenTransaction(
      HostContext context,
      GroupHealth health,
      Transactions machine,
      Consumer<Throwable> onFailure) {
    this.context = context;
    this.health = health;
    this.machine = machine;
    this.onFailure = onFailure;
  }

  void beforeBatch(long nowNanos) {
    count(machine.uncommittedBytes()); // a flush or a checkpoint may have committed
    if (bytes == 0) {
      beganNanos = nowNanos;
      workNanos = 0;
    }
    long longBytes = health.databaseNotes().longTransactionBytes;
    long ageNanos = nowNanos - beganNanos;
    boolean isOld =
        longBytes > MAX_GROUP_BYTES
            ? ageNanos >= MAX_LONG_NANOS
            : ageNanos >= MAX_AGE_NANOS || workNanos >= MAX_WORK_NANOS;
    // A replay must meet a full disk or a failed entry again, before the replica serves.
    boolean isDue = isOld || health.suspension().isSuspended();
    long available = MAX_HOST_BYTES - context.uncommittedBytes.get() + bytes;
    long limit = Math.max(MAX_GROUP_BYTES, Math.min(longBytes, available - RESERVED_BYTES));
    machine.commitAbove(isDue ? 0 : Math.min(limit, available));
  }

  void afterBatch(long elapsedNanos) {
    workNanos += elapsedNanos;
    hasAppliedSinceTick = true;
    count(machine.uncommittedBytes());
  }

  /** Commits what is open, if the state is sound. Returns false if the commit has failed. */
  boolean commit() {
    if (bytes == 0) {
      return true;
    }
    count(0);
    // A reported fault may have undone a part of the transaction. Corrupt files stay as they are.
    if (!health.suspension().isStateIntact() || health.stateFence().isRaised()) {
      return true;
    }
    try {
      machine.commit();
      return true;
    } catch (Throwable e) {
      onFailure.accept(e);
      return false;
    }
  }

  private void count(long current) {
    if (current != bytes) {
      context.uncommittedBytes.addAndGet(current - bytes);
      bytes = current;
    }
  }

  @Override
  public long dueTick() {
    return bytes > 0 ? EACH_TICK : NEVER;
  }

  @Override
  public void onTick(long now) {
    if (bytes > 0 && !isTickQueued) {
      isTickQueued = true;
      health.applies().add(Task.of(this::commitIfIdle));
    }
  }

  private void commitIfIdle() {
    isTickQueued = false;
    if (!hasAppliedSinceTick) {
      commit();
    }
    hasAppliedSinceTick = false;
  }
}
