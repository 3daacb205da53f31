// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.health.TypeNames;
import org.junit.jupiter.api.Test;

class TypeMetersTest {
  private enum Switch {
    ON {}
  }

  @Test
  void typesBeyondTheLimitOfAHostCountAsOther() {
    Meters meters = new Meters();
    Class<?> type = Long.class;
    for (int i = 0; i < 70; i++) {
      type = i == 40 ? Byte.class : type.arrayType();
      (i < 40 ? meters.commandTypes() : meters.queryTypes()).add(type, 1, 10);
    }
    meters.queryTypes().add(Byte.class, 1, 10);
    assertThat(meters.commandTypes().all()).hasSize(40);
    assertThat(meters.queryTypes().all())
        .hasSize(25)
        .filteredOn(totals -> totals.runs().value() > 1)
        .map(totals -> totals.name() + " " + totals.nanos().value())
        .containsExactlyInAnyOrder("Byte 20", "other 60");
  }

  @Test
  void classesWithoutASimpleNameGetAStableOne() {
    Runnable lambda = () -> {};
    assertThat(TypeNames.of(lambda.getClass())).isEqualTo("TypeMetersTest.lambda");
    assertThat(TypeNames.of(new Object() {}.getClass())).isEqualTo("TypeMetersTest.lambda");
    Object constant = Switch.ON;
    assertThat(TypeNames.of(constant.getClass())).isEqualTo("Switch");
  }
}
