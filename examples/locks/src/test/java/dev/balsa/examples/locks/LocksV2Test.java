// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.locks.LocksV2.Acquire;
import dev.balsa.examples.locks.LocksV2.Command;
import dev.balsa.examples.locks.LocksV2.Release;
import dev.balsa.examples.locks.LocksV2.ReleaseAll;
import dev.balsa.examples.locks.LocksV2.Renew;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The upgrade of docs/3-build/changing-records.md. */
class LocksV2Test {
  @SuppressWarnings("unchecked") // the two releases have different classes
  private static Supplier<TypedStateMachine<Command, Long, ?>> release(Supplier<?> code) {
    return (Supplier<TypedStateMachine<Command, Long, ?>>) code;
  }

  private static List<Integer> leases(Object machine) {
    var tickets = ((LocksV2) machine).state().tickets();
    return tickets.values().stream().map(LocksV2.Ticket::leaseSeconds).toList();
  }

  @Test
  void rollsBackUntilTheRaiseAndMigratesAtIt() {
    Command withPurpose = new Acquire("amy", "printer", 1, Optional.of("invoices"));
    Command releaseAll = new ReleaseAll(List.of("max", "unknown"));
    var commands = LocksV2.PROTOCOL.commands();
    try (var machine = TestMachine.startWithTwin(commands, release(Locks::new))) {
      machine.apply(new Acquire("zoe", "printer", 5, Optional.empty()));
      machine.restart(release(LocksV2::new));
      machine.apply(new Acquire("max", "printer", 7, Optional.empty()));
      machine.apply(new Acquire("ann", "printer", 60, Optional.empty()));
      for (Command early : List.of(withPurpose, releaseAll)) {
        assertThatThrownBy(() -> machine.apply(early)).hasMessageContaining("VERSION_TOO_LOW");
      }
      machine.snapshot();
      machine.restart(release(Locks::new));
      machine.restart(release(LocksV2::new));
      assertThat(machine.read(LocksV2Test::leases)).containsExactly(5, 7, 60);

      machine.raiseVersion(2);
      machine.apply(withPurpose);
      assertThat(machine.apply(releaseAll)).isEqualTo(1);
      assertThat(machine.read(LocksV2Test::leases)).containsExactly(10, 60, 10);
    }
  }

  @Test
  @Tag("slow")
  void upgradesUnderFaults() {
    Simulation.of(LocksV2::new, LocksV2.PROTOCOL.commands(), LocksV2Test::anyCommand)
        .upgradeFrom(Locks::new)
        .query(locks -> locks.holder("printer"))
        .failOnWarnings()
        .seeds(1)
        .check();
  }

  private static Command anyCommand(Chance chance) {
    String owner = "client-" + chance.below(20);
    return switch (chance.below(5)) {
      case 0 -> new Acquire(owner, "printer", 1, Optional.empty());
      case 1 -> new Acquire(owner, "printer", 1, Optional.of("invoices"));
      case 2 -> new Renew(owner);
      case 3 -> new Release(owner);
      default -> new ReleaseAll(List.of(owner));
    };
  }
}
