// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.sched.HostLogger;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a one-way link: this member receives a leader's heartbeats, but its own messages are
 * lost. It then neither campaigns nor gets answers, and each forwarded command would end with an
 * unknown outcome after the whole request timeout.
 *
 * <p>Heartbeats do not show whether the leader receives anything, so a follower that has had no
 * answer for half an election timeout sends a ReadIndex as a probe. The groups of a loop share one
 * instance for each leader, so an idle host sends two probes per election timeout and leader,
 * however many groups it has.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public final class LeaderLink {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final MemberId self;
  private final long leader;
  private final int electionTicks;
  private final int heartbeatTicks;

  private int groups;
  private long lastHeard;
  private long nextProbe;
  private boolean awaitsAnswer;

  /** For how long the leader has been heard since the first unanswered probe. */
  private long unansweredTicks;

  public LeaderLink(MemberId self, long leader, NodeOptions options, long now) {
    this.self = self;
    this.leader = leader;
    this.electionTicks = options.electionTicks();
    this.heartbeatTicks = options.heartbeatTicks();
    this.lastHeard = now;
    this.nextProbe = now + electionTicks / 2;
  }

  /** One more group follows this leader. */
  void acquire() {
    groups++;
  }

  public void release() {
    groups--;
  }

  boolean isUnused() {
    return groups == 0;
  }

  /** Whether requests to the leader would be lost. */
  public boolean isOneWay(long now) {
    return unansweredTicks >= electionTicks && !isSilent(now);
  }

  /** A leader that is not heard either is an ordinary failure, which an election repairs. */
  private boolean isSilent(long now) {
    return now - lastHeard > electionTicks;
  }

  /** The leader has answered a read or a forwarded proposal. */
  public void onAnswer(long now) {
    if (isOneWay(now)) {
      LOG.info("member {}: leader {} answers again", self, MemberId.text(leader));
    }
    reset(now);
    lastHeard = now;
  }

  /** Any other message of the leader has arrived; returns whether a probe is due. */
  public boolean onHeard(long now) {
    if (now == lastHeard) {
      return false;
    }
    if (isSilent(now)) {
      reset(now);
    } else if (awaitsAnswer) {
      boolean wasOneWay = isOneWay(now);
      // Only time in which the leader ran counts: one that was paused could not answer.
      unansweredTicks += Math.min(now - lastHeard, 2L * heartbeatTicks);
      if (!wasOneWay && isOneWay(now)) {
        LOG.warn(
            "member {}: receives from leader {}, which has answered no request for an election"
                + " timeout; requests are refused here until it does. Check the network from this"
                + " member to the leader, and the address that the group records for the leader",
            self,
            MemberId.text(leader));
      }
    }
    lastHeard = now;
    return now >= nextProbe;
  }

  /** A probe was sent. It is repeated until one is answered, since a single one may be lost. */
  public void onProbed(long now) {
    awaitsAnswer = true;
    nextProbe = now + heartbeatTicks;
  }

  /** Forgets the unanswered probes. */
  public void reset(long now) {
    awaitsAnswer = false;
    unansweredTicks = 0;
    nextProbe = now + electionTicks / 2;
  }
}
