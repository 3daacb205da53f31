// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A short simulation with a model fails a wrong service, and means something for a correct one. */
@Tag("slow")
class VerdictsTest {
  /** Each command is a new customer, so none is rejected. */
  private record Joins(Supplier<Desk> machines)
      implements Service<Desk, Applied<Desk.Ticket>, String, Boolean> {
    @Override
    public Desk machine() {
      return machines.get();
    }

    @Override
    public Call<Desk, Applied<Desk.Ticket>, String, Boolean> call(
        Chance chance, long client, long sequence) {
      String name = client + "/" + sequence;
      return chance.oneIn(4)
          ? Call.read(name, desk -> !desk.waiting.containsKey(name))
          : Call.once(name, Desk.COMMANDS, name, new Desk.Join(name), t -> t.number() > 0);
    }

    @Override
    public Model<Boolean, String, Boolean> model() {
      return Model.of(true, (state, name) -> new Model.Step<>(state, true));
    }

    @Override
    public String describeState(Desk desk) {
      return desk.waiting.toString();
    }
  }

  @Test
  void mostSeedsOfTenSecondsAreNotVacuous() {
    SimulationReport report =
        Simulation.of(new Joins(Desk::new))
            .preset()
            .duration(Duration.ofSeconds(10))
            .seeds(5)
            .check();

    assertThat(report.vacuous()).isLessThanOrEqualTo(2);
    assertThat(report.toString()).contains("\nChecked: business rules, equal replicas\n");
  }

  @Test
  void reportSaysWhenTheSeedsWereTooShort() {
    SimulationReport report =
        Simulation.of(new Joins(Desk::new)).duration(Duration.ofSeconds(1)).seeds(1).check();

    assertThat(report.toString())
        .startsWith("1 seed, 1 vacuous: ")
        .contains("run longer seeds", " kinds of faults never took effect; run more seeds");
  }

  @Test
  void snapshotThatCannotBeEncodedFailsTheSeed() {
    class Unwritable extends Desk {
      @Override
      protected State state() {
        return new State(null, tickets);
      }
    }
    assertThatThrownBy(Simulation.of(new Joins(Unwritable::new)).seeds(4)::check)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContainingAll("failed in writing a snapshot", "State.waiting is null");
  }

  @Test
  void stateThatThrowsFailsTheSeed() {
    class Throwing extends Desk {
      @Override
      protected State state() {
        throw new UnsupportedOperationException("not written yet");
      }
    }
    assertThatThrownBy(Simulation.of(new Joins(Throwing::new)).seeds(4)::check)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("not written yet");
  }

  @Test
  void timedMachinePassesIfAFounderIsCutOffFromTheStart() {
    for (int seed = 1; seed <= 4; seed++) {
      Faults cutOff = Faults.exactly("isolation 0 2000000000 %016x".formatted(seed));
      assertThat(
              Simulation.of(new Joins(Desk.Expiring::new))
                  .faults(cutOff)
                  .duration(Duration.ofSeconds(1))
                  .run(seed)
                  .violation())
          .as("seed %d", seed)
          .isNull();
    }
  }
}
