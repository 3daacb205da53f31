// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Timers, queries and records of a release whose version is not raised yet. */
@Tag("slow")
class BeforeTheRaiseTest {
  sealed interface Command {}

  record Step() implements Command {}

  @Since(3)
  record Rerun() implements Command {}

  sealed interface Query {}

  record Count() implements Query {}

  @Since(2)
  record Total() implements Query {}

  record Done(long steps, @Since(3) long millis) {}

  record State(long steps, Optional<Instant> due) {}

  /** It sets its deadline only after more steps than any run has before its raise. */
  static class Steps<C> extends TypedStateMachine<C, Done, State> implements Timed, Versioned {
    private State state = new State(0, Optional.empty());

    Steps(Codec<C> commands) {
      super(commands, Codec.of(Done.class), Codec.of(State.class));
    }

    @Override
    public int supportedVersion() {
      return 3;
    }

    @Override
    protected Done apply(C command, long index) {
      long steps = state.steps + 1;
      state = new State(steps, steps == 80 ? Optional.of(now().plusSeconds(60)) : state.due);
      return new Done(steps, 0);
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return state.due;
    }

    @Override
    public void onTime(Instant now) {
      state = new State(state.steps, Optional.empty());
    }

    long answer(Query query) {
      if (query instanceof Total && version() < 2) {
        throw new IllegalStateException("no such table");
      }
      return state.steps;
    }

    @Override
    protected State state() {
      return state;
    }

    @Override
    protected void restoreState(State restored) {
      state = restored;
    }
  }

  private static final Codec<Step> STEP = Codec.of(Step.class);

  @Test
  void everySeedFindsATimerThatFailsBeforeTheRaise() {
    class Unguarded extends Steps<Step> {
      Unguarded() {
        super(STEP);
      }

      @Override
      public void onTime(Instant now) {
        if (version() == 1) {
          throw new IllegalStateException("no such column");
        }
        super.onTime(now);
      }
    }
    for (long seed = 1; seed <= 3; seed++) {
      var simulation = Simulation.of(Unguarded::new, STEP).fromVersion(1).firstSeed(seed);
      assertThatThrownBy(simulation::checkWithoutFaults)
          .hasMessageContainingAll("call onTime -> throws", "still at version 1");
    }
  }

  @Test
  void aTimerThatFailsAtTheFifthTimeoutInARowIsFound() {
    record Claim(String job) {}
    Codec<Claim> claims = Codec.of(Claim.class);
    class Retrying extends Steps<Claim> {
      Retrying() {
        super(claims);
      }

      /* Counts how often one job, which its hash stands for, was claimed in a row. */
      @Override
      protected Done apply(Claim claim, long index) {
        long job = 100L * claim.job().hashCode();
        long steps = state().steps();
        boolean isRetry = steps > job && steps < job + 5 && state().due().isEmpty();
        restoreState(new State(isRetry ? steps + 1 : job + 1, Optional.of(now().plusSeconds(60))));
        return new Done(0, 0);
      }

      @Override
      public void onTime(Instant now) {
        if (version() == 1 && Math.floorMod(state().steps(), 100) == 5) {
          throw new IllegalStateException("no such state");
        }
        super.onTime(now);
      }
    }

    assertThatThrownBy(Simulation.of(Retrying::new, claims).fromVersion(1)::checkWithoutFaults)
        .hasMessageContainingAll("after 10 steps", "no such state");
  }

  @Test
  void aNewQueryMayFailBeforeItsRaiseAndTheReportCountsTheTimerByVersion() {
    SimulationReport report =
        Simulation.of(() -> new Steps<>(STEP), STEP)
            .queries(Steps::answer, Codec.of(Query.class))
            .query(Steps::answer, chance -> new Total())
            .fromVersion(1)
            .failOnWarnings()
            .faults(Faults.none())
            .seeds(1)
            .clients(2)
            .duration(Duration.ofSeconds(2))
            .check();

    assertThat(report.onTimeCalls()).containsOnlyKeys(1, 2, 3);
    assertThat(report.onTimeCalls().get(1) + report.onTimeCalls().get(2)).isBetween(50L, 51L);
    assertThat(report.toString())
        .containsPattern(
            "Calls of onTime: \\d+ at version 1, \\d+ at version 2, \\d+ at version 3");
  }

  @Test
  void aNewQueryMustWorkFromItsVersionOn() {
    var simulation =
        Simulation.of(() -> new Steps<>(STEP), STEP)
            .query((steps, total) -> Optional.empty().orElseThrow(), chance -> new Total())
            .fromVersion(1)
            .failOnWarnings();

    assertThatThrownBy(simulation::checkWithoutFaults)
        .hasMessageContainingAll("raise the version", "NoSuchElementException");
  }

  private static <C> Steps<C> supportingTwo(Codec<C> commands) {
    return new Steps<>(commands) {
      @Override
      public int supportedVersion() {
        return 2;
      }
    };
  }

  @Test
  void aSinceAboveTheSupportedVersionIsAWarning() {
    @Since(4)
    record Page(long size) {}
    record Search(Page page) {}
    Codec<Command> commands = Codec.of(Command.class);
    var simulation =
        Simulation.of(() -> supportingTwo(commands), commands)
            .queries((steps, search) -> 0L, Codec.of(Search.class))
            .failOnWarnings();

    assertThatThrownBy(simulation::checkWithoutFaults)
        .hasMessageContainingAll(
            "Rerun needs version 3",
            "Done.millis needs version 3",
            "Page needs version 4",
            "supports only version 2");

    var written =
        Simulation.of(
            () -> supportingTwo(commands),
            commands,
            chance -> chance.oneIn(2) ? new Step() : new Rerun());
    assertThat(written.allow("Done.millis needs version 3").checkWithoutFaults().warnings())
        .singleElement()
        .asString()
        .startsWith("Rerun needs version 3");
  }
}
