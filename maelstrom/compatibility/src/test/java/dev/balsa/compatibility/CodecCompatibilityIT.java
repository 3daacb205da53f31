// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.CodecProgram;
import dev.balsa.examples.kv.e2e.Shell;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Derived codecs write, read and refuse the same random values as those of a release. */
class CodecCompatibilityIT {
  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void commandsSnapshotsAndCanonicalStatesKeepTheirBytes(Build release) throws IOException {
    List<String> expected = outcomesOn(release);
    List<String> actual = outcomesOn(Build.CURRENT);

    assertThat(actual).hasSameSizeAs(expected);
    for (int i = 0; i < expected.size(); i++) {
      assertThat(actual.get(i)).isEqualTo(expected.get(i));
    }
    for (String outcome :
        List.of(
            "restored: bytes",
            "corrupted: bytes",
            "same encoding",
            "unpaired surrogate",
            "MalformedInputException")) {
      assertThat(actual.stream().filter(line -> line.contains(outcome)).count())
          .as(outcome)
          .isGreaterThan(10);
    }
  }

  private static List<String> outcomesOn(Build build) throws IOException {
    return Shell.run(build.program(CodecProgram.class)).succeeds().out().lines().toList();
  }
}
