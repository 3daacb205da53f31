// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.math.BigInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExponentialBackoffTest {
  @Test
  void doublesUpToTheCap() {
    assertThat(LongStream.range(0, 8).map(n -> ExponentialBackoff.delay(20, 1000, n)))
        .containsExactly(20L, 40L, 80L, 160L, 320L, 640L, 1000L, 1000L);
  }

  @Test
  void neverOverflows() {
    long[] values = {0, 1, 2, 3, 499, 500, 1001, (1L << 62) - 1, 1L << 62, Long.MAX_VALUE};
    for (long initial : values) {
      for (long max : values) {
        for (int doublings = 0; doublings <= 130; doublings++) {
          BigInteger exact = BigInteger.valueOf(initial).shiftLeft(doublings);
          assertThat(ExponentialBackoff.delay(initial, max, doublings))
              .as("initial=%s, max=%s, doublings=%s", initial, max, doublings)
              .isEqualTo(exact.min(BigInteger.valueOf(max)).longValueExact());
        }
      }
    }
    assertThat(ExponentialBackoff.delay(1, 500, Long.MAX_VALUE)).isEqualTo(500);
  }

  @ParameterizedTest
  @CsvSource({"-1, 1, 1", "1, -1, 1", "1, 1, -1"})
  void rejectsNegativeArguments(long initial, long max, long doublings) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ExponentialBackoff.delay(initial, max, doublings))
        .withMessageContaining("=-1");
  }
}
