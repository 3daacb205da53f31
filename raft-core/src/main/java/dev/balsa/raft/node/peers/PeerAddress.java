// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Chooses where to dial one peer. All groups share the connection, and their configurations may
 * disagree: a move is committed group by group, and a replica that lags or was removed still has
 * the old address. So a working address is kept while any group names it, and otherwise each is
 * tried in turn. A group of which this host is no member counts only if no other names the peer.
 *
 * <p><b>Threads.</b> Under the lock of the {@link PeerDirectory}.
 */
@NullMarked
final class PeerAddress {
  /** The longest try of one address, in election timeouts. */
  private static final int MAX_PATIENCE = 4;

  private final Claims<String> ofMembers = new Claims<>();
  private final Claims<String> ofOthers = new Claims<>();
  private final long electionNanos;

  /** The latest claim that counts. It outlives the claims, for a peer that is leaving. */
  private String latest = "";

  /** The address that the transport has, empty if none. */
  private String dialed = "";

  /** The address in the peer's latest handshake, empty if none. */
  private String announced = "";

  /** Whether the peer has connected since the last choice. */
  private boolean isNewlyAnnounced;

  private long triedSinceNanos;

  /** How many claimed addresses have failed in a row. */
  private int failures;

  PeerAddress(long electionNanos) {
    this.electionNanos = electionNanos;
  }

  /** Replaces what this group says; null withdraws it. */
  void claim(long group, @Nullable String address, boolean isMember) {
    ofMembers.set(group, isMember ? address : null);
    ofOthers.set(group, isMember ? null : address);
    latest = ofMembers.latestOr(ofOthers.latestOr(latest));
  }

  String latest() {
    return latest;
  }

  /** The latest claim, unless it fails the test and another passes. */
  String preferring(Predicate<String> test) {
    return test.test(latest)
        ? latest
        : candidates().stream().filter(test).findFirst().orElse(latest);
  }

  String dialed() {
    return dialed;
  }

  /** The address to pass on to others. */
  String published() {
    return ofMembers.contains(dialed) ? dialed : latest;
  }

  void onDialed(String address, long nowNanos) {
    dialed = address;
    triedSinceNanos = nowNanos;
  }

  void onAnnounced(String address) {
    announced = address;
    isNewlyAnnounced = true;
  }

  /** Whether there is only one address to try, and the transport has it. */
  boolean isSettled() {
    return dialed.equals(latest)
        && candidates().size() < 2
        && (announced.isEmpty() || announced.equals(dialed));
  }

  private List<String> candidates() {
    List<String> claimed = ofMembers.values();
    return claimed.isEmpty() ? ofOthers.values() : claimed;
  }

  /**
   * The address to dial now, which may be the current one.
   *
   * @param isIndispensable whether this host depends on the peer to learn newer configurations. A
   *     working connection is then never moved, and the address in its handshake is tried as well
   */
  String choose(boolean isReachable, boolean isIndispensable, long nowNanos) {
    List<String> candidates = candidates();
    boolean hasJustConnected = isNewlyAnnounced;
    isNewlyAnnounced = false;
    if (isReachable) {
      failures = 0;
      if (candidates.size() > 1) {
        // A send queue that is full for a moment is no reason to leave a working address.
        triedSinceNanos = nowNanos;
      }
      boolean isClaimed = ofMembers.contains(dialed) || ofOthers.contains(dialed);
      return isIndispensable || isClaimed ? dialed : latest;
    }
    if (hasJustConnected && candidates.size() > 1 && candidates.contains(announced)) {
      return announced;
    }
    if (!isIndispensable && !candidates.contains(dialed) && !dialed.equals(announced)) {
      return latest;
    }
    // Later rounds wait longer, so that a slow handshake gets through.
    int patience = Math.min(MAX_PATIENCE, 1 + failures / Math.max(1, candidates.size()));
    if (nowNanos - triedSinceNanos < patience * electionNanos) {
      return dialed;
    }
    failures = candidates.size() > 1 ? failures + 1 : 0;
    if (candidates.isEmpty()) {
      candidates.add(latest);
    }
    if (isIndispensable && !announced.isEmpty() && !candidates.contains(announced)) {
      candidates.add(announced);
    }
    // Sorted, because new claims change the order and could skip an address in every round.
    candidates.sort(null);
    int current = candidates.indexOf(dialed);
    return current < 0 ? latest : candidates.get((current + 1) % candidates.size());
  }
}
