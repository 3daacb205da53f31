// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The simulation without a model passes correct machines, and explains wrong ones. */
@Tag("slow")
class TypedSimulationTest {
  private static <M extends Desk> TypedSimulation<Desk.Command, Desk.Ticket, M> of(
      Supplier<M> machines) {
    return Simulation.of(machines, Desk.COMMANDS, Desk::anyCommand).seeds(2);
  }

  private static TypedSimulation<?, ?, Desk.Second> second(Supplier<Desk.Second> machines) {
    return Simulation.of(machines, Desk.COMMANDS, Desk.Second::anyCommand).seeds(2);
  }

  private static TypedSimulation<?, ?, ?> briefly(TypedSimulation<?, ?, ?> simulation) {
    return simulation.faults(Faults.none()).duration(Duration.ofSeconds(2)).seeds(1);
  }

  private static void fails(TypedSimulation<?, ?, ?> simulation, String... words) {
    assertThatThrownBy(simulation::check)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContainingAll(words);
  }

  @Test
  void correctMachinePassesAndTheReportSaysWhatWasChecked() {
    SimulationReport report = of(Desk::new).query(Desk::waiting).check();

    assertThat(report.vacuous()).isLessThan(report.seeds());
    assertThat(report.toString())
        .startsWith("2 seeds, ")
        .contains("\nChecked: results against a fault-free run, queries, equal replicas")
        .contains("\nNot checked: business rules (write a model)\n")
        .doesNotContain("further group");
    assertThat(report.toString().lines())
        .hasSizeLessThan(10)
        .allMatch(line -> line.length() <= 120);
  }

  @Test
  void timedMachinePassesWithAQueryOfTheTime() {
    SimulationReport report =
        of(Desk.Expiring::new).query(Desk::waiting).query(Desk.Expiring::now).check();

    assertThat(report.vacuous()).isLessThan(report.seeds());
    assertThat(report.toString()).contains("fault-free run, queries");
  }

  @Test
  void upgradeFromCodeWithOtherClassesPassesAndRaisesTheVersion() {
    AtomicLong version = new AtomicLong();
    SimulationReport report =
        second(Desk.Second::new)
            .upgradeFrom(FirstDesk::new)
            .query(Desk::waiting)
            .query(desk -> version.accumulateAndGet(desk.version(), Math::max) > 0)
            .check();

    assertThat(report.toString()).containsPattern("\nChecked: .*upgrade and rollback.*the raise");
    assertThat(version).hasValue(2);
  }

  @Test
  void commandsOfTheNewestVersionAloneGetTheirRaise() {
    SimulationReport report =
        Simulation.of(Desk.Second::new, Desk.COMMANDS, chance -> new Desk.Leave("a"))
            .faults(Faults.exactly("isolation 0 2000000000 0000000000000001"))
            .duration(Duration.ofSeconds(1))
            .seeds(3)
            .check();

    assertThat(report.acknowledged()).isPositive();
    assertThat(report.toString()).contains("queries (add one with query)", "use upgradeFrom");
  }

  @Test
  void seedReplays() {
    var simulation = of(Desk.Expiring::new).query(Desk::waiting).duration(Duration.ofSeconds(2));

    assertThat(simulation.run(3).traceHash()).isEqualTo(simulation.run(3).traceHash());
  }

  @Test
  void localClockFails() {
    class Clocked extends Desk {
      @Override
      long nextNumber() {
        return System.nanoTime();
      }
    }
    var simulation = briefly(of(Clocked::new));
    fails(simulation, "Clocked.nextNumber calls System.nanoTime");
    fails(
        simulation.allow("System.nanoTime"),
        "Join[name=",
        "same machine without faults",
        "local clock");
  }

  @Test
  void sharedFieldFails() {
    AtomicLong shared = new AtomicLong();
    class Sharing extends Desk {
      @Override
      long nextNumber() {
        return shared.incrementAndGet();
      }
    }
    var simulation = briefly(of(Sharing::new));
    assertThat(simulation.run(1).violation()).contains("Ticket[number=1,", "Ticket[number=2,");
    fails(simulation, "static fields");
  }

  @Test
  void restoreThatForgetsAFieldFails() {
    class Forgetful extends Desk {
      @Override
      protected void restoreState(State state) {
        super.restoreState(new State(state.waiting(), 0));
      }
    }
    fails(briefly(of(Forgetful::new)), "a field is missing", "tickets");
  }

