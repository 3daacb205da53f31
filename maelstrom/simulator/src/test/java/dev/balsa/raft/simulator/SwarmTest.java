// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.tool.Ledger;
import dev.balsa.raft.simulator.tool.LedgerService;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mixed faults, other ones in each seed. */
@Tag("slow")
class SwarmTest {
  private static final int SEEDS = Integer.getInteger("seeds", 120);
  private static final long FIRST_SEED = Long.getLong("first-seed", 1);

  @Test
  void oneMemberKeepsItsPromisesWhateverFails() {
    run(1, SEEDS / 10);
  }

  @Test
  void twoMembersKeepTheirPromisesWhateverFails() {
    run(2, SEEDS / 10);
  }

  @Test
  void threeMembersKeepTheirPromisesWhateverFails() {
    run(3, SEEDS * 3 / 4);
  }

  @Test
  void fiveMembersKeepTheirPromisesWhateverFails() {
    run(5, SEEDS / 4);
  }

  /** It has handed its cluster over to another, and with an empty disk must not begin a second. */
  @Test
  void aSoleFounderWithAnEmptyDiskDoesNotFoundAgain() {
    Faults faults =
        Faults.exactly(
            "leader-crash 12265413424 1000000 b8a8277e91c61814",
            "unheard-promotion 12619456222 2858179119 ee09991aa371e3f5",
            "leader-crash 12880810287 1000000 2cbf0d47d7433ab8",
            "leader-crash 15254808706 1000000 33c45f8db5bdcfae",
            "demotion 19092426275 1000000 afa54137127f92d4",
            "empty-disk 19537048459 1000000 e26eff849503ea75");
    SeedResult result =
        Simulation.of(new LedgerService(Ledger::new)).members(1).faults(faults).run(476);
    assertThat(result.violation()).isNull();
    assertThat(result.faults()).containsKeys("demotion", "empty-disk");
  }

  private static void run(int members, int seeds) {
    SimulationReport withoutRepair = run(members, FIRST_SEED, seeds / 2, 0);
    assertThat(withoutRepair.marks().keySet())
        .as("no member asks to be replaced with repair off")
        .noneMatch(mark -> mark.startsWith("replacement of "));
    var unused = run(members, FIRST_SEED + seeds / 2, seeds - seeds / 2, 100);
  }

  private static SimulationReport run(int members, long firstSeed, int seeds, int repairPercent) {
    long begin = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    SimulationReport report =
        Simulation.of(new LedgerService(Ledger::new))
            .members(members)
            .faults(Faults.swarm().withRepairIn(repairPercent))
            .firstSeed(firstSeed)
            .seeds(seeds)
            .check();
    double seconds = (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - begin) / 1e9;
    System.out.printf("%s; %.1f seeds a CPU second%n", report, report.seeds() / seconds);
    // A run in which little happens proves little.
    assertThat(report.vacuous()).isLessThanOrEqualTo(Math.max(1, report.seeds() / 100));
    assertThat(report.leaders()).isGreaterThan(10 * report.seeds());
    assertThat(report.crashes()).isGreaterThan(2 * report.seeds());
    assertThat(report.marks().keySet())
        .as("nothing comes about that the rules exclude")
        .noneMatch(Marks::isImpossible);
    return report;
  }
}
