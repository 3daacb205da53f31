// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.spi.StateMachine;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The stream that {@link StateMachine.Snapshot#writeTo} gets. Closing it ends the writing and
 * leaves the sink open, for the host to commit.
 *
 * <p><b>Threads.</b> Any: a state machine may keep the stream, or pass it on.
 */
@NullMarked
public final class SnapshotOutput extends OutputStream {
  private final OutputStream sink;
  private final OutputStream buffer;
  private final BooleanSupplier isStopping;
  private boolean isClosed;

  /** Why bytes were lost; null if none were. */
  private @Nullable IOException failure;

  private SnapshotOutput(OutputStream sink, BooleanSupplier isStopping) {
    this.sink = sink;
    this.isStopping = isStopping;
    this.buffer = new BufferedOutputStream(new GuardedSink());
  }

  /**
   * Writes the whole view to {@code sink}, or throws.
   *
   * @param isStopping aborts the writing, so that a large snapshot does not delay a shutdown
   */
  public static void write(
      StateMachine.Snapshot view, OutputStream sink, BooleanSupplier isStopping)
      throws IOException {
    SnapshotOutput out = new SnapshotOutput(sink, isStopping);
    try {
      view.writeTo(out);
      out.finish();
    } finally {
      out.detach();
    }
  }

  private synchronized void finish() throws IOException {
    close();
    // PrintWriter and others swallow exceptions. A snapshot with bytes missing would replace the
    // log, and the state would be lost at the next restart.
    if (failure != null) {
      throw failure;
    }
  }

  private synchronized void detach() {
    isClosed = true;
  }

  @Override
  public synchronized void write(int b) throws IOException {
    requireOpen();
    buffer.write(b);
  }

  @Override
  public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, bytes.length);
    if (length > 0) {
      requireOpen();
      buffer.write(bytes, offset, length);
    }
  }

  private void requireOpen() throws IOException {
    if (failure != null) {
      throw new IOException(
          "an earlier write to the snapshot failed: " + failure.getMessage(), failure);
    }
    if (isClosed) {
      failure =
          new IOException(
              "the snapshot stream is closed; write everything before closing it or returning from writeTo");
      throw failure;
    }
  }

  /** Does nothing once closed: wrappers flush when they are closed, possibly after this stream. */
  @Override
  public synchronized void flush() throws IOException {
    if (!isClosed) {
      requireOpen();
      buffer.flush();
    }
  }

  @Override
  public synchronized void close() throws IOException {
    try {
      if (failure == null) {
        flush();
      }
    } finally {
      isClosed = true;
    }
  }

  /** Remembers a failure of the sink. */
  private final class GuardedSink extends OutputStream {
    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      try {
        if (isStopping.getAsBoolean()) {
          throw new InterruptedIOException("the node stops");
        }
        sink.write(bytes, offset, length);
      } catch (IOException | RuntimeException e) {
        failure = e instanceof IOException io ? io : new IOException(e);
        throw e;
      }
    }

    @Override
    public void flush() throws IOException {
      try {
        sink.flush();
      } catch (IOException | RuntimeException e) {
        failure = e instanceof IOException io ? io : new IOException(e);
        throw e;
      }
    }
  }
}
