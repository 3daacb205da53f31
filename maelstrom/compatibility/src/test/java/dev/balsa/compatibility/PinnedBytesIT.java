// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * At each feature level that it runs at, the working tree writes the bytes in {@code levels}, which
 * that level's release can read.
 */
class PinnedBytesIT {
  static IntStream levels() {
    return IntStream.rangeClosed(Build.LOWEST_LEVEL, Build.CURRENT.featureLevel());
  }

  @ParameterizedTest(name = "level {0}")
  @MethodSource("levels")
  void writesThePinnedBytes(int level, @TempDir Path home) throws IOException, SQLException {
    assertThat(PinnedBytes.file(level)).as("run '.ci/compatibility pin %s'", level).exists();
    Path written =
        Files.write(Build.ownFile("target/level-" + level + ".txt"), PinnedBytes.of(level, home));
    assertThat(written)
        .as("the bytes of level %s; see 'Pinned bytes' in maelstrom/compatibility/README.md", level)
        .hasSameTextualContentAs(PinnedBytes.file(level));
  }

  /** No command pins this file again: a stored command applies identically forever. */
  @Test
  void olderLevelsKeepTheirOutcomes(@TempDir Path home) throws IOException, SQLException {
    Path written = Build.ownFile("target/level-older.txt");
    assertThat(Files.write(written, PinnedBytes.ofOlderLevels(home)))
        .hasSameTextualContentAs(Build.ownFile("levels/older.txt"));
  }
}
