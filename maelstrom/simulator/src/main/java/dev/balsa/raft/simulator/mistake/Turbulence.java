// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The crashes and network faults that go on while a mistake lasts. */
@NullMarked
final class Turbulence {
  private final Fleet fleet;
  private final SeededRandom chance;

  Turbulence(Fleet fleet) {
    this.fleet = fleet;
    this.chance = fleet.chance.fork("turbulence");
  }

  /** Lets 5 to 20 election timeouts pass, with up to three faults; none of them outlasts that. */
  void last() {
    int faults = chance.below(4);
    long stretch = chance.between(fleet.timeouts(5), fleet.timeouts(20)) / (faults + 1);
    for (int i = 0; i < faults; i++) {
      long before = chance.between(0, stretch);
      fleet.pass(before);
      Machine victim = fleet.homes().get(chance.below(fleet.homes().size()));
      boolean isolates = chance.oneIn(3);
      Runnable mend = fleet.partition(isolates ? List.of(victim) : List.of());
      if (!isolates) {
        victim.crash(chance.oneIn(2) ? CrashMode.KEEP_ALL : CrashMode.LOSE_ALL);
      }
      fleet.pass(stretch - before);
      mend.run();
    }
    fleet.pass(stretch);
  }
}
