// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A fault that leaves a voter running and able to answer {@code status}.
 *
 * @param peer the other end of the victim's faulty link, or {@link #ALL}
 * @param isOutgoing whether a cut loses what the victim sends, and not what it receives
 */
@NullMarked
public record VoterFault(Kind kind, long victim, long peer, boolean isOutgoing) {
  private static final long ALL = 0;

  /** What goes wrong. Large frames are lost in both directions. */
  public enum Kind {
    BLOCKED_LOOP,
    ONE_WAY_CUT,
    LARGE_FRAME_LOSS
  }

  /** Hits the first of these voters. Half of the link faults hit only its link to the second. */
  static VoterFault draw(Kind kind, List<Long> voters, SeededRandom random) {
    long peer = kind == Kind.BLOCKED_LOOP || random.oneIn(2) ? ALL : voters.get(1);
    return new VoterFault(kind, voters.get(0), peer, random.oneIn(2));
  }

  void set(Cluster<?> world, boolean isOn) {
    if (kind == Kind.BLOCKED_LOOP) {
      world.member(victim).blockLoop(isOn);
      return;
    }
    for (long from = 1; from <= world.allMachines().size(); from++) {
      for (long to = 1; to <= world.allMachines().size(); to++) {
        if (!affects(from, to)) {
          continue;
        }
        if (kind == Kind.LARGE_FRAME_LOSS) {
          world.network().dropLarge(from, to, isOn);
        } else if (isOn) {
          world.network().cut(from, to);
        } else {
          world.mend(from, to);
        }
      }
    }
  }

  boolean blocks(long from, long to, Message message) {
    return affects(from, to)
        && (kind != Kind.LARGE_FRAME_LOSS || SimulatedNetwork.isLarge(message));
  }

  private boolean affects(long from, long to) {
    boolean isFromVictim = from == victim && to != victim && (peer == ALL || to == peer);
    boolean isToVictim = to == victim && from != victim && (peer == ALL || from == peer);
    return switch (kind) {
      case BLOCKED_LOOP -> isToVictim;
      case ONE_WAY_CUT -> isOutgoing ? isFromVictim : isToVictim;
      case LARGE_FRAME_LOSS -> isFromVictim || isToVictim;
    };
  }

  /** Whether it hits only one link, of which this leader is neither end. */
  boolean isHiddenFrom(long leader) {
    return peer != ALL && leader != 0 && !isEndOfLink(leader);
  }

  /** Whether it hits only one link, and this host is one of its ends. */
  boolean isEndOfLink(long host) {
    return peer != ALL && (host == victim || host == peer);
  }
}
