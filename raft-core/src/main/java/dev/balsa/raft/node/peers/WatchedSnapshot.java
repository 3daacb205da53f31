// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being sent to a peer. If it cannot be read its group is notified; otherwise
 * the leader would offer the same file for ever.
 */
@NullMarked
final class WatchedSnapshot implements SnapshotStore.Source {
  private final SnapshotStore.Source source;
  private final Runnable onFault;

  private WatchedSnapshot(SnapshotStore.Source source, Runnable onFault) {
    this.source = source;
    this.onFault = onFault;
  }

  /** Returns null if the snapshot is gone. */
  static SnapshotStore.@Nullable Source open(
      SnapshotStore store, long group, EntryId id, Runnable onFault) throws IOException {
    SnapshotStore.Source source = null;
    try {
      source = store.open(group, id);
      return source == null ? null : new WatchedSnapshot(source, onFault);
    } finally {
      if (source == null) {
        onFault.run();
      }
    }
  }

  @Override
  public int read(long position, byte[] buffer, int offset, int length) throws IOException {
    try {
      return source.read(position, buffer, offset, length);
    } catch (IOException e) {
      onFault.run();
      throw e;
    }
  }

  @Override
  public SnapshotMetadata snapshot() {
    return source.snapshot();
  }

  @Override
  public long size() {
    return source.size();
  }

  @Override
  public long digest() {
    return source.digest();
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
