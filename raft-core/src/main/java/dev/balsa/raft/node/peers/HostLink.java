// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.message.Sleep;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * What one event loop knows of one peer host from its {@link HostHeartbeat}s, and the local groups
 * that depend on it. The peer is alive only while all its loops are heard: the followers of a loop
 * that hangs must elect new leaders.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class HostLink {
  private static final long NEVER = Long.MIN_VALUE / 2;

  private final int electionTicks;

  /** By group id: wakes that group. */
  final Map<Long, Runnable> watchers = new TreeMap<>();

  private long incarnation;
  private long bootEpoch;

  /** By the peer's loop: when it was last heard, and its latest revocation that was applied. */
  private long[] heardAt = {NEVER};

  private long[] applied = {0};
  private boolean isAlive;
  private long repliesUntil;

  HostLink(int electionTicks) {
    this.electionTicks = electionTicks;
  }

  boolean isAlive() {
    return isAlive;
  }

  /** When all the peer's loops had last been heard. */
  long lastHeard() {
    long oldest = Long.MAX_VALUE;
    for (long tick : heardAt) {
      oldest = Math.min(oldest, tick);
    }
    return oldest;
  }

  /** Whether neither host needs heartbeats from the other. */
  boolean isUnused(long now) {
    return watchers.isEmpty() && now >= repliesUntil;
  }

  /**
   * Whether any revocation of this message is still to come. A delayed message may have been
   * revoked already, or be from before a restart; a group that slept on it would never be woken.
   */
  boolean isCurrent(Sleep message) {
    return isAlive
        && message.route().from().incarnation() == incarnation
        && message.bootEpoch() == bootEpoch
        && message.loop() >= 0
        && message.loop() < applied.length
        && message.sequence() >= applied[message.loop()];
  }

  void onHeartbeat(HostHeartbeat beat, long now) {
    boolean isSameDirectory = beat.route().from().incarnation() == incarnation;
    if (isSameDirectory && beat.bootEpoch() < bootEpoch) {
      return;
    }
    if (!isSameDirectory || beat.bootEpoch() > bootEpoch || beat.loops() != heardAt.length) {
      onRestart(beat);
    }
    if (beat.needsReply()) {
      repliesUntil = now + electionTicks;
    }
    heardAt[beat.loop()] = now;
    applyRevocations(beat);
    updateLiveness(now);
  }

  /** The peer has forgotten which groups it led and which slept. */
  private void onRestart(HostHeartbeat beat) {
    wakeAll();
    incarnation = beat.route().from().incarnation();
    bootEpoch = beat.bootEpoch();
    heardAt = new long[beat.loops()];
    Arrays.fill(heardAt, NEVER);
    applied = new long[beat.loops()];
    isAlive = false;
  }

  private void applyRevocations(HostHeartbeat beat) {
    long missing = beat.sequence() - applied[beat.loop()];
    if (missing <= 0) {
      return;
    }
    applied[beat.loop()] = beat.sequence();
    List<Long> revoked = beat.revoked();
    if (missing > revoked.size()) {
      // Some are no longer listed, and could be of any group.
      wakeAll();
      return;
    }
    for (long group : revoked.subList(revoked.size() - (int) missing, revoked.size())) {
      Runnable watcher = watchers.get(group);
      if (watcher != null) {
        watcher.run();
      }
    }
  }

  /** Wakes the watchers if the peer has fallen silent, or has returned and may need to catch up. */
  void updateLiveness(long now) {
    boolean wasAlive = isAlive;
    isAlive = now - lastHeard() < electionTicks;
    if (isAlive != wasAlive) {
      wakeAll();
    }
  }

  private void wakeAll() {
    watchers.values().forEach(Runnable::run);
  }
}
