// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QuantitiesTest {
  @ParameterizedTest
  @CsvSource({
    "0, PT0S",
    "10s, PT10S",
    "' 10 S ', PT10S",
    "\"10s\", PT10S",
    "10\u00a0sec, PT10S",
    "1.5s, PT1.5S",
    ".5h, PT30M",
    "500ms, PT0.5S",
    "7\u00b5s, PT0.000007S",
    "0.1ns, PT0.000000001S",
    "1h30m, PT1H30M",
    "1 day 2 Minutes, PT24H2M",
    "pt10s, PT10S"
  })
  void readsDurations(String text, Duration expected) {
    assertThat(Quantities.parseDuration(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "", "10", "1m30", "1,5s", "1,500ms", "1:30", "-1s", "1 month", "P1M", "s", "999999d"
      })
  void refusesAmbiguousDurations(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Quantities.parseDuration(text))
        .withMessageStartingWith("'" + text + "' is ");
  }

  @ParameterizedTest
  @CsvSource({
    "4096, 4096",
    "1_000 bytes, 1000",
    "2kb, 2048",
    "64 MiB, 67108864",
    "64Mi, 67108864",
    "64m, 67108864",
    "1.5GB, 1610612736",
    "1T, 1099511627776"
  })
  void readsSizes(String text, long expected) {
    assertThat(Quantities.parseBytes(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "MB", "1,5GB", "4.096", "64Mbit", "-1KB", "9999999TB"})
  void refusesAmbiguousSizes(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Quantities.parseBytes(text))
        .withMessageStartingWith("'" + text + "' is ");
  }

  @Test
  void readsWholeNumbers() {
    for (String text : new String[] {"100000", " +100_000\r", "100,000", "100 000", "'100000'"}) {
      assertThat(Quantities.parseLong(text)).isEqualTo(100_000);
    }
    for (String text :
        new String[] {"", "1,5", "0,500", "100.000", "1 2", "9".repeat(20), "9".repeat(999)}) {
      assertThatIllegalArgumentException().isThrownBy(() -> Quantities.parseLong(text));
    }
  }
}