  @Test
  void restoreThatKeepsTheOldStateFails() {
    class Merging extends Desk {
      @Override
      protected void restoreState(State state) {
        waiting.putAll(state.waiting());
        tickets = state.tickets();
      }
    }
    fails(briefly(of(Merging::new)), "restoreState does not clear the old state");
  }

  @Test
  void queryOfALocalClockFails() {
    fails(
        briefly(of(Desk::new).query(Desk::waiting).query(desk -> System.nanoTime())),
        "query 2 after index",
        "local clock");
  }

  @Test
  void queryThatThrowsFails() {
    fails(
        briefly(of(Desk::new).query(desk -> desk.waiting().get("nobody").toString())),
        "query 1 by client",
        "NullPointerException");
  }

  @Test
  void resultThatARetryGetsDifferentlyFails() {
    Codec<Desk.Ticket> lossy =
        Codec.of(
            (ticket, out) -> out.writeLong(ticket.number()),
            in -> new Desk.Ticket(in.readLong(), new byte[0]));
    fails(briefly(of(() -> new Desk(lossy))), "but its retry got", "codec of the results");
  }

  @Test
  void resultThatChangesLaterFails() {
    class Reusing extends Desk {
      private final byte[] code = new byte[1];

      @Override
      protected Ticket apply(Command command, long index) {
        code[0] = (byte) index;
        return new Ticket(index, code);
      }
    }
    fails(briefly(of(Reusing::new)), "immutable value or a copy");
  }

  @Test
  void newBehaviorBeforeTheRaiseFails() {
    class Hasty extends Desk.Second {
      @Override
      long nextNumber() {
        tickets += 10;
        return tickets;
      }
    }
    fails(
        briefly(second(Hasty::new).upgradeFrom(FirstDesk::new)),
        "with the old code",
        "ask version() first");
  }

  @Test
  void newStateBeforeTheRaiseFails() {
    class Counting extends Desk.Second {
      @Override
      protected Ticket apply(Command command, long index) {
        tickets++;
        return super.apply(command, index);
      }
    }
    // No result shows the counter, so only the states differ.
    fails(
        briefly(
            Simulation.of(Counting::new, Desk.COMMANDS, chance -> new Desk.Serve())
                .upgradeFrom(FirstDesk::new)),
        "only after the upgrade: state.tickets: 1\n",
        "ask version() first");
  }

  @Test
  void upgradeIgnoresAFieldThatIsNotReplicated() {
    class Metered extends Desk.Second {
      final AtomicLong calls = new AtomicLong();

      @Override
      protected Ticket apply(Command command, long index) {
        calls.incrementAndGet();
        return super.apply(command, index);
      }
    }
    SimulationReport report = briefly(second(Metered::new).upgradeFrom(FirstDesk::new)).check();

    assertThat(report.toString()).containsPattern("\nChecked: .*upgrade and rollback");
  }

  @Test
  void commandThatTheCodecRefusesIsNamed() {
    var simulation =
        Simulation.of(
            Desk::new, Desk.COMMANDS, chance -> new Desk.Join(chance.oneIn(20) ? null : "a"));

    assertThatIllegalArgumentException()
        .isThrownBy(briefly(simulation)::check)
        .withMessageContainingAll("the generator returned Join[name=null]", "Join.name is null");
  }

  @Test
  void typedMachineWithoutCommandsIsRefusedWithTheRightCall() {
    assertThatIllegalArgumentException()
        .isThrownBy(Simulation.of(Desk::new)::check)
        .withMessageContaining("Simulation.of(machines, codec, chance -> command)");
  }

  @Test
  void mistakesInTheArgumentsAreRefused() {
    Desk only = new Desk();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> of(() -> only))
        .withMessageContaining("the same dev.balsa.userservice.Desk twice");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> of(Desk::new).upgradeFrom(Desk.Second::new))
        .withMessageContaining("pass the newer code to Simulation.of");
    assertThatIllegalArgumentException()
        .isThrownBy(
            () ->
                Simulation.of(Desk.Second::new, Desk.COMMANDS, chance -> new Desk.Leave("a"))
                    .upgradeFrom(FirstDesk::new))
        .withMessageContaining("need application version 2, but the old machine supports only 1");
  }
}
