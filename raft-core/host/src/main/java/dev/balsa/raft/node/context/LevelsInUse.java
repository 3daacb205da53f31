// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The highest feature level in use on this host, and the least that it is known to be on each peer.
 * A host cannot be rolled back below that level, so a new group at it takes no rollback away.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class LevelsInUse {
  /** No group with a decided level is known. */
  public static final int NONE = -1;

  private static final int MAX_PEERS = 4096;

  private record Peer(long incarnation, int level) {}

  private final Map<Long, Peer> peers = new LinkedHashMap<>(16, 0.75f, true);
  private int own = NONE;

  /** Whether a configuration's level is that of its group, and not just where a new one starts. */
  public static boolean isDecided(Membership membership) {
    return !membership.isLevelPending()
        && membership.members().stream().anyMatch(each -> each.memberId().incarnation() != 0);
  }

  /** Notes a configuration of one of this host's groups. Returns whether {@link #own} has risen. */
  public synchronized boolean record(Membership membership) {
    if (!isDecided(membership)) {
      return false;
    }
    for (Member member : membership.members()) {
      // One that is not bound may never have seen the group.
      if (member.memberId().incarnation() != 0) {
        recordPeer(member.memberId(), membership.featureLevel());
      }
    }
    return recordOwn(membership.featureLevel());
  }

  /** Notes that this host uses at least this level. Returns whether {@link #own} has risen. */
  public synchronized boolean recordOwn(int level) {
    int before = own;
    own = Math.max(own, level);
    return own > before;
  }

  /** Notes that a peer uses at least this level. */
  public synchronized void recordPeer(MemberId peer, int level) {
    int known = Math.max(level, of(peer));
    peers.put(peer.id(), new Peer(peer.incarnation(), known));
    if (peers.size() > MAX_PEERS) {
      peers.remove(peers.keySet().iterator().next());
    }
  }

  /** This host's level, or {@link #NONE}. */
  public synchronized int own() {
    return own;
  }

  /** A peer's level, or {@link #NONE}. The incarnation 0 stands for the one last seen. */
  public synchronized int of(MemberId peer) {
    Peer known = peers.get(peer.id());
    return known != null && (peer.incarnation() == 0 || peer.incarnation() == known.incarnation)
        ? known.level
        : NONE;
  }
}
