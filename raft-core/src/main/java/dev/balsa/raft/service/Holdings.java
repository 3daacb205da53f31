// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.control.TypedControl.Share;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What each caller has in the session table. It is derived from the rows.
 *
 * <p><b>Threads.</b> The one that applies commands; the methods that compare owners are for any.
 */
@NullMarked
@SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
final class Holdings {
  private final Map<Long, Holding> byOwner = new ConcurrentHashMap<>();
  private final Map<Long, Holding> bySession = new HashMap<>();

  /** What one owner has in the table. */
  static final class Holding {
    private final long owner;
    volatile int sessions;
    volatile long bytes;

    /** The part of {@link #bytes} that its keys take. */
    volatile long keyBytes;

    /** For reports only. Keys do not store it, so after a restore it can be 0 until a call. */
    private volatile int percent;

    private Holding(long owner) {
      this.owner = owner;
    }

    /** What its sessions and their results take. */
    long sessionBytes() {
      return bytes - keyBytes;
    }

    private Share shareOf(SessionLimits limits) {
      SessionOwner caller = new SessionOwner(owner, percent, false);
      long maxBytes = caller.shareOf(limits.maxBytes);
      int maxSessions = (int) caller.shareOf(limits.maxSessions);
      return new Share(owner, caller.sharePercent(), bytes, maxBytes, sessions, maxSessions);
    }
  }

  /** Null if the owner has nothing. */
  @Nullable Holding of(SessionOwner owner) {
    return byOwner.get(owner.id());
  }

  /** Notes the share that an entry has stated for its caller. */
  void noteShare(SessionOwner owner) {
    Holding holding = of(owner);
    if (holding != null && holding.percent != owner.sharePercent()) {
      holding.percent = owner.sharePercent();
    }
  }

  /** A session must be added before its results, and outlive them. Negative bytes remove it. */
  void chargeSession(long session, long owner, int percent, long bytes) {
    Holding holding = byOwner.computeIfAbsent(owner, Holding::new);
    holding.sessions += Long.signum(bytes);
    if (bytes > 0) {
      bySession.put(session, holding);
      holding.percent = percent;
    } else {
      bySession.remove(session);
    }
    charge(holding, bytes);
  }

  boolean hasSessions() {
    return !bySession.isEmpty();
  }

  void chargeResult(long session, long bytes) {
    Holding holding = hasSessions() ? bySession.get(session) : null;
    if (holding != null) {
      charge(holding, bytes);
    }
  }

  void chargeKeys(long owner, long bytes) {
    Holding holding = byOwner.computeIfAbsent(owner, Holding::new);
    holding.keyBytes += bytes;
    charge(holding, bytes);
  }

  private void charge(Holding holding, long bytes) {
    holding.bytes += bytes;
    if (holding.bytes == 0) {
      byOwner.remove(holding.owner);
    }
  }

  /** The highest part of its share of this bound that an owner's sessions and results take. */
  double highestSessionRatio(long maxSessionBytes) {
    return byOwner.values().stream()
        .filter(holding -> holding.percent > 0)
        .mapToDouble(holding -> 100.0 * holding.sessionBytes() / holding.percent / maxSessionBytes)
        .max()
        .orElse(0);
  }

  Optional<Share> fullest(SessionLimits limits) {
    return byOwner.values().stream()
        .filter(holding -> holding.percent > 0)
        .map(holding -> holding.shareOf(limits))
        .max(Comparator.comparingDouble(Share::usedRatio));
  }
}
