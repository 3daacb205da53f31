// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The working tree adds to a release's stored data and is killed. The newest release then opens all
 * of it.
 */
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RollbackIT {
  @TempDir private Path home;

  static Stream<Arguments> archives() {
    Build newest = Build.newestRelease();
    return Stream.concat(
        StoredData.of(newest).stream().map(data -> Arguments.of(newest, data)),
        // These stay at level 8, where a file has the release, and the heap has the keys.
        Stream.of(StoredData.KEPT, StoredData.PLAIN)
            .map(data -> Arguments.of(Build.RELEASE_327828EA, data)));
  }

  @ParameterizedTest
  @MethodSource("archives")
  void theReleaseOpensWhatTheWorkingTreeAdded(Build release, StoredData data) throws Exception {
    data.unpack(release, home);
    try (StoredPorts ports = new StoredPorts(release);
        Scenario scenario = data.scenario(release, home, ports)) {
      scenario.verify(Build.THIS_JVM, 1);
      scenario.fill(Build.CURRENT, 2);
      RecordKinds.assertAllowed(
          RecordKinds.below(home, data.hasTypedEntries(release)), release.featureLevel());
      scenario.verify(Build.newestRelease(), 2);
      scenario.finishRollback();
    }
  }
}
