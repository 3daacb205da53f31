// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.util.Arrays;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads a backup that may be compressed, from a source that may be a pipe.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class Gzip extends InputStream {
  private static final byte[] MAGIC = {0x1f, (byte) 0x8b};
  private static final int BUFFER_BYTES = 64 << 10;

  private final PushbackInputStream source;
  private @Nullable InputStream plain;

  Gzip(InputStream in) {
    source =
        new PushbackInputStream(
            new FilterInputStream(in) {
              /*
               * A FIFO throws here, and after 0 GZIPInputStream would drop a further gzip member.
               */
              @Override
              public int available() {
                return 1;
              }
            },
            MAGIC.length);
  }

  /** Uses the fastest level, because a replica holds its image until it is written. */
  static OutputStream compressing(OutputStream out) throws IOException {
    return new GZIPOutputStream(out, BUFFER_BYTES) {
      {
        def.setLevel(Deflater.BEST_SPEED);
      }
    };
  }

  /** Corrupt compressed bytes can look like any other fault until the checksum at their end. */
  void requireIntact() throws IOException {
    if (plain instanceof GZIPInputStream) {
      transferTo(OutputStream.nullOutputStream());
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    try {
      if (plain == null) {
        byte[] start = source.readNBytes(MAGIC.length);
        source.unread(start);
        boolean isGzip = Arrays.equals(start, Arrays.copyOf(MAGIC, start.length));
        plain = isGzip ? new GZIPInputStream(source, BUFFER_BYTES) : source;
      }
      return plain.read(bytes, offset, length);
    } catch (EOFException e) {
      throw Tar.truncated();
    } catch (ZipException e) {
      throw BackupException.corrupt("its gzip stream is invalid (" + e.getMessage() + ")");
    }
  }
}
