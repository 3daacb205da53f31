// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Cuts a stopped group's snapshot transfer off from the snapshot store. The transport goes on with
 * it on its own threads, and could otherwise bring back the files of a deleted group, or remove
 * those of the group's next instance.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class TransferFence {
  public final SnapshotProgress progress = new SnapshotProgress();
  private boolean isClosed;
  private SnapshotStore.@Nullable Sink open;

  /** A receiver that reaches {@code receiver}'s sink only until {@link #close}. */
  public Transport.SnapshotReceiver fence(Transport.SnapshotReceiver receiver) {
    return new Transport.SnapshotReceiver() {
      @Override
      public SnapshotStore.Sink begin(long size, long digest) throws IOException {
        return open(receiver, size, digest);
      }

      @Override
      public void onComplete() {
        receiver.onComplete();
      }

      @Override
      public void onFailure(Throwable cause) {
        receiver.onFailure(cause);
      }
    };
  }

  private synchronized SnapshotStore.Sink open(
      Transport.SnapshotReceiver receiver, long size, long digest) throws IOException {
    requireOpen();
    SnapshotStore.Sink sink = receiver.begin(size, digest);
    open = sink;
    return new FencedSink(sink);
  }

  private void requireOpen() throws IOException {
    if (isClosed) {
      throw new IOException("the group has stopped");
    }
  }

  /** Waits for a call that is in the store, and closes the sink. */
  public synchronized void close() {
    isClosed = true;
    try {
      if (open != null) {
        open.close();
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(HostLogger.NAME).warn("cannot close an unfinished snapshot", e);
    }
    open = null;
  }

  private final class FencedSink extends SnapshotStore.Sink {
    private final SnapshotStore.Sink sink;

    FencedSink(SnapshotStore.Sink sink) {
      this.sink = sink;
    }

    @Override
    public long position() {
      return sink.position();
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      synchronized (TransferFence.this) {
        requireOpen();
        sink.write(bytes, offset, length);
        progress.advanceTo(sink.position());
      }
    }

    @Override
    public void commit() throws IOException {
      synchronized (TransferFence.this) {
        requireOpen();
        sink.commit();
      }
    }

    @Override
    public void close() throws IOException {
      synchronized (TransferFence.this) {
        if (sink.equals(open)) {
          open = null;
        }
        if (!isClosed) {
          sink.close();
        }
      }
    }
  }
}
