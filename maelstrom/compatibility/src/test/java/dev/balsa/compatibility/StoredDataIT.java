// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The working tree opens the stored data of every release, all in this JVM. */
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StoredDataIT {
  @TempDir private Path home;

  static Stream<Arguments> archives() {
    return Build.releases().stream()
        .flatMap(
            release ->
                StoredData.of(release).stream()
                    .filter(data -> !isCheckedByRollback(release, data))
                    .map(data -> Arguments.of(release, data)));
  }

  /** {@link RollbackIT} begins with the same verification, so a run of both needs it only once. */
  private static boolean isCheckedByRollback(Build release, StoredData data) {
    return Boolean.getBoolean("balsa.rollback")
        && release == Build.newestRelease()
        && !data.hasUpgradeSteps();
  }

  @ParameterizedTest
  @MethodSource("archives")
  void givesTheStoredAnswers(Build release, StoredData data) throws Exception {
    data.unpack(release, home);
    try (StoredPorts ports = new StoredPorts(release);
        Scenario scenario = data.scenario(release, home, ports)) {
      scenario.verify(Build.THIS_JVM, 1);
      scenario.finishUpgrade();
    }
  }

  /** A scenario that has stopped writing a kind of record would still give its answers. */
  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#releases")
  void holdsEveryKindOfRecordOfItsLevel(Build release) throws IOException {
    Set<String> kinds = new TreeSet<>();
    for (StoredData data : StoredData.of(release)) {
      Path directory = home.resolve(data.toString());
      data.unpack(release, directory);
      kinds.addAll(RecordKinds.below(directory, data.hasTypedEntries(release)));
    }
    assertThat(kinds).containsAll(RecordKinds.requiredAt(release.featureLevel()));
  }
}
