// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Whether this host and its peers have an established group, and the highest feature level of those
 * groups. A group is established once a leader has bound a member to its directory.
 *
 * <p>A host without one cannot distinguish a new group from one whose disks were lost. A host with
 * one cannot be rolled back below its level, so a new group at that level ends no rollback.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class EstablishedGroups {
  /** The level of a host that is not known to have an established group. */
  public static final int NONE = -1;

  private static final int MAX_PEERS = 4096;

  private record Peer(long incarnation, int level) {}

  private final Map<Long, Peer> peers = new LinkedHashMap<>(16, 0.75f, true);
  private int ownLevel = NONE;

  /** Whether this is a configuration of an established group. */
  public static boolean isEstablished(Membership membership) {
    return membership.members().stream().anyMatch(each -> each.memberId().incarnation() != 0);
  }

  /** Whether a leader has written to this log. A restored or imported state has had none. */
  public static boolean hasHadLeader(Status status) {
    return status.membership().id().index() > 0
        || status.last().index() > status.snapshotIndex()
        || isEstablished(status.membership());
  }

  /** Notes a configuration of one of this host's groups. */
  public synchronized void record(Membership membership) {
    for (Member member : membership.members()) {
      // One that is not bound may never have seen the group.
      if (member.memberId().incarnation() != 0) {
        recordPeer(member.memberId(), membership.featureLevel());
        recordOwn(membership.featureLevel());
      }
    }
  }

  /** Notes that this host has a group at this level. */
  public synchronized void recordOwn(int level) {
    ownLevel = Math.max(ownLevel, level);
  }

  /** Notes that a peer has a group at this level. */
  public synchronized void recordPeer(MemberId peer, int level) {
    int known = Math.max(level, levelOf(peer));
    peers.put(peer.id(), new Peer(peer.incarnation(), known));
    if (peers.size() > MAX_PEERS) {
      peers.remove(peers.keySet().iterator().next());
    }
  }

  /** Whether this host has an established group. */
  public boolean hasAny() {
    return ownLevel() != NONE;
  }

  /** The highest level of this host's groups, or {@link #NONE}. */
  public synchronized int ownLevel() {
    return ownLevel;
  }

  /** A peer's level, or {@link #NONE}. The incarnation 0 stands for the one last seen. */
  public synchronized int levelOf(MemberId peer) {
    Peer known = peers.get(peer.id());
    return known != null && (peer.incarnation() == 0 || peer.incarnation() == known.incarnation)
        ? known.level
        : NONE;
  }
}
