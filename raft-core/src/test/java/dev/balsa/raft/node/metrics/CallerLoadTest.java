// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CallerLoadTest {
  private static final long MILLIS = 1_000_000;

  private long now;
  private long answered;
  private final CallerLoad load = new CallerLoad(() -> now, "1", () -> answered);

  /** Each tenth of a second, with 100 ms of work in all. */
  private void run(int seconds, int refusals, boolean waits, long importerMillis) {
    for (int i = 0; i < 10 * seconds; i++) {
      now += 100 * MILLIS;
      load.add("importer", null, Long.class, importerMillis * MILLIS);
      load.add("importer", null, String.class, MILLIS);
      load.add("website", null, String.class, 2 * MILLIS);
      answered++;
      load.onWork(100 * MILLIS, waits);
      for (int j = 0; j < refusals; j++) {
        load.onRefused();
      }
    }
  }

  @Test
  void refusalsNameTheBusiestCallersUntilTheyEnd() {
    run(60, 0, false, 89);
    assertThat(load.isWatching()).isFalse();
    run(21, 3, true, 89);
    assertThat(load.notice().orElseThrow())
        .startsWith("75 % of its calls were refused as OVERLOADED")
        .contains(
            "importer with 90 % of apply, mostly Long; website with 2 % of apply, mostly String");
    run(10, 0, false, 89);
    assertThat(load.notice()).isEmpty();
    assertThat(load.isWatching()).isFalse();
  }

  @Test
  void aCallerThatOnlyMakesOthersWaitIsNamedButItsVictimsAreNot() {
    run(21, 0, true, 2);
    assertThat(load.notice()).isEmpty();
    run(21, 0, true, 89);
    assertThat(load.notice().orElseThrow())
        .startsWith("commands wait")
        .contains("importer with 90 %");
  }

  @Test
  void aBurstIsNotReportedEvenIfAnotherFollowsMuchLater() {
    run(2, 50, true, 89);
    now += 60_000 * MILLIS;
    load.onRefused();
    assertThat(load.notice()).isEmpty();
  }

  @Test
  void theBusiestConnectionOfASharedNameIsReportedWithItsShare() {
    for (int i = 0; i < 110; i++) {
      now += 100 * MILLIS;
      load.add("app", () -> "10.0.0.1:4001", Long.class, 5 * MILLIS);
      load.add("app", () -> "10.0.0.2:4002", Long.class, 80 * MILLIS);
      load.add("app", () -> "10.0.0.2:4003", Long.class, 10 * MILLIS);
      load.onWork(100 * MILLIS, true);
    }
    assertThat(load.notice().orElseThrow())
        .contains("app with 95 % of apply, mostly Long (80 % from 10.0.0.2:4002)");
  }
}
