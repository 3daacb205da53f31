// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.wal.fs.StorageFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnlinkedFilesTest {
  @TempDir private Path temporary;

  @Test
  void contentSurvivesCloseAndRenameAndStaysReadableWhileOpen() throws IOException {
    UnlinkedFiles files = new UnlinkedFiles(temporary);
    Path directory = temporary.resolve("data");
    files.createDirectories(directory);
    try (StorageFile file = files.create(directory.resolve("a"))) {
      file.writeFully(ByteBuffer.wrap(new byte[] {1, 2}), 0);
    }
    files.rename(directory.resolve("a"), directory.resolve("b"));
    assertThat(files.list(directory)).containsExactly("b");
    assertThat(temporary).isEmptyDirectory();
    StorageFile reader = files.openForReading(directory.resolve("b"));
    files.delete(directory.resolve("b"));
    ByteBuffer read = ByteBuffer.allocate(2);
    reader.readFully(read, 0);
    assertThat(read.array()).containsExactly(1, 2);
    reader.close();
    assertThatThrownBy(reader::size).isInstanceOf(ClosedChannelException.class);
    assertThatThrownBy(() -> files.open(directory.resolve("b")))
        .isInstanceOf(FileNotFoundException.class);
  }
}
