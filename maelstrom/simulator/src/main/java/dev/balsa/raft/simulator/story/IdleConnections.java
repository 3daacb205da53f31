// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.cluster.SimulatedMember;

/**
 * A thousand connect to each member, say who they are, and never another word. Those that do not
 * get so far are the transport's alone, which is simulated here: the real one has tests of its own.
 */
public final class IdleConnections extends SettledStory {
  private static final int COUNT = 1_000;
  private static final long LONGEST_GAP = 10_000_000;

  @Override
  void tell(SimulatedMember<?> leader) {
    connect(1);
    requireSteady(leader, "strangers connect and fall silent");
    requireProgress(10);
  }

  private void connect(int number) {
    MemberId stranger = new MemberId(Observed.MAX_MEMBERS + number, number);
    for (SimulatedMember<?> member : world.members()) {
      member.run(() -> member.transport().acceptIdle(stranger));
    }
    if (number < COUNT) {
      after(chance.between(0, LONGEST_GAP), () -> connect(number + 1));
    }
  }
}
