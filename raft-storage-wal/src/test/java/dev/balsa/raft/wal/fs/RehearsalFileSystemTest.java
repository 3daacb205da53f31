// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.wal.recovery.RehearsalFileSystem;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files as they would be after what was written to them, while the original stays as it is. */
class RehearsalFileSystemTest {
  private static final int MAX_BYTES = 5000;

  private final Random random = new Random(4);
  private byte[] expected = randomBytes(3000);
  private int size = expected.length;

  private byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    if (random.nextInt(4) > 0) {
      random.nextBytes(bytes);
    }
    return bytes;
  }

  private void change(StorageFile file) throws IOException {
    if (random.nextInt(8) == 0) {
      int newSize = random.nextInt(MAX_BYTES);
      file.truncate(newSize);
      if (newSize < size) {
        Arrays.fill(expected, newSize, expected.length, (byte) 0);
        size = newSize;
      }
      return;
    }
    int position = random.nextInt(MAX_BYTES);
    byte[] bytes = randomBytes(1 + random.nextInt(MAX_BYTES - position));
    file.writeFully(ByteBuffer.wrap(bytes), position);
    System.arraycopy(bytes, 0, expected, position, bytes.length);
    size = Math.max(size, position + bytes.length);
  }

  @Test
  void readsWhatWasWrittenAndElseTheOriginal() throws IOException {
    SimulatedFileSystem original = new SimulatedFileSystem();
    Path path = Path.of("/a/file");
    Path renamed = Path.of("/a/renamed");
    for (int round = 0; round < 200; round++) {
      byte[] first = Arrays.copyOf(expected, size);
      original.plant(path, first);
      RehearsalFileSystem files = new RehearsalFileSystem(original);
      StorageFile other = files.openForReading(path);
      expected = Arrays.copyOf(expected, MAX_BYTES);
      try (StorageFile file = files.open(path)) {
        for (int i = 0; i < 10; i++) {
          change(file);
          requireExpected(file);
          requireExpected(other);
        }
      }
      files.rename(path, renamed);
      assertThat(files.list(path.getParent())).containsExactly("renamed");
      assertThatThrownBy(() -> files.open(path)).isInstanceOf(FileNotFoundException.class);
      requireExpected(files.open(renamed));
      assertThat(original.bytes(path)).isEqualTo(first);
    }
  }

  private void requireExpected(StorageFile file) throws IOException {
    assertThat(file.size()).isEqualTo(size);
    int from = random.nextInt(size + 1);
    ByteBuffer target = ByteBuffer.allocate(MAX_BYTES);
    assertThat(file.readFully(target, from)).isEqualTo(size - from);
    assertThat(Arrays.copyOf(target.array(), size - from))
        .isEqualTo(Arrays.copyOfRange(expected, from, size));
  }

  /** A log is longer than the memory that there is to look at it. */
  @Test
  void holdsNoMoreThanWasWritten(@TempDir Path directory) throws IOException {
    Path path = directory.resolve("long");
    long length = 1L << 40;
    try (RandomAccessFile made = new RandomAccessFile(path.toFile(), "rw")) {
      made.setLength(length);
    }
    RehearsalFileSystem files = new RehearsalFileSystem(FileSystem.real());
    try (StorageFile file = files.open(path)) {
      file.writeFully(ByteBuffer.wrap(new byte[] {1, 2, 3}), length - 3);
      ByteBuffer target = ByteBuffer.allocate(5);
      assertThat(file.readFully(target, length - 4)).isEqualTo(4);
      assertThat(target.array()).containsExactly(0, 1, 2, 3, 0);
    }
  }
}
