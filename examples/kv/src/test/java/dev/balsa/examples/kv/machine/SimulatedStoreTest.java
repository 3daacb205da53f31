// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The store's state machine under faults, against the model of revisions. */
class SimulatedStoreTest {
  static {
    // The simulated members crash every few seconds; what matters stands in the trace.
    System.setProperty("org.slf4j.simpleLogger.log.dev.balsa.raft", "off");
  }

  private static SimulationReport search(int seeds) {
    return Simulation.of(new StoreService())
        .faults(Faults.swarm())
        .duration(Duration.ofSeconds(5))
        .seeds(seeds)
        .check();
  }

  @Test
  @Tag("slow")
  void keepsItsRevisionsInAFewSeeds() {
    assertThat(search(5).acknowledged()).isGreaterThan(25);
  }

  @Test
  void keepsItsRevisionsInOneSeed() {
    assertThat(search(1).acknowledged()).isPositive();
  }

  @Test
  @Tag("extended")
  void keepsItsRevisionsWhateverFails() {
    SimulationReport report = search(200);
    System.out.println(report);
    assertThat(report.acknowledged()).isGreaterThan(5 * report.seeds());
    assertThat(report.crashes()).isGreaterThan(100);
  }
}
