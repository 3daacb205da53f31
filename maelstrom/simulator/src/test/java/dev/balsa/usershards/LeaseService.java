// SPDX-License-Identifier: Apache-2.0
package dev.balsa.usershards;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.ShardedService;
import java.util.Optional;
import java.util.function.Function;

class LeaseService implements ShardedService<Leases.Command, Long, Leases> {
  @Override
  public Codec<Leases.Command> commands() {
    return Leases.COMMANDS;
  }

  @Override
  public Leases machine(long shard) {
    return new Leases(commands());
  }

  @Override
  public Leases.Command command(Chance chance, long shard) {
    return switch (chance.below(5)) {
      case 0 -> new Leases.CountExpired();
      case 1 -> new Leases.Revoke(chance.below(8));
      default -> new Leases.Acquire(chance.below(8), chance.between(1, 2_000));
    };
  }

  @Override
  public Optional<Function<Leases, Long>> query(Leases.Command command) {
    return command instanceof Leases.CountExpired
        ? Optional.of(leases -> leases.state.expired())
        : Optional.empty();
  }

  @Override
  public Model<?, Input<Leases.Command>, Long> model() {
    return Model.of(
        Leases.State.EMPTY,
        (state, input) -> state.expire(input.now()).run(input.command(), input.now()));
  }

  @Override
  public String describeState(Leases leases) {
    return leases.state.toString();
  }
}
