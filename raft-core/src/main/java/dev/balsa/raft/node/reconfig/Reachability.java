// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Status;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Which members have answered the leader since a given moment. {@link Status.PeerProgress#active}
 * is not enough: it holds for an election timeout after a member has died, and for as long after an
 * election or an addition without any answer at all.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class Reachability {
  private final Set<Long> answered = new TreeSet<>();

  void onAnswer(long peer) {
    answered.add(peer);
  }

  /** The leader, and the peers that have answered and are still active. */
  Set<Long> confirmed(Status status) {
    Set<Long> confirmed = new TreeSet<>();
    confirmed.add(status.self().id());
    for (Status.PeerProgress peer : status.progress()) {
      if (peer.active() && answered.contains(peer.id())) {
        confirmed.add(peer.id());
      }
    }
    return confirmed;
  }

  /** Whether a voter that was active a moment ago has yet to answer. */
  boolean isUndecided(Status status) {
    return status.progress().stream()
        .anyMatch(
            peer ->
                peer.active()
                    && !answered.contains(peer.id())
                    && status.membership().isVoter(peer.id()));
  }
}
