// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("slow")
class TornDatabaseTest {
  private static final Faults CRASHES =
      Faults.exactly(
          IntStream.rangeClosed(1, 8)
              .mapToObj(
                  i ->
                      (i % 4 == 0 ? "torn-power-cut " : "crash-in-apply ")
                          + i * 500_000_000L
                          + " 400000000 "
                          + i)
              .toArray(String[]::new));

  enum Engine {
    SQLITE,
    SQLITE_WAL,
    ROCKSDB
  }

  record Counting(Engine engine, boolean isAtomic)
      implements Service<StoredCounter, Long, Long, Long> {
    @Override
    public StoredCounter machine() {
      return new StoredCounter(
          switch (engine) {
            case SQLITE -> new SqliteDatabase("");
            case SQLITE_WAL -> new SqliteDatabase("?journal_mode=wal");
            case ROCKSDB -> new RocksDatabase();
          },
          isAtomic);
    }

    @Override
    public Call<StoredCounter, Long, Long, Long> call(Chance chance, long client, long sequence) {
      long amount = chance.between(1, 9);
      return Call.command(amount, new byte[] {(byte) amount}, sum -> sum);
    }

    @Override
    public Model<Long, Long, Long> model() {
      return Model.of(0L, (sum, amount) -> new Model.Step<>(sum + amount, sum + amount));
    }

    @Override
    public String describeState(StoredCounter counter) {
      return "sum " + counter.sum();
    }
  }

  private static Simulation<Long> simulation(Engine engine, boolean isAtomic) {
    return Simulation.of(new Counting(engine, isAtomic))
        .clients(1)
        .faults(CRASHES)
        .duration(Duration.ofSeconds(5));
  }

  @ParameterizedTest
  @EnumSource
  void findsAnIndexStoredApartFromTheState(Engine engine) {
    assertThatThrownBy(simulation(engine, false).seeds(20)::check)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageFindingMatch("State Machine Safety|Linearizability");
  }

  @ParameterizedTest
  @EnumSource
  void anAtomicMachineSurvivesTornWrites(Engine engine) {
    assertThat(simulation(engine, true).seeds(3).check().faultsWithoutEffect()).isEmpty();
  }

  @Test
  void commitCrashPointsReplay() {
    Simulation<Long> simulation = simulation(Engine.SQLITE, false);
    String first = simulation.run(1).traceHash();
    assertThat(simulation.run(1).traceHash()).isEqualTo(first);
  }

  @Test
  void reportsFaultsThatNeverTookEffect() {
    // The kill is cancelled before the first batch, and the pause comes after the end.
    Faults faults =
        Faults.exactly("crash-in-apply 1000 1 1", "pause 900000000000 1 1", "crash 500000000 1 1");
    SimulationReport report =
        simulation(Engine.SQLITE, true)
            .faults(faults)
            .duration(Duration.ofSeconds(1))
            .seeds(2)
            .check();
    assertThat(report.toString())
        .endsWith("never took effect: crash-in-apply, pause, torn-database-write");
  }
}
