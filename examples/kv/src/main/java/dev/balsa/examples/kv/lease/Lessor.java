// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.lease;

import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.LeaseTime;
import dev.balsa.examples.kv.proto.LeaseTimes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongToIntFunction;

/**
 * What a leader does for leases: proposes the end of those whose time is up, again until it is
 * done, and that it be taken down how much is left of the others.
 *
 * <p>Of each kind one command is under way at a time. So a thousand leases that end together, each
 * with its keys, neither flood the log nor hold up writes. While there is a backlog, the next
 * command follows as soon as the last is applied, and takes leases from both ends of the backlog: a
 * lease that expires later does not wait for all the others.
 *
 * <p><b>Threads.</b> {@link #tick} is called by one thread at a time.
 */
public final class Lessor {
  /** Limits of one command for each end of the backlog. A single lease may have more keys. */
  private static final int MAX_EXPIRED = 512;

  private static final int MAX_EXPIRED_KEYS = 2_048;

  private static final int MAX_NOTED = 1_024;

  private final LeaseClock clock;
  private final LongToIntFunction keyCount;
  private final BooleanSupplier isLeader;
  private final Function<byte[], CompletableFuture<?>> propose;
  private final AtomicBoolean isExpiring = new AtomicBoolean();
  private final AtomicBoolean isNoting = new AtomicBoolean();

  /**
   * A lessor that also limits how many keys one command deletes.
   *
   * @param keyCount the number of keys of the lease with an id; called by any thread
   */
  public Lessor(
      LeaseClock clock,
      LongToIntFunction keyCount,
      BooleanSupplier isLeader,
      Function<byte[], CompletableFuture<?>> propose) {
    this.clock = clock;
    this.keyCount = keyCount;
    this.isLeader = isLeader;
    this.propose = propose;
  }

  /** To be called a few times a second. */
  public void tick() {
    if (!isLeader.getAsBoolean()) {
      return;
    }
    expire();
    if (!isNoting.get()) {
      LeaseTimes times = clock.toNote(MAX_NOTED);
      if (times.getLeasesCount() > 0) {
        isNoting.set(true);
        propose
            .apply(Command.shortening(times))
            .whenComplete((result, failure) -> isNoting.set(false));
      }
    }
  }

  private void expire() {
    if (!isExpiring.compareAndSet(false, true)) {
      return;
    }
    LeaseTimes.Builder batch = LeaseTimes.newBuilder();
    Set<Long> taken = new HashSet<>();
    List<LeaseTime> oldest = clock.expired(MAX_EXPIRED + 1).getLeasesList();
    take(oldest, batch, taken);
    boolean hasBacklog = taken.size() < oldest.size();
    if (hasBacklog) {
      take(clock.expiredLast(MAX_EXPIRED).getLeasesList(), batch, taken);
    }
    if (taken.isEmpty()) {
      isExpiring.set(false);
      return;
    }
    propose
        .apply(Command.expiring(batch.build()))
        .whenComplete(
            (result, failure) -> {
              isExpiring.set(false);
              // After a failure, such as a CORRUPT alarm, an immediate retry would flood the log.
              if (hasBacklog && result instanceof Result.Done && isLeader.getAsBoolean()) {
                expire();
              }
            });
  }

  /** Adds leases from the front of {@code expired} up to the limits, and at least one. */
  private void take(List<LeaseTime> expired, LeaseTimes.Builder batch, Set<Long> taken) {
    long keys = 0;
    for (int i = 0; i < Math.min(MAX_EXPIRED, expired.size()); i++) {
      LeaseTime lease = expired.get(i);
      keys += keyCount.applyAsInt(lease.getId());
      if ((i > 0 && keys > MAX_EXPIRED_KEYS) || !taken.add(lease.getId())) {
        return;
      }
      batch.addLeases(lease);
    }
  }
}
