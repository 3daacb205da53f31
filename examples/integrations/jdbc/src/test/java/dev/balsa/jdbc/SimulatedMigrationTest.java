// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.ShardedService;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A SQLite machine with a migration, under faults. Run more seeds with -Dseeds=N. */
@Tag("slow")
class SimulatedMigrationTest {
  private static final int SEEDS = Integer.getInteger("seeds", 1);

  /** Version 2 counts in cents, so every result shows whether the migration has run once. */
  private static class Balance extends JdbcMachine<Long, Long> implements Versioned {
    private final int supported;

    Balance(int supported) {
      super(
          SqlDatabase.sqlite(),
          Codec.LONG,
          Codec.LONG,
          "CREATE TABLE balance (amount INTEGER)",
          "INSERT INTO balance VALUES (1)");
      this.supported = supported;
    }

    @Override
    public int supportedVersion() {
      return supported;
    }

    @Override
    public List<Migration> migrations() {
      Migration toCents =
          Migration.sql(
              2,
              "CREATE TABLE cents (amount INTEGER NOT NULL)",
              "INSERT INTO cents SELECT amount * 100 FROM balance",
              "DROP TABLE balance");
      return supported == 1 ? List.of() : List.of(toCents);
    }

    @Override
    protected Long apply(Long amount, long index) {
      update("UPDATE " + table() + " SET amount = amount + ?", amount);
      return amount();
    }

    long amount() {
      return query("SELECT amount FROM " + table(), row -> row.getLong(1)).get(0);
    }

    private String table() {
      return version() >= 2 ? "cents" : "balance";
    }
  }

  private record State(long amount, int version) {}

  /** The command 0 is a read. */
  private record Balances(int supported) implements ShardedService<Long, Long, Balance> {
    @Override
    public Codec<Long> commands() {
      return Codec.LONG;
    }

    @Override
    public Balance machine(long shard) {
      return new Balance(supported);
    }

    @Override
    public Long command(Chance chance, long shard) {
      return chance.between(0, 3);
    }

    @Override
    public Optional<Function<Balance, Long>> query(Long command) {
      return command == 0 ? Optional.of(Balance::amount) : Optional.empty();
    }

    @Override
    public Model<State, Input<Long>, Long> model() {
      return Model.of(
          new State(1, 1),
          (state, input) -> {
            long next =
                state.amount * (input.version() > state.version ? 100 : 1) + input.command();
            return new Model.Step<>(new State(next, input.version()), next);
          });
    }

    @Override
    public String describeState(Balance machine) {
      return machine.describeState();
    }
  }

  @Test
  void aRollingUpgradeMigratesEachShardOnce() {
    SimulationReport report =
        ShardedSimulation.of(new Balances(2))
            .upgradeFrom(new Balances(1))
            .preset()
            .duration(Duration.ofSeconds(8))
            .seeds(SEEDS)
            .check();
    assertThat(report.faults()).containsKey("raise");
    assertThat(report.acknowledged()).isPositive();
  }

  private static TypedSimulation<Long, Long, Balance> withoutModel(Supplier<Balance> machines) {
    return Simulation.of(machines, Codec.LONG, chance -> chance.between(1, 3))
        .query(Balance::amount)
        .duration(Duration.ofSeconds(10))
        .seeds(SEEDS);
  }

  @Test
  void anUpgradeOfOneGroupNeedsNoModel() {
    SimulationReport report =
        withoutModel(() -> new Balance(2))
            .upgradeFrom(() -> new Balance(1))
            .invariant("the balance is positive", balance -> balance.amount() > 0)
            .failOnWarnings()
            .seeds(2 * SEEDS)
            .check();
    assertThat(report.toString())
        .containsPattern("\nChecked: .*equal replicas, upgrade and rollback");
  }

  @Test
  void aMigrationThatTheRowsRefuseFailsTheSeed() {
    class Capped extends Balance {
      Capped() {
        super(2);
      }

      @Override
      public List<Migration> migrations() {
        return List.of(
            Migration.sql(
                2,
                "CREATE TABLE cents (amount INTEGER CHECK (amount < 2))",
                "INSERT INTO cents SELECT amount FROM balance"));
      }
    }
    assertThatThrownBy(
            withoutModel(Capped::new).upgradeFrom(() -> new Balance(1)).faults(Faults.none())
                ::check)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContainingAll("the migration to version 2 fails", "CHECK");
  }

  @Test
  void aLocalClockInARowFailsTheSeedAndShowsTheRows() {
    class Clocked extends Balance {
      Clocked() {
        super(1);
      }

      @Override
      protected Long apply(Long amount, long index) {
        update("INSERT INTO balance VALUES (?)", System.nanoTime());
        return amount;
      }
    }
    assertThatThrownBy(withoutModel(Clocked::new)::check)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContainingAll("different states", "balance|amount=", "local clock");
  }

  @Test
  void aBrokenInvariantShowsTheRowsOfANewGroup() {
    assertThatThrownBy(
            withoutModel(() -> new Balance(2))
                    .invariant("unchanged", balance -> balance.amount() == 100)
                ::check)
        .hasMessageContainingAll(
            "after 2 steps",
            "1. raise the version to 2",
            "last step:\n  cents|amount=100\nstate after");
  }

  @Test
  void aFieldThatARestartLosesIsReportedWithTheCommandsAndTheOneFault() {
    class Counting extends Balance {
      private long calls;

      Counting() {
        super(1);
      }

      @Override
      protected Long apply(Long amount, long index) {
        return ++calls;
      }
    }
    Faults faults =
        Faults.exactly(
            "delay 100000000 100000000 1",
            "graceful-close 2000000000 100000000 2",
            "loss 200000000 100000000 3");
    assertThatThrownBy(
            withoutModel(Counting::new).faults(faults).clients(2).duration(Duration.ofSeconds(3))
                ::check)
        .hasMessageStartingWith("seed 1: the cluster fails after ")
        .hasMessageContainingAll("and 1 fault:", "2.000s  fault: graceful-close", " -> ");
  }

  @Test
  void writesThatARejectionUndoesAreNoWarning() {
    class Rejecting extends Balance {
      Rejecting() {
        super(2);
      }

      @Override
      protected Long apply(Long amount, long index) {
        long sum = super.apply(amount, index);
        if (amount > 1) {
          throw RejectedException.of("large", "");
        }
        return sum;
      }
    }
    var simulation = withoutModel(Rejecting::new).faults(Faults.none()).duration(Duration.ZERO);
    assertThat(simulation.check().warnings()).isEmpty();
  }

  /** Its model begins in cents. */
  private static final class NewBalance implements Service<Balance, Applied<Long>, Long, Long> {
    @Override
    public Balance machine() {
      return new Balance(2);
    }

    @Override
    public Call<Balance, Applied<Long>, Long, Long> call(Chance chance, long client, long number) {
      return Call.inSession(1L, Codec.LONG, 1L, amount -> amount);
    }

    @Override
    public Model<Long, Long, Long> model() {
      return Model.of(100L, (cents, added) -> new Model.Step<>(cents + added, cents + added));
    }

    @Override
    public String describeState(Balance machine) {
      return machine.describeState();
    }
  }

  @Test
  void aNewGroupMigratesBeforeItsFirstCommand() {
    SimulationReport report =
        Simulation.of(new NewBalance())
            .members(3)
            .preset()
            .faults(Faults.swarm())
            .duration(Duration.ofSeconds(5))
            .seeds(2 * SEEDS)
            .check();
    assertThat(report.acknowledged()).isPositive();
  }
}
