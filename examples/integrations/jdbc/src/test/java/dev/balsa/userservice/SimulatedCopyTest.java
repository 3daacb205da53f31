// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The simulation of a release that has no version guards, but a copy of the one before it. */
@Tag("slow")
class SimulatedCopyTest {
  private static final String TABLE = "CREATE TABLE leases (id INTEGER PRIMARY KEY, due INTEGER)";

  /** The first release, whose codec refuses the lease 9. */
  static class First extends JdbcMachine<Long, Long> implements Timed {
    First() {
      this(Codec.of((id, out) -> out.writeLong(id), in -> requireLow(in.readLong())));
    }

    First(Codec<Long> commands) {
      super(SqlDatabase.sqlite(), commands, Codec.LONG, TABLE);
    }

    private static long requireLow(long id) throws IOException {
      if (id == 9) {
        throw new IOException("unknown lease");
      }
      return id;
    }

    @Override
    protected Long apply(Long id, long index) {
      update("INSERT OR REPLACE INTO leases VALUES (?, ?)", id, now().plusSeconds(1));
      return id;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return queryInstant("SELECT MIN(due) FROM leases");
    }

    @Override
    public void onTime(Instant now) {
      update("DELETE FROM leases WHERE due <= ?", now);
    }
  }

  /** Changes the result, the rows and the timer, and uses its new column at once. */
  static final class Second extends First implements Versioned {
    Second(First copy) {
      super(Codec.LONG);
      runUntil(2, copy);
    }

    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    public List<Migration> migrations() {
      return List.of(Migration.sql(2, "ALTER TABLE leases ADD COLUMN ended INTEGER"));
    }

    @Override
    protected Long apply(Long id, long index) {
      update("INSERT OR REPLACE INTO leases VALUES (?, ?, 0)", id, now().plusMillis(500));
      return -id;
    }

    @Override
    public void onTime(Instant now) {
      update("UPDATE leases SET due = NULL, ended = 1 WHERE due <= ?", now);
    }

    boolean hasNoEndedDeadline() {
      return queryInstant("SELECT due FROM leases WHERE ended = 1").isEmpty();
    }
  }

  private static <M extends First> TypedSimulation<Long, Long, M> simulation(Supplier<M> machines) {
    return Simulation.of(machines, Codec.LONG, chance -> chance.between(1, 9))
        .failOnWarnings()
        .faults(Faults.none())
        .seeds(1)
        .clients(2)
        .duration(Duration.ofSeconds(6));
  }

  @Test
  void unguardedChangesPassWithUpgradesAndRollbacks() {
    SimulationReport report =
        simulation(() -> new Second(new First()))
            .firstSeed(5)
            .fromVersion(1)
            .upgradeFrom(First::new)
            .check();

    assertThat(report.toString()).containsPattern("\nChecked: .*upgrade and rollback, the raise");
    assertThat(report.onTimeCalls().get(1)).isPositive();
    assertThat(report.onTimeCalls().get(2)).isPositive();
  }

  @Test
  void theCopyIsScanned() {
    class Clocked extends First {
      @Override
      public void onTime(Instant now) {
        super.onTime(Instant.now());
      }
    }

    assertThatThrownBy(simulation(() -> new Second(new Clocked()))::checkWithoutFaults)
        .hasMessageStartingWith("Clocked.onTime calls Instant.now");
  }

  @Test
  void aFailureInTheCopyIsTheUsers() {
    class Failing extends First {
      @Override
      protected Long apply(Long id, long index) {
        return 1 / (id - 3);
      }
    }
    var simulation = simulation(() -> new Second(new Failing())).fromVersion(1);

    assertThatThrownBy(simulation::checkWithoutFaults)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("Failing.apply");
    assertThat(simulation.run(1).violation())
        .containsPattern("applying 3 threw .*ArithmeticException.*\n +at .*Failing.apply");
  }

  @Test
  void anEditedCopyIsFound() {
    class Edited extends First {
      @Override
      protected Long apply(Long id, long index) {
        return super.apply(id + 1, index) - 1;
      }
    }
    var simulation =
        simulation(() -> new Second(new Edited())).fromVersion(1).upgradeFrom(First::new);

    assertThatThrownBy(simulation::checkWithoutFaults)
        .hasMessageContainingAll("leases|id=", "have built different states");
  }

  @Test
  void anInvariantStillNeedsItsGuard() {
    var simulation =
        simulation(() -> new Second(new First()))
            .fromVersion(1)
            .invariant("ended leases have no deadline", Second::hasNoEndedDeadline);

    assertThatThrownBy(simulation::checkWithoutFaults).hasMessageContaining("no such column");
  }

  @Test
  void aRejectedFirstCommandChangesNoStateAfterTheCopyIsDeleted() {
    class Cleaned extends First {
      Cleaned() {
        super(Codec.LONG);
        runsFrom(2);
      }

      @Override
      protected Long apply(Long id, long index) {
        if (id < 7) {
          throw RejectedException.of("low", "the id is too low");
        }
        return super.apply(id, index);
      }
    }

    assertThat(simulation(Cleaned::new).fromVersion(2).checkWithoutFaults().warnings()).isEmpty();
  }

  @Test
  void aGroupNeverRunsACommandBelowRunsFrom() {
    class Guarded extends First implements Versioned {
      Guarded() {
        super(Codec.LONG);
      }

      @Override
      public int supportedVersion() {
        return 2;
      }
    }
    class Cleaned extends Guarded {
      Cleaned() {
        runsFrom(2);
      }
    }
    var simulation = simulation(Cleaned::new).duration(Duration.ofSeconds(3));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> simulation.fromVersion(1))
        .withMessageContaining("fromVersion(1) is below runsFrom(2)");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> simulation.upgradeFrom(First::new))
        .withMessageContaining("supports only version 1, but the new one has runsFrom(2)");
    assertThat(simulation.run(1).violation()).isNull();
    SimulationReport report = simulation.upgradeFrom(Guarded::new).check();
    assertThat(report.acknowledged()).isPositive();
    assertThat(report.onTimeCalls()).containsOnlyKeys(2);
  }
}
