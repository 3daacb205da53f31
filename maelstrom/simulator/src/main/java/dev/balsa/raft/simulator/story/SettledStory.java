// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.simulator.cluster.SimulatedMember;
import org.jspecify.annotations.NullMarked;

/** A scenario that begins only when all members follow one leader. */
@NullMarked
abstract class SettledStory extends Story {
  /** The first step. */
  abstract void tell(SimulatedMember<?> leader);

  /** Whether the run's settings and this leader allow the scenario. */
  boolean applies(SimulatedMember<?> leader) {
    return true;
  }

  @Override
  final boolean tell() {
    SimulatedMember<?> leader = settledLeader();
    if (leader == null || !applies(leader)) {
      return false;
    }
    tell(leader);
    return true;
  }
}
