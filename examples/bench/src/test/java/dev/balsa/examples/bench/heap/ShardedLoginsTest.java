// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.ShardedService;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The sharded simulation of docs/5-reference/simulator.md. */
@Tag("slow")
class ShardedLoginsTest {
  static class LoginService implements ShardedService<Logins.Command, Boolean, Logins> {
    @Override
    public Codec<Logins.Command> commands() {
      return Logins.COMMANDS;
    }

    @Override
    public Logins machine(long shard) {
      return new Logins();
    }

    @Override
    public Logins.Command command(Chance chance, long shard) {
      String token = "token-" + chance.below(20);
      return chance.oneIn(4) ? new Logins.LogOut(token) : new Logins.LogIn(token, "zoe", 1);
    }

    @Override
    public Model<Map<String, Instant>, Input<Logins.Command>, Boolean> model() {
      return Model.of(
          Map.of(),
          (before, input) -> {
            Map<String, Instant> ends = new TreeMap<>(before);
            ends.values().removeIf(end -> !end.isAfter(input.now()));
            Instant old =
                input.command() instanceof Logins.LogIn in
                    ? ends.put(in.token(), input.now().plusSeconds(in.seconds()))
                    : ends.remove(((Logins.LogOut) input.command()).token());
            return new Model.Step<>(ends, old != null);
          });
    }

    @Override
    public String describeState(Logins logins) {
      return logins.state().toString();
    }
  }

  @Test
  void loginsEndWhenTheModelSays() {
    SimulationReport report =
        ShardedSimulation.of(new LoginService())
            .preset()
            .duration(Duration.ofSeconds(4))
            .seeds(1)
            .check();

    assertThat(report.acknowledged()).isPositive();
  }
}
