// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * Copies a stream to a file while it is read, so that it can be read again.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class Spool extends InputStream {
  /** This much stays free, because a log may be on the same disk. */
  private static final long SPARE_BYTES = 64 << 20;

  private static final int CHECK_BYTES = 1 << 20;

  interface Disk {
    long freeBytes() throws IOException;
  }

  private final InputStream in;
  private final Path file;
  private final OutputStream out;
  private final Disk disk;
  private long unchecked = CHECK_BYTES;

  Spool(InputStream in, Path file, Disk disk) throws IOException {
    this.in = in;
    this.file = file;
    this.disk = disk;
    this.out = Files.newOutputStream(file);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (unchecked >= CHECK_BYTES) {
      unchecked = 0;
      long free = disk.freeBytes();
      if (free < SPARE_BYTES) {
        throw new IOException(
            "a backup from a pipe is copied to %s, whose disk has %s bytes free and must keep %s; free space, set java.io.tmpdir, or restore from a file"
                .formatted(file, free, SPARE_BYTES));
      }
    }
    int count = in.read(bytes, offset, length);
    if (count > 0) {
      out.write(bytes, offset, count);
      unchecked += count;
    }
    return count;
  }

  /** Closes the copy only. */
  @Override
  public void close() throws IOException {
    out.close();
  }
}
