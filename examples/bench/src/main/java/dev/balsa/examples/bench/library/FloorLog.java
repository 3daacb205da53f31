// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/** The log of a {@link FloorHost}: checksummed commands in a zero-filled file, used as a ring. */
@NullMarked
final class FloorLog {
  private static final int FILE_BYTES = 64 << 20;
  private static final int SECTOR_BYTES = 4096;

  private final FileChannel file;
  private final CRC32C checksum = new CRC32C();
  private ByteBuffer unwritten = ByteBuffer.allocateDirect(1 << 20);

  FloorLog(Path directory) throws IOException {
    Path path = Files.createDirectories(directory).resolve("log");
    file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    // In sectors: the page cache would keep a larger write as one unit, and sync all of it.
    ByteBuffer zeros = ByteBuffer.allocateDirect(SECTOR_BYTES);
    while (file.position() < FILE_BYTES) {
      file.write(zeros.clear());
    }
    file.force(true);
  }

  void append(int group, List<byte[]> commands) {
    for (byte[] command : commands) {
      checksum.reset();
      checksum.update(command);
      unwritten = FloorLink.withSpace(unwritten, 3 * Integer.BYTES + command.length + SECTOR_BYTES);
      unwritten.putInt(group).putInt(command.length).putInt((int) checksum.getValue()).put(command);
    }
  }

  /** Writes whole sectors, and syncs them. */
  void sync() throws IOException {
    unwritten.position((unwritten.position() + SECTOR_BYTES - 1) / SECTOR_BYTES * SECTOR_BYTES);
    unwritten.flip();
    if (file.position() + unwritten.remaining() > FILE_BYTES) {
      file.position(0);
    }
    while (unwritten.hasRemaining()) {
      file.write(unwritten);
    }
    file.force(false);
    unwritten.clear();
  }
}
