// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * Copies a stored snapshot under other metadata.
 *
 * <p><b>Threads.</b> The group's snapshot worker.
 */
@NullMarked
public final class SnapshotCopy {
  private static final int COPY_BYTES = 64 << 10;

  /** Runs before each block, so that a large copy does not delay a shutdown. */
  public interface Cancellation {
    void throwIfCancelled() throws IOException;
  }

  private SnapshotCopy() {}

  /** Blocks until the copy is committed. */
  public static void copy(
      SnapshotStore store, long group, EntryId from, SnapshotMetadata to, Cancellation cancellation)
      throws IOException {
    cancellation.throwIfCancelled();
    try (SnapshotStore.Source source = store.open(group, from);
        SnapshotStore.Sink sink = store.create(group, to)) {
      if (source == null) {
        throw new IOException("the snapshot " + from + " is missing");
      }
      byte[] buffer = new byte[COPY_BYTES];
      for (long done = 0; done < source.size(); ) {
        cancellation.throwIfCancelled();
        int count = source.read(done, buffer, 0, buffer.length);
        sink.write(buffer, 0, count);
        done += count;
      }
      sink.commit();
    }
  }
}
