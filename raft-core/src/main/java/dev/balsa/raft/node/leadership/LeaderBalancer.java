// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.node.context.HostContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Counts which host leads how many of this host's groups and, with {@code balanceLeaders}, gives
 * away this host's surplus in rounds of one election timeout. No round runs while it has none.
 *
 * <p>Groups with the same candidates (the voters of the highest priority) form a pool, and each
 * pool is balanced separately. All hosts of a pool know all of its leaders, so they agree on a
 * {@link BalancePlan} without exchanging messages. They could not agree on totals: each host sees
 * only its own groups.
 *
 * <p><b>Threads.</b> The host's loops.
 */
@NullMarked
public final class LeaderBalancer {
  /** A group as the balancer sees it. */
  interface Group {
    /** Tries the transfer on the group's loop, and reports through {@link #onAttempt}. */
    void transferLater(long target);
  }

  /** Bounds the elections, and the writes that they delay, of one round. */
  private static final int MAX_MOVES = 256;

  /** A peer's moves per round start here, and grow by one with each that succeeds. */
  private static final int FIRST_WINDOW = 8;

  private static final class Pool {
    final IdSet candidates;
    final Map<Long, Integer> counts = new TreeMap<>();

    /** Those that this host leads, the least recently tried first. */
    final Set<Group> own = new LinkedHashSet<>();

    /** For each peer, in how many of this host's own groups it does not answer. */
    final Map<Long, Integer> silent = new TreeMap<>();

    /** For each peer that was tried in the last round, whether any transfer could start. */
    final Map<Long, Boolean> started = new TreeMap<>();

    /** For each peer, how many leaderships that are pinned here came from it. */
    final Map<Long, Integer> pinnedFrom = new TreeMap<>();

    int size;

    Pool(IdSet candidates) {
      this.candidates = candidates;
    }
  }

  private static final class Peer {
    final TransferBackoff backoff = new TransferBackoff(1);
    int window = FIRST_WINDOW;
    int moves;

    /** Successes minus failures since the last round. */
    int score;
  }

  /**
   * What a group reports.
   *
   * @param leader 0 for none
   * @param countedFor the leader, or the former one while the leadership is {@linkplain LeaderPin
   *     pinned}
   * @param silent the peers that do not answer, if the group is counted for this host
   */
  record Place(IdSet candidates, long leader, long countedFor, IdSet silent) {}

  private final HostContext context;
  private final long self;
  private final long roundNanos;
  private final Map<Group, Place> places = new HashMap<>();
  private final Map<IdSet, Pool> pools = new LinkedHashMap<>();
  private final Map<Long, Integer> totals = new HashMap<>();
  private final Map<Long, Peer> peers = new TreeMap<>();
  private final long startNanos;

  /** The time of the current round, in election timeouts. */
  private long round;

  private volatile long dueNanos = Long.MAX_VALUE;

  public LeaderBalancer(HostContext context) {
    this.context = context;
    this.self = context.identity.member().id();
    this.roundNanos = context.options.tick().toNanos() * context.options.electionTicks();
    this.startNanos = context.clock.nanoTime();
  }

  // ---------------------------------------------------------------- what the groups report

  synchronized void update(Group group, Place place) {
    Place before = places.put(group, place);
    count(group, place, 1);
    if (before != null) {
      count(group, before, -1);
    }
    Pool pool = pools.get(place.candidates);
    if (pool != null && place.countedFor == self) {
      pool.own.add(group);
    }
  }

  synchronized void remove(Group group) {
    Place before = places.remove(group);
    if (before != null) {
      count(group, before, -1);
    }
  }

  private void count(Group group, Place place, int change) {
    add(totals, place.leader, change);
    if (place.candidates.size() < 2 || !place.candidates.contains(self)) {
      return;
    }
    Pool pool = pools.computeIfAbsent(place.candidates, Pool::new);
    add(pool.counts, place.countedFor, change);
    if (place.countedFor != place.leader) {
      add(pool.pinnedFrom, place.countedFor, change);
    }
    for (long peer : place.silent.toArray()) {
      add(pool.silent, peer, change);
    }
    if (place.countedFor == self && change < 0) {
      pool.own.remove(group);
    }
    pool.size += change;
    if (pool.size == 0) {
      pools.remove(place.candidates);
    }
    schedule();
  }

  private static void add(Map<Long, Integer> counts, long host, int change) {
    counts.merge(host, change, (old, more) -> old + more == 0 ? null : old + more);
  }

  /** A transfer that the balancer asked for has started, or the peer was not fit for it. */
  synchronized void onAttempt(IdSet candidates, long target, boolean isStarted) {
    Pool pool = pools.get(candidates);
    if (pool != null) {
      pool.started.merge(target, isStarted, Boolean::logicalOr);
    }
  }

  /** The target has become leader; or it has not, or has lost leadership again soon after. */
  synchronized void onOutcome(long target, boolean isSuccess) {
    Peer peer = peers.get(target);
    if (peer != null) {
      peer.score += isSuccess ? 1 : -1;
      schedule();
    }
  }

