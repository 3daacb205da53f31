// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.tool.Ledger;
import dev.balsa.raft.simulator.tool.LedgerService;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The disks of a minority come to hold something else than what was written. Their members stop,
 * say why, and are replaced; what was acknowledged stays. Repair is off.
 */
@Tag("slow")
class SickDisksTest {
  private static SimulationReport run(String profile, int seeds) {
    return Simulation.of(Ledger::new)
        .workload(Ledger::put)
        .members(Profile.named(profile).members())
        .faults(Profile.named(profile).faults().withRepairIn(0))
        .seeds(seeds)
        .check();
  }

  @Test
  @Tag("W22")
  @Tag("W31")
  void membersWithSickDisksStopAndAreReplaced() {
    assertThat(run("sick-disks", 12).marks())
        .containsKeys("a member finds its log damaged", "a member's log has lost its end");
  }

  @Test
  void aDiskThatWasReplacedByAnEmptyOneIsRefused() {
    assertThat(run("disk-wiped", 2).marks()).containsKey("another directory is refused");
  }

  @Test
  @Tag("W28")
  void aBackupThatWasRestoredIsRefused() {
    assertThat(run("disk-restored", 4).marks()).containsKey("another directory is refused");
  }

  @Test
  void nothingWrongIsDoneWhenMoreIsDamagedThanCanBeBorne() {
    assertThat(run("beyond", 16).marks()).containsKey("a member finds its log damaged");
  }

  /** The simulator once had no address to give it. */
  @Test
  void aMemberWithAnEmptyDiskMayFindNobodyLeftToJoin() {
    Faults faults =
        Faults.exactly(
            "reshuffle 1077152635 1000000 85856a9051055851",
            "reshuffle 14393356604 1000000 eb350337a09bc75d",
            "empty-disk 32580821657 1000000 10728d7e2c44d216",
            "empty-disk 49582638366 1000000 e476c8150650b66e");
    SeedResult result =
        Simulation.of(new LedgerService(Ledger::new))
            .members(5)
            .faults(faults.beyondRecovery())
            .run(7_000_696);
    assertThat(result.violation()).isNull();
    assertThat(result.faults()).containsEntry("empty-disk", 2L);
  }
}
