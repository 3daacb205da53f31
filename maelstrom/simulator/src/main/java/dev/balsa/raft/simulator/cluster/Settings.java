// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import java.util.Set;

/**
 * Draws how the members of a run are set: small caches, windows and snapshot intervals, so that
 * what is rare in production happens often.
 */
public final class Settings {
  public static final long TICK_NANOS = 10_000_000;

  /** How long a follower waits at least; each draws up to twice that. */
  private static final int MIN_ELECTION_TICKS = 16;

  private static final int MAX_ELECTION_TICKS = 63;

  private Settings() {}

  /** What holds for all members of the world that has this chance. */
  public static NodeOptions draw(SeededRandom chance) {
    return builder(chance).build();
  }

  /** The same, with these features, and perhaps with pre-vote off in every seed. */
  static NodeOptions draw(
      SeededRandom chance, Set<Feature> features, boolean withoutPreVote, Focus focus) {
    NodeOptions.Builder builder = Cluster.with(features, builder(chance, focus));
    return (withoutPreVote ? builder.preVote(false).replaceAfter(Duration.ZERO) : builder).build();
  }

  /** The same, for a member on which pre-vote has been switched on. */
  static NodeOptions drawWithPreVote(SeededRandom chance, Set<Feature> features, Focus focus) {
    return Cluster.with(features, builder(chance, focus)).preVote(true).build();
  }

  /** A focused run has short timeouts and logs, so that elections and snapshots are frequent. */
  private static NodeOptions.Builder builder(SeededRandom chance, Focus focus) {
    NodeOptions.Builder builder = builder(chance);
    if (focus == Focus.NONE) {
      return builder;
    }
    SeededRandom own = chance.fork("focus settings");
    int electionTicks = (int) own.between(MIN_ELECTION_TICKS, 22);
    builder
        .electionTicks(electionTicks)
        // With rare heartbeats, no host could restart without falling silent.
        .heartbeatTicks((int) own.between(3, focus == Focus.SLEEP ? 4 : electionTicks / 2))
        .snapshotEvery(own.logUniform(focus == Focus.SESSIONS ? 20 : 5, 60))
        .snapshotEveryBytes(Long.MAX_VALUE)
        .trailingEntries(own.logUniform(1, 20) - 1)
        .sleepAfterTicks((int) own.logUniform(1, 20));
    if (own.oneIn(3)) {
      builder.loops(2).logOnLoop(false).applyOnLoop(false);
    }
    if (focus.hasLeases()) {
      // CheckQuorum deposes an isolated leader, often before its lease could do harm.
      builder.checkQuorum(own.oneIn(3));
    }
    return focus == Focus.SLEEP ? builder.preVote(true).checkQuorum(true) : builder;
  }

  private static NodeOptions.Builder builder(SeededRandom chance) {
    SeededRandom own = chance.fork("settings");
    int electionTicks = (int) own.logUniform(MIN_ELECTION_TICKS, MAX_ELECTION_TICKS);
    SeededRandom bytes = chance.fork("log size settings");
    SeededRandom pool = chance.fork("apply pool settings");
    int applyThreads = pool.oneIn(4) ? (int) pool.between(2, 4) : 1;
    return NodeOptions.builder()
        .checkRelease(false)
        .tick(Duration.ofNanos(TICK_NANOS))
        .electionTicks(electionTicks)
        .heartbeatTicks((int) own.between(electionTicks / 5, electionTicks / 2))
        .requestTimeout(Duration.ofMillis(1_000))
        .inboxCapacity((int) own.logUniform(4, 1_024))
        .maxCommandBytes(1 << 16)
        .inboxBytes(1 << 20)
        .snapshotEvery(own.oneIn(8) ? 0 : own.logUniform(5, 500))
        .trailingEntries(own.oneIn(3) ? 0 : own.logUniform(1, 200))
        .snapshotEveryBytes(bytes.oneIn(2) ? Long.MAX_VALUE : bytes.logUniform(1 << 9, 1 << 17))
        .trailingBytes(bytes.oneIn(2) ? Long.MAX_VALUE : bytes.logUniform(1 << 5, 1 << 14))
        .logOnLoop(own.oneIn(8))
        .applyOnLoop(own.oneIn(4) && applyThreads == 1)
        .applyThreads(applyThreads)
        .balanceLeaders(chance.fork("balancing").oneIn(2))
        .sleepAfterTicks((int) chance.fork("sleep settings").logUniform(1, 40))
        .scrubBytesPerSecond(chance.fork("scrub settings").logUniform(1 << 17, 1 << 23))
        .seed(own.nextLong())
        .preVote(!own.oneIn(8))
        .checkQuorum(!own.oneIn(8))
        .maxBytesPerAppend((int) own.logUniform(1, 1 << 16))
        .maxUncommittedBytes(own.logUniform(1 << 10, 1 << 20))
        .entryCacheBytes(own.oneIn(3) ? 0 : own.logUniform(1 << 8, 1 << 20));
  }
}
