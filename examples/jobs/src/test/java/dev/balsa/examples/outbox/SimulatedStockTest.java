// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.RejectingModel;
import dev.balsa.raft.simulator.ShardedService;
import dev.balsa.raft.simulator.ShardedService.Input;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates the machine of the outbox recipe, which leaves a negative stock to a constraint. */
@Tag("slow")
class SimulatedStockTest {
  /** The amount of each item. */
  private static final class Amounts implements RejectingModel<Long, Input<Stock.Command>, Long> {
    int rejections;

    private static long change(Input<Stock.Command> input) {
      return input.command() instanceof Stock.Add add ? add.amount() : 0;
    }

    @Override
    public Long initial() {
      return 0L;
    }

    @Override
    public Object key(Input<Stock.Command> input) {
      return input.command() instanceof Stock.Add add ? add.item() : "";
    }

    @Override
    public Optional<String> rejection(Long amount, Input<Stock.Command> input) {
      if (amount + change(input) >= 0) {
        return Optional.empty();
      }
      rejections++;
      return Optional.of("amount >= 0");
    }

    @Override
    public Step<Long, Long> step(Long amount, Input<Stock.Command> input) {
      return new Step<>(amount + change(input), 1L);
    }

    /** The result is a log index, which a model does not know. */
    @Override
    public boolean accepts(Input<Stock.Command> input, Long lowest, Long index) {
      return index >= lowest;
    }
  }

  private record StockService(Model<?, Input<Stock.Command>, Long> model)
      implements ShardedService<Stock.Command, Long, Stock> {
    @Override
    public Codec<Stock.Command> commands() {
      return Stock.Command.CODEC;
    }

    @Override
    public Stock machine(long shard) {
      return new Stock();
    }

    @Override
    public Stock.Command command(Chance chance, long shard) {
      return chance.oneIn(5)
          ? new Stock.Delivered(chance.between(1, 100))
          : new Stock.Add("item " + chance.below(3), chance.between(-5, 5));
    }

    @Override
    public String describeState(Stock stock) {
      return stock.describeState();
    }
  }

  @Test
  void theConstraintRejectsExactlyWhatWouldMakeTheStockNegative() {
    Amounts model = new Amounts();

    SimulationReport report =
        ShardedSimulation.of(new StockService(model))
            .preset()
            .shards(1)
            .duration(Duration.ofSeconds(4))
            .seeds(1)
            .check();

    assertThat(model.rejections).isPositive();
    assertThat(report.crashes()).isPositive();
  }
}
