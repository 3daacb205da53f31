// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.time;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MemberClockTest {
  private long now;
  private int changes;
  private final MemberClock clock = new MemberClock(() -> now, 5_000, () -> changes++);

  @Test
  void itBeginsAnywhereAndGoesRight() {
    now = 1_000;
    assertThat(clock.nanoTime()).isEqualTo(6_000);
    assertThat(clock.worldNanosUntil(6_500)).isEqualTo(500);
    assertThat(clock.worldNanosUntil(1)).isZero();
  }

  @Test
  void itIsFastOrSlowFromNowOn() {
    now = 10_000;
    clock.drift(100);
    assertThat(clock.nanoTime()).isEqualTo(15_000);
    now = 20_000;
    assertThat(clock.nanoTime()).isEqualTo(26_000);
    clock.drift(-100);
    now = 30_000;
    assertThat(clock.nanoTime()).isEqualTo(35_000);
    assertThat(clock.worldNanosUntil(35_900)).isEqualTo(1_000);
    assertThat(changes).isEqualTo(2);
  }

  @Test
  void itStandsStillAndJumpsAheadButNeverGoesBack() {
    clock.freeze();
    now = 50_000;
    assertThat(clock.nanoTime()).isEqualTo(5_000);
    assertThat(clock.worldNanosUntil(5_001)).isEqualTo(Long.MAX_VALUE);
    clock.step(700);
    assertThat(clock.nanoTime()).isEqualTo(5_700);
    clock.drift(0);
    now = 51_000;
    assertThat(clock.nanoTime()).isEqualTo(6_700);
  }
}
