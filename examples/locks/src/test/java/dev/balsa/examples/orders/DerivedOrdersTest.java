// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.orders;

import static dev.balsa.examples.orders.OrderApi.PROTOCOL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.orders.OrderApi.Command;
import dev.balsa.examples.orders.OrderApi.Pay;
import dev.balsa.examples.orders.OrderApi.Place;
import dev.balsa.examples.orders.OrderApi.Result;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates the orders with derived commands, and compares those with the written generator. */
@Tag("slow")
class DerivedOrdersTest {
  private static TypedSimulation<?, ?, ?> derived(Supplier<Orders> machines) {
    return Simulation.of(machines, PROTOCOL.commands()).failOnWarnings().seeds(2);
  }

  private static TypedSimulation<?, ?, ?> written(Supplier<Orders> machines) {
    return Simulation.of(machines, PROTOCOL.commands(), OrdersPageTest::anyCommand)
        .failOnWarnings()
        .seeds(2);
  }

  @Test
  void payFindsItsOrder() {
    SimulationReport report =
        Simulation.of(Orders::new, PROTOCOL.commands())
            .queries(Orders::answer, PROTOCOL.queries())
            .failOnWarnings()
            .duration(Duration.ofSeconds(8))
            .seeds(1)
            .check();

    assertThat(report.outcomes().get("Pay"))
        .containsOnlyKeys("succeeded", "rejected as paid", "rejected as unknown");
  }

  @Test
  void takesTheValuesOfTheManual() {
    SimulationReport report =
        Simulation.of(Orders::new, PROTOCOL.commands())
            .values(Money.class, chance -> new Money(chance.between(1, 500)))
            .values(Place.class, "customer", chance -> "customer-" + chance.below(3))
            .invariant("only replaced values", DerivedOrdersTest::hasOnlyReplacedValues)
            .checkWithoutFaults();

    assertThat(report.outcomes().get("Place")).containsOnlyKeys("succeeded");
  }

  private static boolean hasOnlyReplacedValues(Orders orders) {
    return orders.state().orders().values().stream()
        .allMatch(order -> order.customer().startsWith("customer-") && order.total().cents() > 0);
  }

  @Test
  void bothFindACounterThatTheSnapshotLacks() {
    class Counting extends Orders {
      private long placed;

      @Override
      protected Result apply(Command command, long index) {
        return super.apply(command, command instanceof Place ? ++placed : index);
      }
    }
    assertThatThrownBy(derived(Counting::new)::check).hasMessageContaining("a field is missing");
    assertThatThrownBy(written(Counting::new)::check).hasMessageContaining("a field is missing");
  }

  @Test
  void bothFindASecondPaymentThatHalts() {
    class Asserting extends Orders {
      @Override
      protected Result apply(Command command, long index) {
        if (command instanceof Pay pay && find(pay.id()).paid()) {
          throw new IllegalStateException("paid twice");
        }
        return super.apply(command, index);
      }
    }
    assertThatThrownBy(derived(Asserting::new)::check)
        .hasMessageContainingAll("after 3 steps", "paid twice");
    assertThatThrownBy(written(Asserting::new)::check).hasMessageContaining("paid twice");
  }

  @Test
  @Tag("extended")
  void onlyDerivedCommandsFindANameThatIsCutInsideAnEmoji() {
    class Cutting extends Orders {
      @Override
      protected Result apply(Command command, long index) {
        return command instanceof Place place && place.customer().length() > 64
            ? super.apply(new Place(place.customer().substring(0, 64), place.total()), index)
            : super.apply(command, index);
      }
    }
    assertThatThrownBy(derived(Cutting::new)::check).hasMessageContaining("surrogate");
    assertThat(written(Cutting::new).check().warnings()).isEmpty();
  }
}
