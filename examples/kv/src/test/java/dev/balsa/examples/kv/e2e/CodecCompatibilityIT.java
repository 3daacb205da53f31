// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Derived codecs write, read and refuse the same random values as those of a release. */
@Tag("e2e")
class CodecCompatibilityIT {
  /** Earlier releases have fewer collection types, and sort the maps of a snapshot. */
  static Stream<Build> releases() {
    return Build.releases().filter(release -> release.featureLevel() >= 5);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void commandsSnapshotsAndCanonicalStatesKeepTheirBytes(Build release) {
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

  private static List<String> outcomesOn(Build build) {
    return Shell.run(build.program(CodecProgram.class)).succeeds().out().lines().toList();
  }
}
