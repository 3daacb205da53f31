// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.tool.Ledger;
import dev.balsa.raft.simulator.tool.LedgerService;
import dev.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a service's own model finds, and nothing else would. */
@Tag("slow")
class ServiceTest {
  private static SimulationFailure failure(Simulation<?> simulation) {
    return catchThrowableOfType(SimulationFailure.class, () -> simulation.seeds(50).check());
  }

  /** Deterministic, the same everywhere, and wrong: it counts every seventh put twice. */
  static final class Miscounting extends Ledger {
    @Override
    public void apply(Batch<Long> batch) {
      super.apply(new Results(batch, count -> count % 7 == 0 ? count + 1 : count));
    }
  }

  /** A batch whose results are told otherwise. */
  private record Results(StateMachine.Batch<Long> batch, UnaryOperator<Long> change)
      implements StateMachine.Batch<Long> {
    @Override
    public int size() {
      return batch.size();
    }

    @Override
    public long index(int position) {
      return batch.index(position);
    }

    @Override
    public byte[] command(int position) {
      return batch.command(position);
    }

    @Override
    public boolean isAwaited(int position) {
      return batch.isAwaited(position);
    }

    @Override
    public void result(int position, Long result) {
      batch.result(position, change.apply(result));
    }
  }

  @Test
  void aMachineThatIsTheSameEverywhereAndWrong() {
    SimulationFailure failure =
        failure(
            Simulation.of(new LedgerService(Miscounting::new))
                .faults(Faults.none())
                .firstSeed(8_000));
    assertThat(failure)
        .hasMessageContaining(Property.LINEARIZABILITY + ": on ")
        .hasMessageContaining("there is no place for")
        .hasMessageContaining("history in target/simulation/8000.html");
    assertThat(Path.of("target", "simulation", "8000.html")).content().contains("<svg");
    assertThat(Simulation.of(Miscounting::new).workload(Ledger::put).run(1).violation()).isNull();
  }

  /**
   * A user's mistake that no digest shows: reads are answered from a copy that is made too seldom.
   */
  static final class Cached extends Ledger {
    private final TreeMap<Long, Entry> copy = new TreeMap<>();
    private int batches;

    @Override
    public void apply(Batch<Long> batch) {
      super.apply(batch);
      if (batches++ % 3 == 0) {
        copy.clear();
        for (long client = 1; client <= 4; client++) {
          copy.put(client, super.entry(client));
        }
      }
    }

    @Override
    public Entry entry(long client) {
      return copy.getOrDefault(client, new Entry(0, 0));
    }
  }

  @Test
  void aReadOfWhatIsNotUpToDate() {
    assertThat(failure(Simulation.of(new LedgerService(Cached::new))))
        .hasMessageContaining(Property.LINEARIZABILITY + ": on ")
        .hasMessageContaining("read");
  }

  @Test
  @Tag("slow")
  void aReadWithoutAQuorum() {
    assertThat(
            failure(
                Simulation.of(new LedgerService(Ledger::new))
                    .wiring(PlantedBugs.readsWithoutAQuorum())))
        .hasMessageContaining(Property.LINEARIZABILITY.toString());
  }

  @Test
  void clientsThatOnlyReadAreRefused() {
    Service<Ledger, Long, LedgerService.Input, Ledger.Entry> reader =
        new Service<>() {
          @Override
          public Ledger machine() {
            return new Ledger();
          }

          @Override
          public Call<Ledger, Long, LedgerService.Input, Ledger.Entry> call(
              Chance chance, long client, long sequence) {
            return Call.read(new LedgerService.Input(1, 0), ledger -> ledger.entry(1));
          }

          @Override
          public dev.balsa.raft.checker.Model<?, LedgerService.Input, Ledger.Entry> model() {
            return new LedgerService(Ledger::new).model();
          }
        };
    assertThatThrownBy(() -> Simulation.of(reader).run(1))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("the clients never propose anything");
  }
}
