// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** A range of a file or snapshot as a stream. Closing it leaves the source open. */
@NullMarked
public final class PositionalInput extends InputStream {
  /** Reads at a position; returns -1 at the end. */
  interface Source {
    int read(long position, byte[] buffer, int offset, int length) throws IOException;
  }

  private final Source source;
  private final long end;
  private long position;

  private PositionalInput(Source source, long position, long end) {
    this.source = source;
    this.position = position;
    this.end = end;
  }

  public static InputStream of(SnapshotStore.Source snapshot) {
    return new BufferedInputStream(new PositionalInput(snapshot::read, 0, snapshot.size()));
  }

  public static DataInputStream of(StorageFile file, long from, long to) {
    Source source =
        (position, buffer, offset, length) ->
            file.read(ByteBuffer.wrap(buffer, offset, length), position);
    return new DataInputStream(new BufferedInputStream(new PositionalInput(source, from, to)));
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    if (position >= end) {
      return length == 0 ? 0 : -1;
    }
    int count = source.read(position, buffer, offset, (int) Math.min(length, end - position));
    position += Math.max(count, 0);
    return count;
  }
}
