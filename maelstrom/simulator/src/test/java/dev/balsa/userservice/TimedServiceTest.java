// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Replica;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TimedServiceTest {
  /** A command sets the alarm, unless it is set. */
  static final class Alarm extends TypedStateMachine<Long, Long, Long> implements Timed, Versioned {
    private long dueMillis;
    private Instant rangAt = Instant.EPOCH;

    Alarm() {
      super(Codec.LONG, Codec.LONG, Codec.LONG);
    }

    @Override
    protected Long apply(Long command, long index) {
      if (dueMillis == 0) {
        dueMillis = now().toEpochMilli() + 300;
      }
      return command;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return dueMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(dueMillis));
    }

    @Override
    public void onTime(Instant now) {
      dueMillis = 0;
      rangAt = now;
    }

    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    protected Long state() {
      return dueMillis;
    }

    @Override
    protected void restoreState(Long state) {
      dueMillis = state;
    }
  }

  static final class Alarms implements Service<Alarm, Applied<Long>, Long, Long> {
    private boolean hasRungAtVersionTwo;

    @Override
    public Alarm machine() {
      return new Alarm();
    }

    @Override
    public Call<Alarm, Applied<Long>, Long, Long> call(Chance chance, long client, long sequence) {
      return Call.typed(sequence, Codec.LONG, sequence, echo -> echo);
    }

    @Override
    public Model<Long, Long, Long> model() {
      return Model.of(0L, (state, input) -> new Model.Step<>(state, input));
    }

    @Override
    public NodeListener onStart(Replica<Alarm, Applied<Long>> replica) {
      return new NodeListener() {
        @Override
        public void onLeaderReady(long group, long term) {
          var _ = replica.node().raiseApplicationVersion(2);
        }
      };
    }

    @Override
    public void checkInvariants(Alarm alarm) {
      hasRungAtVersionTwo |=
          alarm.version() == 2 && alarm.rangAt.toString().startsWith("2030-01-01");
    }
  }

  @Test
  @Tag("slow")
  void deadlinesFireBySimulatedTimeAndTheVersionIsRaised() {
    Alarms service = new Alarms();
    SimulationReport report =
        Simulation.of(service).clients(2).duration(Duration.ofSeconds(10)).seeds(4).check();
    assertThat(report.acknowledged()).isPositive();
    assertThat(service.hasRungAtVersionTwo).isTrue();
  }
}
