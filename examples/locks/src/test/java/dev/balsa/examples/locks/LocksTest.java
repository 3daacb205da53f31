// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.raft.simulator.*;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.time.Duration;
import org.junit.jupiter.api.*;

class LocksTest {
  @Test
  void deadHolderPassesTheLockOn() {
    try (var machine =
        TestMachine.startWithTwin(Locks.PROTOCOL.commands(), Locks::new).failOnWarnings()) {
      machine.apply(new Locks.Acquire("zoe", "printer", 10));
      long next = machine.apply(new Locks.Acquire("max", "printer", 60));
      machine.apply(new Locks.Acquire("amy", "printer", 60));
      machine.advance(Duration.ofSeconds(10));
      assertEquals(next, (long) machine.read(locks -> locks.holder("printer")));
    }
  }

  @Test
  @Tag("slow")
  void survivesFaults() {
    Simulation.of(Locks::new, Locks.PROTOCOL.commands(), LocksTest::anyCommand)
        .query(locks -> locks.holder("printer"))
        .failOnWarnings()
        .seeds(2)
        .check();
  }

  static Locks.Command anyCommand(Chance chance) {
    String owner = "client-" + chance.below(20);
    return switch (chance.below(3)) {
      case 0 -> new Locks.Acquire(owner, "printer", 1);
      case 1 -> new Locks.Renew(owner);
      default -> new Locks.Release(owner);
    };
  }
}
