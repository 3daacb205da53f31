// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs seeds of {@link SimulatedRun}. */
class PowerCutTest {
  @Test
  void keepsAcknowledgedWritesAndStaysLinearizable() {
    search(1, 4);
  }

  @Test
  @Tag("slow")
  void moreSeeds() {
    search(5, Long.getLong("seeds", 40));
  }

  @Test
  @Tag("extended")
  void twoThousandSeeds() {
    search(1, 2000);
  }

  private static void search(long firstSeed, long lastSeed) {
    Map<String, Integer> totals = new TreeMap<>();
    for (long seed = firstSeed; seed <= lastSeed; seed++) {
      try {
        Map<String, Integer> events = new SimulatedRun(seed).run();
        assertThat(events.get("acknowledged unique writes"))
            .as("acknowledged writes")
            .isGreaterThan(30);
        events.forEach((event, count) -> totals.merge(event, count, Integer::sum));
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
    System.out.println("seeds " + firstSeed + " to " + lastSeed + ": " + totals);
    assertThat(totals).allSatisfy((event, count) -> assertThat(count).as(event).isPositive());
  }
}
