// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.lease;

import dev.balsa.examples.kv.proto.LeaseTime;
import dev.balsa.examples.kv.proto.LeaseTimes;
import dev.balsa.examples.kv.store.Lease;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Times each lease from when it was granted or renewed here. A member applies that a little after
 * the leader did, so its clock may end a lease late, but never early.
 *
 * <p>It stands still while no leader is known, since nobody can renew a lease then; and each change
 * of leader adds one election timeout, for which the old one may have been silent before anybody
 * noticed.
 *
 * <p>A member that was down has not timed anything. So the leader says from time to time how much
 * is left of each lease, and whoever thinks it is more takes that instead.
 *
 * <p><b>Threads.</b> Safe for use by any thread.
 */
public final class LeaseClock {
  /** Of the time to live, so much may go by before it is taken down how much is left. */
  private static final int NOTES_PER_TTL = 10;

  private static final long MIN_NOTE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_NOTE_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The longest time that can be told in nanoseconds, with room to add to it. */
  private static final long MAX_NANOS = Long.MAX_VALUE / 4;

  private static final Comparator<Timed> BY_END =
      Comparator.<Timed>comparingLong(timed -> timed.endNanos).thenComparingLong(Timed::id);

  private static final Comparator<Timed> BY_NOTE =
      Comparator.<Timed>comparingLong(timed -> timed.noteNanos).thenComparingLong(Timed::id);

  private final LongSupplier nanos;
  private final long electionNanos;

  /** All below is guarded by this. Times are on this clock's own axis, without the standstills. */
  private final Map<Long, Timed> leases = new HashMap<>();

  private final NavigableSet<Timed> byEnd = new TreeSet<>(BY_END);
  private final SortedSet<Timed> byNote = new TreeSet<>(BY_NOTE);
  private boolean hasLeader;
  private long leader;
  private long stoppedAtNanos;
  private long stoodStillNanos;

  private static final class Timed {
    Lease lease;
    long endNanos;

    /** When to take down how much is left. */
    long noteNanos;

    long id() {
      return lease.id();
    }
  }

  /**
   * A clock that stands still until there is a leader.
   *
   * @param nanos a monotonic clock
   * @param election how long a leader may be silent before another is elected
   */
  public LeaseClock(LongSupplier nanos, Duration election) {
    this.nanos = nanos;
    this.electionNanos = election.toNanos();
    this.stoppedAtNanos = nanos.getAsLong();
  }

  /** Who leads, 0 if nobody is known to. */
  public synchronized void onLeader(long newLeader) {
    if (newLeader == 0 && hasLeader) {
      stoppedAtNanos = nanos.getAsLong();
      hasLeader = false;
    } else if (newLeader != 0) {
      if (!hasLeader) {
        stoodStillNanos += nanos.getAsLong() - stoppedAtNanos;
        hasLeader = true;
      }
      if (newLeader != leader && leader != 0) {
        stoodStillNanos += electionNanos;
      }
      leader = newLeader;
    }
  }

  private long now() {
    return (hasLeader ? nanos.getAsLong() : stoppedAtNanos) - stoodStillNanos;
  }

  /** The lease was granted or renewed. */
  public synchronized void start(Lease lease) {
    time(lease, now() + nanosOf(lease.ttlSeconds()));
  }

  /** The lease has no more than its remaining time. */
  public synchronized void shorten(Lease lease) {
    long end = now() + nanosOf(lease.remainingSeconds());
    Timed known = leases.get(lease.id());
    boolean isSameLife = known != null && known.lease.renewedAt() == lease.renewedAt();
    time(lease, isSameLife ? Math.min(known.endNanos, end) : end);
  }

  /** The lease is no more. */
  public synchronized void end(long id) {
    Timed timed = leases.remove(id);
    if (timed != null) {
      byEnd.remove(timed);
      byNote.remove(timed);
    }
  }

  /** These are all the leases that there are. */
  public synchronized void replaceAll(List<Lease> all) {
    Map<Long, Lease> byId = new HashMap<>();
    all.forEach(lease -> byId.put(lease.id(), lease));
    List.copyOf(leases.keySet()).stream().filter(id -> !byId.containsKey(id)).forEach(this::end);
    all.forEach(this::shorten);
  }

  private void time(Lease lease, long endNanos) {
    Timed timed = leases.computeIfAbsent(lease.id(), any -> new Timed());
    byEnd.remove(timed);
    byNote.remove(timed);
    timed.lease = lease;
    timed.endNanos = endNanos;
    timed.noteNanos = now() + noteInterval(lease);
    byEnd.add(timed);
    byNote.add(timed);
  }

  private static long noteInterval(Lease lease) {
    long part = nanosOf(lease.ttlSeconds()) / NOTES_PER_TTL;
    return Math.min(MAX_NOTE_NANOS, Math.max(MIN_NOTE_NANOS, part));
  }

  private static long nanosOf(long seconds) {
    return Math.min(MAX_NANOS, TimeUnit.SECONDS.toNanos(seconds));
  }

  /** How long this lease lasts yet, in whole seconds; 0 if its time is up or there is none. */
  public synchronized long remainingSeconds(long id) {
    Timed timed = leases.get(id);
    return timed == null ? 0 : Math.max(0, TimeUnit.NANOSECONDS.toSeconds(timed.endNanos - now()));
  }

  /** Leases whose time is up, those first that have waited longest. */
  public synchronized LeaseTimes expired(int max) {
    long now = now();
    LeaseTimes.Builder expired = LeaseTimes.newBuilder();
    Iterator<Timed> leases = byEnd.iterator();
    while (leases.hasNext() && expired.getLeasesCount() < max) {
      Timed timed = leases.next();
      if (timed.endNanos - now > 0) {
        break;
      }
      expired.addLeases(time(timed, 0));
    }
    return expired.build();
  }

  /** Leases whose time is up, the most recently expired first. */
  synchronized LeaseTimes expiredLast(int max) {
    Timed limit = new Timed();
    limit.lease = Lease.granted(Long.MAX_VALUE, 1, 0);
    limit.endNanos = now();
    LeaseTimes.Builder expired = LeaseTimes.newBuilder();
    Iterator<Timed> leases = byEnd.headSet(limit, true).descendingIterator();
    while (leases.hasNext() && expired.getLeasesCount() < max) {
      expired.addLeases(time(leases.next(), 0));
    }
    return expired.build();
  }

  /** Leases of which it should be taken down how much is left. */
  public synchronized LeaseTimes toNote(int max) {
    long now = now();
    LeaseTimes.Builder times = LeaseTimes.newBuilder();
    Iterator<Timed> leases = byNote.iterator();
    while (leases.hasNext() && times.getLeasesCount() < max) {
      Timed timed = leases.next();
      if (timed.noteNanos - now > 0) {
        break;
      }
      // Rounded up: none may end early for having been noted.
      long nanosLeft = Math.max(0, timed.endNanos - now);
      times.addLeases(time(timed, (nanosLeft + 999_999_999) / 1_000_000_000));
    }
    return times.build();
  }

  private static LeaseTime time(Timed timed, long remainingSeconds) {
    return LeaseTime.newBuilder()
        .setId(timed.id())
        .setRenewedAt(timed.lease.renewedAt())
        .setRemainingSeconds(remainingSeconds)
        .build();
  }
}
