// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.Simulation;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Derived numbers lie below, at and above earlier ones. */
@Tag("slow")
class DerivedAmountsTest {
  /** Far above all pools, so that only a number that is derived from it comes near. */
  private static final int PRICE = 40_000_000;

  record Money(long cents, String currency) {}

  record Amounts(int units, BigDecimal price, double weight, Money total) {}

  private static final Codec<Amounts> AMOUNTS = Codec.of(Amounts.class);

  private final Map<String, Integer> seen = new TreeMap<>();

  private final class Till extends TypedStateMachine<Amounts, Amounts, Long> {
    private long calls;

    Till() {
      super(AMOUNTS, AMOUNTS, Codec.LONG);
    }

    @Override
    protected Amounts apply(Amounts command, long index) {
      calls++;
      count("units", command.units);
      count("price", command.price.doubleValue());
      count("weight", command.weight);
      count("total", (double) command.total.cents);
      return new Amounts(PRICE, BigDecimal.valueOf(PRICE), PRICE, new Money(PRICE, "EUR"));
    }

    @Override
    protected Long state() {
      return calls;
    }

    @Override
    protected void restoreState(Long state) {
      calls = state;
    }
  }

  private void count(String component, double number) {
    double ratio = number / PRICE;
    if (ratio == 1) {
      seen.merge(component + " at", 1, Integer::sum);
    } else if (ratio > 0.2 && ratio < 1.8 && Math.abs(ratio - 1) > 0.2) {
      seen.merge(component + (ratio < 1 ? " below" : " above"), 1, Integer::sum);
    }
  }

  @Test
  void everyKindOfAmountVariesInSize() {
    Simulation.of(Till::new, AMOUNTS).checkWithoutFaults();

    // Of 20,000 commands. An awkward value, which can be anywhere, gets there under 100 times.
    for (String component : List.of("units", "price", "weight", "total")) {
      for (String place : List.of(" below", " at", " above")) {
        assertThat(seen.get(component + place)).as(component + place).isGreaterThan(200);
      }
    }
  }
}
