// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Simulation;
import java.time.Duration;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A generator can name what the machine has assigned, and its failures shrink. */
class EarlierResultsTest {
  @Test
  @Tag("slow")
  void commandsWithAssignedIdsSucceed() {
    var simulation =
        Shop.simulation(Shop::new).query(Shop::answer, chance -> new Shop.Get(Shop.anyId(chance)));
    var adds = simulation.duration(Duration.ofSeconds(4)).check().outcomes().get("Add");

    assertThat(adds.get("succeeded"))
        .isGreaterThan(2 * adds.getOrDefault("rejected as unknown", 0L));
  }

  @Test
  void shrinkingRenumbersTheIdsOfACounter() {
    var simulation =
        Shop.simulation(Shop::new)
            .invariant(
                "small carts",
                shop -> shop.carts.values().stream().allMatch(items -> items.size() < 7));

    assertThatThrownBy(simulation::check)
        .hasMessageContainingAll("after 8 steps", "8. Add[id=7919,");
  }

  @Test
  @Tag("slow")
  void failureOfASeedShrinksToo() {
    class Late extends Shop {
      @Override
      protected Result apply(Command command, long index) {
        Result result = super.apply(command, index);
        // No run of the search gets that far.
        if (index > 120 && result.equals(new Count(2))) {
          throw new IllegalStateException("late");
        }
        return result;
      }
    }
    assertThatThrownBy(Shop.simulation(Late::new).duration(Duration.ofSeconds(10))::check)
        .hasMessageContainingAll("after 3 steps", "3. Add[id=7919,", "-Dseed=1");
  }

  @Test
  void earlierCallPairsACommandWithItsResult() {
    Function<Chance, Shop.Command> commands =
        chance ->
            chance
                .earlierCall(Shop.Add.class, Shop.Count.class)
                .<Shop.Command>map(
                    call -> new Shop.Add(call.command().id(), "after" + call.result().items()))
                .orElseGet(() -> Shop.anyCommand(chance));
    var simulation =
        Simulation.of(Shop::new, Shop.COMMANDS, commands)
            .invariant(
                "no third",
                shop -> shop.carts.values().stream().noneMatch(items -> items.contains("after2")));

    assertThatThrownBy(simulation::check).hasMessageContaining("Add[id=7919, item=after2]");
  }

  @Test
  void misuseNamesTheRemedy() {
    assertThatThrownBy(() -> Shop.anyId(Chance.ofSeed(1))).hasMessageContaining("Simulation.of");
    assertThatThrownBy(() -> Chance.ofSeed(1).earlierResult(long.class))
        .hasMessageContaining("Long.class");
  }
}
