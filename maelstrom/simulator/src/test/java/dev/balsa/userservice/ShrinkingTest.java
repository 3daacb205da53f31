// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.TypedSimulation;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A failure is reported as the few commands and waits that cause it. */
@Tag("slow")
class ShrinkingTest {
  private static TypedSimulation<?, ?, Desk> of(Supplier<Desk> machines) {
    return Simulation.of(machines, Desk.COMMANDS, Desk::anyCommand)
        .faults(Faults.none())
        .duration(Duration.ofMillis(200))
        .seeds(1);
  }

  private static String failureOf(TypedSimulation<?, ?, ?> simulation) {
    Throwable failure = catchThrowable(simulation::check);
    assertThat(failure).isInstanceOf(SimulationFailure.class);
    return failure.getMessage();
  }

  /** Throws if two tickets expire during an outage of an hour. */
  static class Late extends Desk.Expiring {
    @Override
    public void onTime(Instant now) {
      if (waiting.size() > 1 && nextDeadline().orElseThrow().plusSeconds(3_600).isBefore(now)) {
        tickets = Objects.requireNonNull(waiting.get("nobody"));
      }
      super.onTime(now);
    }
  }

  @Test
  void exceptionInOnTimeShrinksToTwoCommandsAndAWait() {
    String message = failureOf(of(Late::new).failOnWarnings());

    assertThat(message)
        .startsWith("the machine fails without any fault, after 3 steps:\n  1. Join[name=")
        .containsSubsequence(
            "2. Join",
            "3. wait ",
            "call onTime -> throws",
            "NullPointerException",
            "Late.onTime(",
            "state before the last step:\n  state.waiting: ",
            "state after it:")
        .doesNotContain("dev.balsa.raft");
    assertThat(failureOf(of(Late::new).failOnWarnings())).isEqualTo(message);
  }

  @Test
  void exceptionFailsBeforeAnySeedAlsoWithoutTheSwitch() {
    StringBuilder trace = new StringBuilder();

    assertThat(failureOf(of(Late::new).trace(trace::append)))
        .contains("after 3 steps", "NullPointerException");
    assertThat(trace).isEmpty();
  }

  @Test
  void testWhoseSeedsPassGetsAnotherFindingAsAWarning() {
    class Counting extends Desk.Expiring {
      @Override
      public void onTime(Instant now) {
        tickets += Duration.between(nextDeadline().orElseThrow(), now).toHours();
        super.onTime(now);
      }
    }
    var simulation = of(Counting::new).query(desk -> Objects.checkIndex(desk.tickets, 1));

    assertThat(simulation.check().warnings())
        .singleElement()
        .asString()
        .contains("after 2 steps", "query 1 throws");
  }

  @Test
  void searchDoesNotUseUpAGeneratorBeforeTheSeeds() {
    class Bounded extends Desk {
      @Override
      protected Ticket apply(Command command, long index) {
        tickets = Objects.checkIndex(Integer.parseInt(((Join) command).name()), 300);
        return new Ticket(tickets);
      }
    }
    AtomicInteger ids = new AtomicInteger();
    var simulation =
        Simulation.of(
                Bounded::new, Desk.COMMANDS, chance -> new Desk.Join("" + ids.incrementAndGet()))
            .faults(Faults.none())
            .duration(Duration.ofMillis(200))
            .seeds(1);

    assertThat(simulation.check().warnings()).singleElement().asString().contains("Join[name=300]");
    assertThat(failureOf(simulation.failOnWarnings())).startsWith("the machine fails without");
  }

  @Test
  void invariantIsCheckedAfterEachCommandAlsoInACluster() {
    var simulation = of(Desk::new).invariant("two wait", desk -> desk.waiting.size() <= 2);

    assertThat(failureOf(simulation))
        .containsSubsequence(
            "after 3 steps", "invariant \"two wait\" does not hold", "tickets: 2", "tickets: 3");
    assertThat(simulation.run(1).violation()).startsWith("Invariant: after Join[");
  }

  @Test
  void invariantIsCheckedAfterADeadline() {
    class Counting extends Desk.Expiring {
      @Override
      public void onTime(Instant now) {
        super.onTime(now);
        tickets--;
      }
    }
    assertThat(failureOf(of(Counting::new).invariant("not negative", desk -> desk.tickets >= 0)))
        .contains("after 2 steps", "call onTime\ninvariant \"not negative\"");
  }

  @Test
  void raiseIsAStep() {
    assertThat(
            failureOf(
                of(Desk.Second::new)
                    .invariant(
                        "old numbers",
                        desk -> desk.tickets == 0 || ((Desk.Second) desk).version() == 1)))
        .contains("after 2 steps", "raise the version to 2");
  }

  @Test
  void failureOfTheTwinShrinks() {
    class Forgetful extends Desk {
      @Override
      protected void restoreState(State state) {
        super.restoreState(new State(state.waiting(), 0));
      }
    }
    assertThat(failureOf(of(Forgetful::new).failOnWarnings()))
        .contains("after 1 step:", "a field is missing");
  }

  @Test
  void twinFindsAFieldThatOnlyALateRunSets() {
    class Remembering extends Desk {
      private long bonus;

      @Override
      protected Ticket apply(Command command, long index) {
        bonus += command instanceof Join ? 1 : 0;
        return new Ticket(bonus);
      }
    }
    AtomicInteger drawn = new AtomicInteger();
    var simulation =
        Simulation.of(
            Remembering::new,
            Desk.COMMANDS,
            chance -> drawn.incrementAndGet() == 2_020 ? new Desk.Join("vip") : new Desk.Serve());

    assertThat(failureOf(simulation.seeds(1).failOnWarnings()))
        .contains("after 1 step:", "Join[name=vip]", "bonus");
  }

  @Test
  void logOfAFailedSeedShrinks() {
    AtomicBoolean hasSeedBegun = new AtomicBoolean(); // hides the mistake from the search
    class Full extends Desk.Expiring {
      @Override
      long nextNumber() {
        return super.nextNumber() + (hasSeedBegun.get() ? 1 / (3 - waiting.size()) : 0);
      }
    }
    assertThat(failureOf(of(Full::new).trace(line -> hasSeedBegun.set(true))))
        .startsWith("seed 1: the machine fails without any fault, after 4 steps:")
        .contains("ArithmeticException", "replay with -Dseed=1");
  }
}
