// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.wal.sim.CrashMode;

/**
 * Members are stopped and started again with the next version, one by one; somewhere on the way, or
 * at its end, people think better of it, and all go back.
 */
public final class Upgrade extends Story {
  private static final long SHORTEST_GAP = 100_000_000;
  private static final long LONGEST_GAP = 5_000_000_000L;

  private boolean isGoingBack;

  @Override
  boolean tell() {
    restartNext();
    return true;
  }

  private void restartNext() {
    isGoingBack |= chance.oneIn(2 * world.members().size());
    SimulatedMember<?> next =
        world.members().stream()
            .filter(member -> member.isOfNextVersion() == isGoingBack && member.isUp())
            .findFirst()
            .orElse(null);
    if (next == null) {
      isGoingBack = !isGoingBack;
    } else {
      next.crash(CrashMode.KEEP_ALL);
      next.install(!isGoingBack);
      next.start();
    }
    after(chance.logUniform(SHORTEST_GAP, LONGEST_GAP), this::restartNext);
  }
}
