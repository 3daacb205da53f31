// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.simulator.time.SeededRandom;
import org.jspecify.annotations.NullMarked;

/** The crashes and network faults that go on while a mistake lasts. */
@NullMarked
record Turbulence(Fleet fleet, SeededRandom chance) {
  /** Lets 5 to 20 election timeouts pass, with up to three faults; none of them outlasts that. */
  void last() {
    int faults = chance.below(4);
    long stretch = chance.between(fleet.timeouts(5), fleet.timeouts(20)) / (faults + 1);
    for (int i = 0; i < faults; i++) {
      long before = chance.between(0, stretch);
      fleet.pass(before);
      Runnable end = fleet.turbulence.begin(fleet, chance);
      fleet.pass(stretch - before);
      if (end != null) {
        end.run();
      }
    }
    fleet.pass(stretch);
  }
}
