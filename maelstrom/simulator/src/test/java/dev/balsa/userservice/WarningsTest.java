// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Likely mistakes pass with a warning, fail on request, and can be allowed. */
class WarningsTest {
  private static final Desk.Join ANN = new Desk.Join("ann");

  static class Careless extends Desk {
    @Override
    protected Ticket apply(Command command, long index) {
      tickets += Instant.now().isAfter(Instant.EPOCH) ? 1 : 0;
      if (command instanceof Serve) {
        throw RejectedException.of("closed", "");
      }
      return new Ticket(0);
    }
  }

  private static TypedSimulation<?, ?, Desk> briefly(
      Supplier<Desk> machines, Function<Chance, Desk.Command> commands) {
    return Simulation.of(machines, Desk.COMMANDS, commands)
        .faults(Faults.none())
        .duration(Duration.ofMillis(200))
        .seeds(1);
  }

  @Test
  @Tag("slow")
  void reportHasTheWarningsAndTheOutcomes() {
    var simulation = briefly(Careless::new, Desk::anyCommand);
    assertThatThrownBy(simulation::check)
        .hasMessageContainingAll("Careless.apply calls Instant.now", "(WarningsTest.java:");

    SimulationReport report = simulation.allow("Careless.apply calls Instant.now").check();

    assertThat(report.warnings()).hasSize(2);
    assertThat(report.toString())
        .contains(
            "Warning: rejection closed changes the state",
            "Warning: Serve is always rejected",
            "Commands that never ran: Leave");
    assertThat(
            report.outcomes().get("Join").get("succeeded")
                + report.outcomes().get("Serve").get("rejected as closed"))
        .isEqualTo(report.acknowledged());
  }

  @Test
  @Tag("slow")
  void eachWarningFailsUntilItIsAllowed() {
    var simulation = briefly(Careless::new, Desk::anyCommand).failOnWarnings();
    for (String name :
        List.of(
            "Careless.apply calls Instant.now",
            "rejection closed changes the state",
            "Serve is always rejected")) {
      assertThatThrownBy(simulation::check)
          .isInstanceOf(SimulationFailure.class)
          .hasMessageContaining(".allow(\"" + name + "\")");
      simulation.allow(name);
    }
    assertThat(simulation.check().warnings()).isEmpty();
  }

  @Test
  @Tag("slow")
  void commandsThatSucceedWithoutEffectAreReported() {
    assertThat(briefly(Desk::new, chance -> new Desk.Serve()).check().toString())
        .contains("Warning: no command changes the state");
  }

  @Test
  @Tag("slow")
  void kitFailsOnlyOnRequest() {
    try (var desk = TestMachine.startWithTwin(Desk.COMMANDS, Careless::new).allow("Instant.now")) {
      assertThatThrownBy(() -> desk.apply(new Desk.Serve())).isInstanceOf(RejectedException.class);
      assertThatThrownBy(desk.failOnWarnings()::close)
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("Serve[] is rejected, but changes tickets from 0 to 1");
    }
    try (var desk = TestMachine.start(Desk.COMMANDS, Careless::new).failOnWarnings()) {
      assertThatThrownBy(() -> desk.apply(ANN))
          .hasMessageStartingWith("Careless.apply calls Instant.now");
    }
  }

  @Test
  @Tag("slow")
  void deadlineThatFiresBeforeARejectedCommandIsNoChange() {
    class Overdue extends Desk.Expiring {
      @Override
      public Optional<Instant> nextDeadline() {
        return first().map(any -> Instant.EPOCH);
      }

      @Override
      public void onTime(Instant now) {
        tickets++;
      }
    }
    try (var desk = TestMachine.startWithTwin(Desk.COMMANDS, Overdue::new).failOnWarnings()) {
      desk.apply(ANN);
      assertThatThrownBy(() -> desk.apply(ANN)).isInstanceOf(RejectedException.class);
    }
  }
}
