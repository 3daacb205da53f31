// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.fs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Filling segments with direct I/O, and the fallback to buffered writes. */
class ZeroUncachedTest {
  private static final int SEGMENT_BYTES = 1 << 20;

  @TempDir private Path directory;
  private final List<Path> attempts = new ArrayList<>();

  /** Whether it succeeds depends on the file system and on the length's alignment. */
  @ParameterizedTest
  @ValueSource(ints = {4096, 600 << 10, 1000})
  void zerosTheRangeOrReportsFailureAndLeavesTheRest(int bytes) throws IOException {
    byte[] expected = new byte[SEGMENT_BYTES];
    Arrays.fill(expected, (byte) 1);
    Path file = Files.write(directory.resolve("file"), expected);

    int from = FileSystem.real().zeroUncached(file, bytes) ? 0 : bytes;

    Arrays.fill(expected, 0, bytes, (byte) 0);
    byte[] actual = Files.readAllBytes(file);
    assertThat(actual.length).isEqualTo(SEGMENT_BYTES);
    assertThat(Arrays.mismatch(actual, from, SEGMENT_BYTES, expected, from, SEGMENT_BYTES))
        .isEqualTo(-1);
  }

  @Test
  void failureIsReportedAsFalse() {
    assertThat(FileSystem.real().zeroUncached(directory.resolve("missing"), 4096)).isFalse();
  }

  @Test
  void fillThatFailsHalfwayIsRepeatedBuffered() throws IOException {
    Wal.openOrFormat(failingHalfway(), 5, 1, new Random(1)).close();

    assertThat(attempts).hasSize(3);
    assertThat(directory.toFile().listFiles((any, name) -> name.matches(".*\\.(wal|tmp)")))
        .hasSize(3)
        .allMatch(file -> file.length() == SEGMENT_BYTES);
  }

  @Test
  void segmentsWithSectorsSmallerThanAPageStayCached() throws IOException {
    Wal.openOrFormat(failingHalfway().withSectorBytes(512), 5, 1, new Random(1)).close();

    assertThat(attempts).isEmpty();
  }

  private WalConfig failingHalfway() {
    Object files =
        Proxy.newProxyInstance(
            FileSystem.class.getClassLoader(),
            new Class<?>[] {FileSystem.class},
            (proxy, method, arguments) -> {
              if (!method.getName().equals("zeroUncached")) {
                return method.invoke(FileSystem.real(), arguments);
              }
              attempts.add(Files.write((Path) arguments[0], new byte[SEGMENT_BYTES / 2]));
              return false;
            });
    return WalConfig.of(directory, (FileSystem) files).withSegmentBytes(SEGMENT_BYTES);
  }
}
