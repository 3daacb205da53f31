// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.spi.Transport;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Measures for how long each voter has been silent without a break. Followers measure too, by their
 * connections, so that frequent changes of leader cannot put off a replacement for ever.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks, which stand still while it is paused.
 */
@NullMarked
final class VoterSilence {
  private final Transport transport;
  private final Map<Long, Long> silentTicks = new TreeMap<>();
  private long sampledAt;

  VoterSilence(Transport transport) {
    this.transport = transport;
  }

  /** Must be called more than once per election timeout, or it could miss an answer. */
  void sample(Status status, long now) {
    // A member without a leader may be the one that is cut off, so that time does not count.
    long passed = status.leader() == 0 ? 0 : now - sampledAt;
    sampledAt = now;
    silentTicks.keySet().removeIf(id -> !status.membership().isVoter(id));
    for (long id : status.membership().voters().toArray()) {
      if (isSilent(status, id)) {
        silentTicks.compute(id, (any, ticks) -> ticks == null ? 0 : ticks + passed);
      } else {
        silentTicks.remove(id);
      }
    }
  }

  private boolean isSilent(Status status, long id) {
    if (id == status.self().id() || id == status.leader()) {
      return false;
    }
    // A new leader calls every peer active for an election timeout, also without an answer.
    boolean hasAnswered =
        status.progress().stream().anyMatch(peer -> peer.id() == id && peer.match() > 0);
    return isUnheard(status, id) || (!hasAnswered && !transport.isReachable(id));
  }

  /** Whether this member leads, and has not heard from the peer for an election timeout. */
  static boolean isUnheard(Status status, long id) {
    return status.progress().stream().anyMatch(peer -> peer.id() == id && !peer.active());
  }

  long ticksOf(long voter) {
    return silentTicks.getOrDefault(voter, 0L);
  }
}
