// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The counter under faults. */
class SimulatedCounterTest {
  @Test
  @Tag("extended")
  void countsRightWhateverFails() {
    SimulationReport report =
        Simulation.of(new CounterService())
            .members(3)
            .clients(4)
            .faults(Faults.swarm())
            .duration(Duration.ofSeconds(5))
            .seeds(200)
            .check();
    System.out.println(report);
    assertThat(report.acknowledged()).isGreaterThan(5 * report.seeds());
    assertThat(report.crashes()).isGreaterThan(100);
  }

  @Test
  @Tag("slow")
  void countsRightInAFewSeeds() {
    Simulation<?> simulation =
        Simulation.of(new CounterService()).faults(Faults.swarm()).duration(Duration.ofSeconds(5));
    assertThat(simulation.seeds(5).check().acknowledged()).isGreaterThan(25);
  }

  @Test
  void countsRightInOneSeed() {
    Simulation<?> simulation =
        Simulation.of(new CounterService()).faults(Faults.swarm()).duration(Duration.ofSeconds(5));
    assertThat(simulation.seeds(1).check().acknowledged()).isPositive();
  }

  /** A counter that overflows: the same on every member, and wrong. */
  static final class SmallCounter implements StateMachine<Long> {
    private byte value;

    @Override
    public void apply(Batch<Long> batch) {
      for (int i = 0; i < batch.size(); i++) {
        value += (byte) ByteBuffer.wrap(batch.command(i)).getLong();
        batch.result(i, (long) value);
      }
    }

    @Override
    public Snapshot snapshot() {
      byte frozen = value;
      return out -> out.write(frozen);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      value = (byte) in.read();
    }
  }

  static final class SmallCounterService implements Service<SmallCounter, Long, Long, Long> {
    @Override
    public SmallCounter machine() {
      return new SmallCounter();
    }

    @Override
    public Call<SmallCounter, Long, Long, Long> call(Chance chance, long client, long sequence) {
      long amount = chance.between(1, 9);
      return Call.command(amount, Counter.add(amount), sum -> sum);
    }

    @Override
    public Model<Long, Long, Long> model() {
      return new CounterService().model();
    }
  }

  @Test
  @Tag("slow")
  void aCounterThatOverflowsIsFoundByItsModelAlone() {
    SimulationFailure failure =
        catchThrowableOfType(
            SimulationFailure.class,
            () ->
                Simulation.of(new SmallCounterService())
                    .faults(Faults.none())
                    .duration(Duration.ofSeconds(5))
                    .check());
    System.out.println(failure.getMessage().lines().limit(20).reduce("", (a, b) -> a + b + "\n"));
    assertThat(failure)
        .hasMessageContaining("seed 1: Linearizability: on all, there is no place for")
        .hasMessageContaining("replay with -Dseed=1 ")
        .hasMessageContaining("history in target/simulation/1.html");
    assertThat(Path.of("target", "simulation", "1.html")).content().contains("<svg");
  }
}
