// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Whom the drop of a torn entry waits for: the members of the configurations before and after the
 * suffix, as far as they do not answer this member's requests for a copy.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class TornWait {
  /** A peer that has missed the requests of so many election timeouts counts as silent. */
  private static final int SILENT_TIMEOUTS = 2;

  /** Once all have answered for so long, an election would have succeeded unless one refuses. */
  private static final int ELECTION_TIMEOUTS = 5;

  private final int electionTicks;
  private final Map<Long, Long> answeredAt = new HashMap<>();
  private long lastAwaitedAt;

  TornWait(int electionTicks) {
    this.electionTicks = electionTicks;
  }

  /** The other members of both configurations. One that the suffix removes may have a copy. */
  static List<Member> peersOf(Status status, Membership before) {
    Map<Long, Member> peers = new TreeMap<>();
    before.members().forEach(member -> peers.put(member.id(), member));
    status.membership().members().forEach(member -> peers.put(member.id(), member));
    peers.remove(status.self().id());
    return List.copyOf(peers.values());
  }

  void onAnswer(long peer, long now) {
    answeredAt.put(peer, now);
  }

  /** A member that the drop needs is silent. */
  void onAwaited(long now) {
    lastAwaitedAt = now;
  }

  boolean isElectionOverdue(long now) {
    return now - lastAwaitedAt > (long) ELECTION_TIMEOUTS * electionTicks;
  }

  /** The silent voters, or else the silent learners. */
  List<Long> silent(Status status, Membership before, boolean voters, long now) {
    return peersOf(status, before).stream()
        .map(Member::id)
        .filter(id -> voters == (before.isVoter(id) || status.membership().isVoter(id)))
        .filter(
            id ->
                now - answeredAt.getOrDefault(id, Long.MIN_VALUE / 2)
                    > (long) SILENT_TIMEOUTS * electionTicks)
        .toList();
  }
}
