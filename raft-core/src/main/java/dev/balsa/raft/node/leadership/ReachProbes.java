// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Checks that the target of a transfer reaches the other voters. The transfer skips the pre-vote,
 * so a target that reaches only the leader would depose it and then fail to win.
 *
 * <p>The leader asks the target, which pings the voters and reports each that answers.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class ReachProbes {
  /** The first byte of a notice. The id of a voter follows; only a report uses it. */
  private static final byte ASK = 0;

  private static final byte PING = 1;
  private static final byte PONG = 2;
  private static final byte REPORT = 3;

  private static final int NOTICE_BYTES = 1 + Long.BYTES;

  private record Probe(long askedAt, boolean needsAll, Runnable then, Map<Long, Long> reachedAt) {}

  private final GroupHandle group;
  private final GroupCore core;
  private final VoterNotices notices;

  /** For how long a question and a report count. */
  private final long validTicks;

  /** The unconfirmed ones of this term, by target. */
  private final Map<Long, Probe> probes = new TreeMap<>();

  ReachProbes(GroupHandle group, GroupCore core, VoterNotices notices, long electionTicks) {
    this.group = group;
    this.core = core;
    this.notices = notices;
    this.validTicks = 2 * electionTicks;
    notices.receive(NOTICE_BYTES, this::onNotice);
  }

  /**
   * Runs {@code then} once the target is known to reach a majority or, with {@code needsAll}, each
   * voter that answers this leader. That may be at once, later or never.
   */
  void confirm(long target, boolean needsAll, Runnable then) {
    Probe earlier = probes.remove(target);
    Probe probe =
        new Probe(
            group.ticks(), needsAll, then, earlier == null ? new TreeMap<>() : earlier.reachedAt);
    if (isConfirmed(target, probe)) {
      then.run();
    } else {
      probes.put(target, probe);
      notices.send(target, encode(ASK, 0));
    }
  }

  /** When this peer was last asked without success; -1 if it was not. */
  long unconfirmedAt(long peer) {
    Probe probe = probes.get(peer);
    return probe == null ? -1 : probe.askedAt;
  }

  /** This member does not lead, or the voters have changed. */
  void clear() {
    probes.clear();
  }

  private void onNotice(long from, ByteBuffer notice) {
    switch (notice.get()) {
      case ASK -> notices.sendToAll(encode(PING, 0));
      case PING -> notices.send(from, encode(PONG, 0));
      case PONG -> notices.send(core.status().leader(), encode(REPORT, from));
      case REPORT -> onReport(from, notice.getLong());
      default -> {}
    }
  }

  private void onReport(long target, long voter) {
    Probe probe = probes.get(target);
    if (probe == null || !core.status().membership().voters().contains(voter)) {
      return;
    }
    probe.reachedAt.put(voter, group.ticks());
    if (group.ticks() - probe.askedAt <= validTicks && isConfirmed(target, probe)) {
      probes.remove(target);
      group.post(probe.then);
    }
  }

  private boolean isConfirmed(long target, Probe probe) {
    probe.reachedAt.values().removeIf(at -> group.ticks() - at > validTicks);
    Status status = core.status();
    int reached = 1;
    for (Status.PeerProgress peer : status.progress()) {
      if (peer.id() == target || probe.reachedAt.containsKey(peer.id())) {
        reached++;
      } else if (probe.needsAll
          && peer.active()
          && status.membership().voters().contains(peer.id())) {
        return false;
      }
    }
    return reached > status.membership().voters().size() / 2;
  }

  private static byte[] encode(byte kind, long voter) {
    return ByteBuffer.allocate(NOTICE_BYTES).put(kind).putLong(voter).array();
  }
}
