// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.contract.Visit;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates {@link Visits} with the preset, and checks its replies against a model. */
@Tag("slow")
class SimulatedVisitsTest {
  /** The input is the number of visits that a call adds. */
  private static final class VisitService implements Service<Visits, Applied<Long>, Long, Long> {
    @Override
    public Visits machine() {
      return new Visits(SqlDatabase.sqlite());
    }

    @Override
    public Call<Visits, Applied<Long>, Long, Long> call(Chance chance, long client, long sequence) {
      Visit visit = new Visit("alice", Duration.ofMillis(chance.between(1, 500)));
      return chance.oneIn(3)
          ? Call.read(0L, visits -> visits.visits("alice"))
          : Call.once(1L, Visit.CODEC, client + "/" + sequence, visit, count -> count);
    }

    @Override
    public Model<Long, Long, Long> model() {
      return Model.of(0L, (count, added) -> new Model.Step<>(count + added, count + added));
    }

    @Override
    public String describeState(Visits visits) {
      return visits.describeState();
    }
  }

  @Test
  void isLinearizableUnderFaults() {
    SimulationReport report =
        Simulation.of(new VisitService())
            .preset()
            .duration(Duration.ofSeconds(10))
            .seeds(1)
            .check();

    assertThat(report.acknowledged()).isPositive();
    assertThat(report.reads()).isPositive();
  }
}
