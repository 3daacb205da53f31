// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.node.sched.LoadProgress;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A snapshot's payload as the stream that {@link StateMachine#restore} reads, behind a buffer. */
@NullMarked
public final class SnapshotInput extends InputStream {
  private static final int BUFFER_BYTES = 64 << 10;

  private final SnapshotStore.Source source;
  private final LongConsumer onRead;
  private long position;
  private volatile @Nullable IOException failure;

  private SnapshotInput(SnapshotStore.Source source, LongConsumer onRead) {
    this.source = source;
    this.onRead = onRead;
  }

  /** Restores the machine, which may close the stream and need not read all of it. */
  public static void restore(StateMachine<?> machine, SnapshotStore.Source source)
      throws IOException {
    read(source, position -> {}, machine::restore);
  }

  /** The payload, without a buffer. Closing it leaves the source open. */
  public static InputStream of(SnapshotStore.Source source) {
    return new SnapshotInput(source, position -> {});
  }

  interface Reader {
    void read(InputStream in) throws IOException;
  }

  static void read(SnapshotStore.Source source, LongConsumer onRead, Reader reader)
      throws IOException {
    SnapshotInput payload = new SnapshotInput(source, onRead);
    int bufferBytes = (int) Math.max(1, Math.min(BUFFER_BYTES, source.size()));
    try (InputStream in = new BufferedInputStream(payload, bufferBytes)) {
      reader.read(in);
    }
    // Scanner and GZIPInputStream take a failed read for the end of the input. The machine would
    // go on with a part of its state.
    IOException swallowed = payload.failure;
    if (swallowed != null) {
      throw swallowed;
    }
  }

  private long remaining() {
    return source.size() - position;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, buffer.length);
    if (length == 0) {
      return 0;
    }
    try {
      int count = source.read(position, buffer, offset, length);
      position += Math.max(0, count);
      onRead.accept(position);
      LoadProgress.advance();
      return count;
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  /** Exact: GZIPInputStream asks this to find out whether another gzip member follows. */
  @Override
  public int available() {
    return (int) Math.min(Integer.MAX_VALUE, remaining());
  }

  @Override
  public long skip(long count) {
    long skipped = Math.max(0, Math.min(count, remaining()));
    position += skipped;
    return skipped;
  }
}
