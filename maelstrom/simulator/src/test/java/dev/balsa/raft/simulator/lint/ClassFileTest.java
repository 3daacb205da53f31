// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ClassFileTest {
  private static byte[] bytesOf(Class<?> type) throws IOException {
    try (InputStream in = type.getResourceAsStream(type.getSimpleName() + ".class")) {
      return in.readAllBytes();
    }
  }

  @SuppressWarnings("unused") // only read as bytecode
  private static long afterInstructionsOfVaryingLength(int number) {
    number += 1_000; // wide
    long dense =
        switch (number) {
          case 1 -> 7L;
          case 2 -> 8L;
          case 3 -> 9L;
          default -> 0;
        };
    double sparse =
        switch (number) {
          case 1 -> 0.5;
          case 184 -> 2.5;
          case 47_288 -> 3.5;
          default -> 0;
        };
    int[][] table = new int[184][184];
    return Math.max(dense, Math.round(sparse));
  }

  @Test
  void findsExactlyTheCallsOfAMethod() throws IOException {
    byte[] bytes = bytesOf(ClassFileTest.class);

    assertThat(new ClassFile(bytes).methods().get("afterInstructionsOfVaryingLength(I)J").calls())
        .extracting(call -> call.target().owner() + "." + call.target().signature())
        .containsExactly("java.lang.Math.round(D)J", "java.lang.Math.max(JJ)J");
  }

  @Test
  void readsTheClassesOfTheRunningJdk() throws IOException {
    for (Class<?> type : List.of(Pattern.class, Collectors.class, Duration.class)) {
      assertThat(new ClassFile(bytesOf(type)).methods().values())
          .extracting(ClassFile.Method::name)
          .containsAll(
              Arrays.stream(type.getDeclaredMethods()).map(each -> each.getName()).toList());
    }
  }
}
