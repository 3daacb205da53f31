// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the fetches of snapshots and checkpoints that make no progress. The bytes of any group
 * count, because a host's transfers queue behind each other.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class FetchWatch {
  /** In election timeouts, like the next. As long as a leader waits for an acknowledgement. */
  private static final int STALLED_TIMEOUTS = 20;

  /** A younger request may just not have been answered yet. */
  private static final int ANSWER_TIMEOUTS = 3;

  /** Less, such as a checkpoint's manifest, also crosses a path that drops large packets. */
  private static final int PACKET_BYTES = 1_500;

  private final NanoClock clock;
  private final long timeoutNanos;

  /** By group: when the request was made that still waits for bytes. */
  private final Map<Long, Long> requestedAtNanos = new ConcurrentHashMap<>();

  private volatile long receivedAtNanos;

  FetchWatch(NanoClock clock, NodeOptions options) {
    this.clock = clock;
    this.timeoutNanos = options.tick().toNanos() * options.electionTicks();
    this.receivedAtNanos = clock.nanoTime() - STALLED_TIMEOUTS * timeoutNanos;
  }

  /**
   * Whether the group waits for bytes, and none arrive.
   *
   * @param hasFailed whether its last fetch has failed, so that it waits between attempts too
   */
  public boolean isStalled(long group, boolean hasFailed) {
    long now = clock.nanoTime();
    long waited = now - requestedAtNanos.getOrDefault(group, now);
    return (hasFailed || waited >= ANSWER_TIMEOUTS * timeoutNanos)
        && now - receivedAtNanos >= STALLED_TIMEOUTS * timeoutNanos;
  }

  /** The receiver to pass to the transport for a request that is made now. */
  public Transport.SnapshotReceiver watch(long group, Transport.SnapshotReceiver receiver) {
    requestedAtNanos.put(group, clock.nanoTime());
    return new Transport.SnapshotReceiver() {
      @Override
      public SnapshotStore.Sink begin(long size, long digest) throws IOException {
        return new WatchedSink(group, size, receiver.begin(size, digest));
      }

      @Override
      public void onComplete() {
        requestedAtNanos.remove(group);
        receiver.onComplete();
      }

      @Override
      public void onFailure(Throwable cause) {
        requestedAtNanos.remove(group);
        receiver.onFailure(cause);
      }
    };
  }

  private final class WatchedSink extends SnapshotStore.Sink {
    private final long group;
    private final long size;
    private final SnapshotStore.Sink sink;

    WatchedSink(long group, long size, SnapshotStore.Sink sink) {
      this.group = group;
      this.size = size;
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
      sink.write(bytes, offset, length);
      if (size > PACKET_BYTES) {
        receivedAtNanos = clock.nanoTime();
      }
    }

    @Override
    public void commit() throws IOException {
      // All bytes have arrived, and syncing them may take long.
      requestedAtNanos.remove(group);
      sink.commit();
    }

    @Override
    public void close() throws IOException {
      sink.close();
    }
  }
}
