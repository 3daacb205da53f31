// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeDirectoryTest {
  private static final Path DATA = Path.of("/data");

  private final SimulatedFileSystem disk = new SimulatedFileSystem();

  private Wal open(Path directory, long id) throws IOException {
    return Wal.openOrFormat(
        WalConfig.of(directory, disk).withSegmentBytes(1 << 20), 1, id, new Random(id));
  }

  @Test
  void nodesThatShareADirectoryEachReturnToAFolderOfTheirOwn() throws IOException {
    try (var _ = open(NodeDirectory.of(disk, DATA, 1), 1);
        var _ = open(NodeDirectory.of(disk, DATA, 2), 2)) {
      assertThat(NodeDirectory.of(disk, DATA, 1)).isEqualTo(DATA.resolve("node-1"));
      assertThat(NodeDirectory.of(disk, DATA, 2)).isEqualTo(DATA.resolve("node-2"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "log"})
  void aLogOfPreview15StaysWithItsNode(String folder) throws IOException {
    open(DATA.resolve(folder), 2).close();

    assertThat(NodeDirectory.of(disk, DATA, 1)).isEqualTo(DATA.resolve("node-1"));
    assertThat(NodeDirectory.of(disk, DATA, 2)).isEqualTo(DATA);
  }
}
