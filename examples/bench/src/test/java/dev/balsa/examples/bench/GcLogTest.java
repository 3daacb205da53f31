// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.bench.cluster.LargeStore;
import org.junit.jupiter.api.Test;

class GcLogTest {
  @Test
  void theLongestPauseIgnoresConcurrentPhases() {
    String log =
        """
        [2.5s][info][gc] GC(4) Pause Young (Normal) (G1 Evacuation Pause) 28M->14M(388M) 5.541ms
        [2.6s][info][gc] GC(5) Pause Remark 18M->18M(80M) 14,837ms
        [2.9s][info][gc] GC(5) Concurrent Mark Cycle 312.004ms
        """;
    assertThat(LargeStore.longestPauseMillis(log)).isEqualTo(14.837);
    assertThat(LargeStore.longestPauseMillis("")).isZero();
  }
}
