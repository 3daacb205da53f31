// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TroubledDiskTest {
  @TempDir private Path directory;

  /** A process that is killed leaves what it has written in the cache: here it must not. */
  @Test
  void whatIsHeldBackIsInTheFileOnlyOnceItIsSynced() throws IOException {
    TroubledDisk disk = new TroubledDisk(FileSystem.real());
    Path path = directory.resolve("file");
    try (StorageFile file = disk.create(path)) {
      file.write(bytes("old"), 0);
      assertThat(path).hasContent("old");
      disk.holdBack(true);
      file.write(bytes("new"), 0);
      file.write(bytes("er"), 3);
      assertThat(path).hasContent("old");
      assertThat(file.size()).isEqualTo(5);
      file.force();
      assertThat(path).hasContent("newer");
      assertThat(Files.size(path)).isEqualTo(5);
    }
  }

  @Test
  void eachFaultCountsTheOperationsThatItAffected() throws IOException {
    TroubledDisk disk = new TroubledDisk(FileSystem.real());
    try (StorageFile file = disk.create(directory.resolve("file"))) {
      file.write(bytes("old"), 0);
      file.force();
      disk.fill(true);
      disk.slowDown(1);
      file.write(bytes("new"), 0);
      assertThatThrownBy(() -> file.write(bytes("er"), 3)).hasMessageContaining("No space");
      file.force();
      disk.fill(false);
      disk.slowDown(0);
      file.force();
    }
    assertThat(List.of(disk.failedWrites(), disk.slowedSyncs())).containsExactly(1L, 1L);
    disk.fill(true);
    disk.slowDown(1);
    assertThat(List.of(disk.failedWrites(), disk.slowedSyncs())).containsExactly(0L, 0L);
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
  }
}