  /** How many of this host's groups that host leads, or is about to. */
  synchronized int leadersOn(long host) {
    return totals.getOrDefault(host, 0);
  }

  // ---------------------------------------------------------------- rounds

  private void schedule() {
    if (context.options.balanceLeaders() && dueNanos == Long.MAX_VALUE) {
      dueNanos = context.clock.nanoTime() + roundNanos;
    }
  }

  /** When the next round is due; {@link Long#MAX_VALUE} if none is. */
  public long dueNanos() {
    return context.state.closing ? Long.MAX_VALUE : dueNanos;
  }

  /** Runs a round if one is due, on whichever loop comes first. Returns whether, as 1 or 0. */
  public int maybeBalance(long nowNanos) {
    return nowNanos < dueNanos() ? 0 : balance(nowNanos);
  }

  private synchronized int balance(long nowNanos) {
    if (nowNanos < dueNanos) {
      return 0;
    }
    dueNanos = Long.MAX_VALUE;
    round = (nowNanos - startNanos) / roundNanos;
    peers.values().forEach(this::review);
    List<Pool> all = new ArrayList<>(pools.values());
    peers.keySet().removeIf(id -> all.stream().noneMatch(pool -> pool.candidates.contains(id)));
    // Pools whose transfers cannot start must not use up the budget of every round.
    Collections.rotate(all, (int) mix(round));
    int budget = MAX_MOVES;
    for (Pool pool : all) {
      budget -= balance(pool, budget);
    }
    return 1;
  }

  private void review(Peer peer) {
    if (peer.score < 0 && !peer.backoff.isPausing(round)) {
      peer.backoff.onEvent(round);
    }
    // A peer that has been given nothing may have restarted since: start slowly again.
    boolean startsOver = peer.score < 0 || peer.moves == 0;
    peer.window = startsOver ? FIRST_WINDOW : Math.min(MAX_MOVES, peer.window + peer.score);
    peer.score = 0;
    peer.moves = 0;
  }

  /** Starts at most {@code budget} transfers; returns how many. */
  private int balance(Pool pool, int budget) {
    Map<Long, Integer> counts = new TreeMap<>();
    for (long host : pool.candidates.toArray()) {
      if (limit(pool, host) <= 0) {
        continue;
      }
      if (host == self || isAvailable(pool, host)) {
        counts.put(host, pool.counts.getOrDefault(host, 0));
      } else if (pool.counts.getOrDefault(host, 0) < pool.own.size()) {
        // Nothing reports its return.
        schedule();
      }
    }
    pool.started.clear();
    int moved = 0;
    for (Map.Entry<Long, Integer> move :
        BalancePlan.moves(self, counts, preference(pool)).entrySet()) {
      if (pool.pinnedFrom.containsKey(move.getKey())) {
        // It may have been drained, and hosts with different pins disagree on who keeps a
        // remainder.
        continue;
      }
      int wanted = Math.min(move.getValue(), limit(pool, move.getKey()));
      schedule();
      Peer peer = peers.computeIfAbsent(move.getKey(), id -> new Peer());
      int count = Math.min(wanted, Math.min(budget - moved, peer.window - peer.moves));
      for (int i = 0; i < count; i++) {
        Group group = pool.own.iterator().next();
        pool.own.remove(group);
        pool.own.add(group);
        group.transferLater(move.getKey());
      }
      peer.moves += count;
      moved += count;
    }
    return moved;
  }

  /**
   * How many leaders that host would keep. It does not count the groups that it has stopped, and
   * would give back, without end, whatever is a surplus by its own count.
   */
  private int limit(Pool pool, long host) {
    int silent = pool.silent.getOrDefault(host, 0);
    return silent == 0
        ? Integer.MAX_VALUE
        : (pool.own.size() - silent - pool.counts.getOrDefault(host, 0)) / 2;
  }

  /** A peer that took nothing is left out for a round, so that the others get even meanwhile. */
  private boolean isAvailable(Pool pool, long host) {
    Peer peer = peers.get(host);
    return context.transport.isReachable(host)
        && pool.started.getOrDefault(host, true)
        && (peer == null || !peer.backoff.isPausing(round));
  }

  /**
   * With one pool, the remainder stays where it is. With several, each puts it on other hosts, in
   * an order on which all agree; otherwise one host could keep the remainder of every pool.
   */
  private Comparator<Long> preference(Pool pool) {
    if (pools.size() == 1) {
      return Comparator.comparingInt(host -> -pool.counts.getOrDefault(host, 0));
    }
    long seed = 0;
    for (long host : pool.candidates.toArray()) {
      seed = mix(seed + host);
    }
    long poolSeed = seed;
    return Comparator.comparingLong(host -> mix(poolSeed + host));
  }

  /** Hosts of different releases and JVMs must compute the same value. */
  private static long mix(long value) {
    long mixed = (value ^ (value >>> 32)) * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ (mixed >>> 29)) * 0x9E3779B97F4A7C15L;
    return mixed ^ (mixed >>> 32);
  }
}
