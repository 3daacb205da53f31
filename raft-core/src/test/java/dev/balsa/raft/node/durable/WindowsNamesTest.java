// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WindowsNamesTest {
  @ParameterizedTest
  @ValueSource(strings = {"NUL", "a/aux.db", "com1/a", "con .x", "a.", "a /b", "a?", "a|b"})
  void reservedNameIsRefused(String name) {
    assertThatIOException()
        .isThrownBy(() -> WindowsNames.requireValid(List.of(name)))
        .withMessageContaining('"' + name + '"');
  }

  @ParameterizedTest
  @CsvSource({"LOG, log", "A/x, a/y", "A, a/y"})
  void namesThatDifferOnlyInCaseAreRefused(String first, String second) {
    assertThatIOException()
        .isThrownBy(() -> WindowsNames.requireValid(List.of(first, second)))
        .withMessageContaining("more than case");
  }

  @Test
  void ordinaryNamesAreAccepted() throws IOException {
    WindowsNames.requireValid(
        List.of("CURRENT", "config", "null", "a/.b", "a/c d", "x.aux", "com10"));
  }
}
