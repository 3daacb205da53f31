// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import dev.balsa.examples.sample.SampleApi.Command;
import dev.balsa.examples.sample.SampleApi.Result;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.TypedSimulation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends commands and queries that the simulator derives from their records, so a new one needs no
 * change here. A failure prints the few steps that cause it. Once the project has a kept release,
 * runs also upgrade from that.
 */
class SampleSimulationTest {
  /** Runs sequences of commands on the machine alone, which is fast enough for every edit. */
  @Test
  void passesTheQuickSearch() {
    simulation().checkWithoutFaults();
  }

  /** Runs three members with crashes, partitions and disk faults. Try 100 seeds for a release. */
  @Test
  @Tag("slow")
  void survivesFaults() {
    System.out.println(simulation().seeds(2).check());
  }

  /** The simulator knows no business rules, so state each as an invariant. */
  private static TypedSimulation<Command, Result, SampleMachine> simulation() {
    return Simulation.of(SampleMachine::new, SampleApi.PROTOCOL.commands())
        .queries(SampleMachine.QUERIES::answer, SampleApi.PROTOCOL.queries())
        .invariant(
            "reserved is the sum of the reservations, and at most the units on hand",
            SampleMachine::areReservationsConsistent)
        .failOnWarnings();
  }
}
