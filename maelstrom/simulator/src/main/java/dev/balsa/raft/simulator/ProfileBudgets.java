// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.nemesis.Nemesis;
import dev.balsa.raft.simulator.nemesis.Strike;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the faults that a seed does not even plan, so that no code refuses them during its run.
 */
@NullMarked
final class ProfileBudgets {
  private ProfileBudgets() {}

  /** Call it once, when the run has ended. */
  static void count(Cluster<?> world, Faults faults, Nemesis nemesis) {
    Marks marks = world.marks();
    List<FaultKind> enabled = faults.enabled();
    List<FaultKind> planned = nemesis.strikes().stream().map(Strike::kind).toList();
    if (planned.stream().anyMatch(FaultKind::isRandomCorruption)
        && enabled.stream().noneMatch(FaultKind::corruptsMetadata)) {
      marks.withhold(Withheld.METADATA);
    }
    if (world.repairs()
        && enabled.stream().anyMatch(FaultKind::isRandomCorruption)
        && planned.stream().noneMatch(FaultKind::isUndetectable)) {
      marks.withhold(Withheld.UNDETECTABLE);
    }
    if (world.has(Feature.LEASES)
        && enabled.contains(FaultKind.CLOCK_DRIFT)
        && !planned.contains(FaultKind.CLOCK_STEP)) {
      marks.withhold(Withheld.CLOCK_JUMP);
    }
    if (faults.playsOperator()) {
      marks.withhold(Withheld.OPERATOR_POWER_CUT);
    }
    for (long left = nemesis.begun().getOrDefault(FaultKind.WRONG_WALL_CLOCK, 0L);
        left > 1;
        left--) {
      marks.withhold(Withheld.SECOND_WRONG_CLOCK);
    }
  }
}
