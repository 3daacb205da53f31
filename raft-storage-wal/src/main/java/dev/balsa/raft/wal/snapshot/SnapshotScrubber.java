// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.snapshot;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.SnapshotDigest;
import dev.balsa.raft.wal.WalException;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Verifies the finished snapshots, a few chunks at a time. It keeps no file open between calls. For
 * one thread at a time.
 */
@NullMarked
public final class SnapshotScrubber {
  /** What opening a file counts as, in bytes, so that many small snapshots are bounded too. */
  private static final int OPEN_BYTES = 4096;

  private final SnapshotFiles store;

  /** The file that is being verified or was last; empty before the first. */
  private String name = "";

  private long position;
  private long statedDigest;
  private SnapshotDigest digest = new SnapshotDigest();

  public SnapshotScrubber(SnapshotFiles store) {
    this.store = store;
  }

  /** Returns the bytes read. If fewer than {@code maxBytes}, the next call starts over. */
  public long scrub(long maxBytes) throws IOException {
    long bytes = 0;
    while (bytes < maxBytes) {
      if (position == 0) {
        String next = store.finishedAfter(name);
        name = next == null ? "" : next;
        if (next == null) {
          break;
        }
      }
      bytes += OPEN_BYTES;
      SnapshotName file = Objects.requireNonNull(SnapshotName.parse(name));
      try (SnapshotFileSource source = store.open(file.group(), file.id(), false)) {
        if (source == null) {
          position = 0;
        } else {
          bytes += scrub(source, maxBytes - bytes);
        }
      } catch (CorruptDataException | WalException e) {
        // The store has reported corruption. Anything else is a newer program's snapshot.
        position = 0;
      }
    }
    return bytes;
  }

  private long scrub(SnapshotFileSource source, long maxBytes) throws IOException {
    if (position == 0 || source.digest() != statedDigest) {
      // Also if the file was replaced since the last call.
      position = 0;
      statedDigest = source.digest();
      digest = new SnapshotDigest();
    }
    long begin = position;
    byte[] chunk = new byte[source.header().chunkBytes()];
    while (position < source.size() && (position == begin || position - begin < maxBytes)) {
      int count = source.read(position, chunk, 0, chunk.length);
      digest.update(chunk, 0, count);
      position += count;
    }
    long bytes = position - begin;
    if (position >= source.size()) {
      position = 0;
      if (digest.value() != statedDigest) {
        throw source.failure(SnapshotHeader.damaged(source.path(), "its digest does not match"));
      }
    }
    return bytes;
  }
}
