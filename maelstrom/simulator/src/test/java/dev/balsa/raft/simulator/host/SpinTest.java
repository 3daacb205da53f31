// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SpinTest {
  private static boolean spins(long gapNanos, int progressEvery) {
    Spin spin = new Spin();
    return IntStream.rangeClosed(1, 10 * Spin.MAX_RUNS)
        .anyMatch(run -> spin.onRun(run * gapNanos, run % progressEvery == 0, false));
  }

  @Test
  void anAgentThatNeitherRestsNorProgressesSpins() {
    assertThat(spins(10_000, 2 * Spin.MAX_RUNS)).isTrue();
  }

  @Test
  void anAgentThatStaysOverdueWithoutWorkSpinsSooner() {
    Spin spin = new Spin();
    assertThat(
            IntStream.rangeClosed(1, Spin.MAX_RUNS)
                .filter(run -> spin.onRun(run, false, true))
                .findFirst())
        .hasValue(Spin.MAX_OVERDUE_RUNS + 1);
  }

  @Test
  void aBusyAgentAndOneThatWaitsForItsTimerDoNot() {
    assertThat(spins(10_000, Spin.MAX_RUNS)).isFalse();
    assertThat(spins(Spin.REST_NANOS, Integer.MAX_VALUE)).isFalse();
  }
}
