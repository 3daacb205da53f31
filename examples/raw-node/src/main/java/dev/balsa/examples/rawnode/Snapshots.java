// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static dev.balsa.examples.rawnode.Replica.GROUP;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Snapshot files: saves, loads and deletes them, and fetches them from the leader.
 *
 * <p><b>Threads.</b> Only the event loop calls it. A fetch runs on the transport's threads.
 */
@NullMarked
final class Snapshots {
  private final SnapshotStore files;
  private final Transport transport;
  private @Nullable Fetch fetch;
  private @Nullable EntryId unsynced;

  Snapshots(SnapshotStore files, Transport transport) {
    this.files = files;
    this.transport = transport;
  }

  void save(SnapshotMetadata snapshot, Store store) throws IOException {
    try (SnapshotStore.Sink sink = files.create(GROUP, snapshot)) {
      store.writeSnapshot(sink);
      sink.commit();
    }
  }

  void load(EntryId id, Store store) throws IOException {
    try (SnapshotStore.Source source = files.open(GROUP, id)) {
      if (source == null) {
        throw new IOException("snapshot " + id + " is missing; replace this member with a new id");
      }
      byte[] bytes = new byte[Math.toIntExact(source.size())];
      int position = 0;
      while (position < bytes.length) {
        position += source.read(position, bytes, position, bytes.length - position);
      }
      store.restore(ByteBuffer.wrap(bytes));
    }
  }

  /** Deletes old snapshots, but only after a sync: until then a restart may need one. */
  void onWritten(Persist persist) throws IOException {
    if (persist.compaction() != null) {
      unsynced = persist.compaction().snapshot().id();
    } else if (persist.reset() != null) {
      unsynced = persist.reset().id();
    }
    if (unsynced != null && persist.mustSync()) {
      files.retainFrom(GROUP, unsynced);
      unsynced = null;
    }
  }

  /** The store writes one file at a time, so {@link #save} must wait while this is true. */
  boolean isFetching() {
    return fetch != null;
  }

  void startFetch(SnapshotFetch offer, RawNode raft) {
    EntryId id = offer.snapshot().id();
    if (isFetching()) {
      // The earlier fetch is outdated. The leader repeats its offer.
      transport.abortFetch(GROUP);
      raft.onSnapshotFailed(id);
      return;
    }
    fetch = new Fetch(files, offer.snapshot(), new CompletableFuture<>());
    transport.fetchSnapshot(new Transport.SnapshotRequest(GROUP, offer.from(), id), fetch);
  }

  /** Reports the fetch to the core if it has ended. */
  void finishFetch(RawNode raft) {
    if (fetch == null || !fetch.succeeded().isDone()) {
      return;
    }
    if (fetch.succeeded().join()) {
      raft.onSnapshotReceived(fetch.snapshot());
    } else {
      raft.onSnapshotFailed(fetch.snapshot().id());
    }
    fetch = null;
  }

  private record Fetch(
      SnapshotStore files, SnapshotMetadata snapshot, CompletableFuture<Boolean> succeeded)
      implements Transport.SnapshotReceiver {
    @Override
    public SnapshotStore.Sink begin(long size, long digest) throws IOException {
      return files.receive(GROUP, snapshot, size, digest);
    }

    @Override
    public void onComplete() {
      succeeded.complete(true);
    }

    @Override
    public void onFailure(Throwable cause) {
      LoggerFactory.getLogger(Snapshots.class)
          .warn("cannot fetch snapshot {}: {}", snapshot.id(), cause.toString());
      succeeded.complete(false);
    }
  }
}
