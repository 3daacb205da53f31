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

  /** Deletes the snapshots that this durable write has made obsolete. */
  void onWritten(Persist persist) throws IOException {
    if (persist.compaction() != null) {
      files.retainFrom(GROUP, persist.compaction().snapshot().id());
    } else if (persist.reset() != null) {
      files.retainFrom(GROUP, persist.reset().id());
    }
  }

  void startFetch(SnapshotFetch offer) {
    fetch = new Fetch(files, offer, new CompletableFuture<>());
    transport.fetchSnapshot(
        new Transport.SnapshotRequest(GROUP, offer.from(), offer.snapshot().id()), fetch);
  }

  /** A former leader's snapshot would be discarded, and the next fetch waits for this one. */
  void onLeader(long leader) {
    if (fetch != null && leader != 0 && leader != fetch.offer().from().id()) {
      transport.abortFetch(GROUP);
    }
  }

  /** Reports the fetch to the core if it has ended. */
  void finishFetch(RawNode raft) {
    if (fetch == null || !fetch.succeeded().isDone()) {
      return;
    }
    if (fetch.succeeded().join()) {
      raft.onSnapshotReceived(fetch.offer().snapshot());
    } else {
      raft.onSnapshotFailed(fetch.offer().snapshot().id());
    }
    fetch = null;
  }

  private record Fetch(
      SnapshotStore files, SnapshotFetch offer, CompletableFuture<Boolean> succeeded)
      implements Transport.SnapshotReceiver {
    @Override
    public SnapshotStore.Sink begin(long size, long digest) throws IOException {
      return files.receive(GROUP, offer.snapshot(), size, digest);
    }

    @Override
    public void onComplete() {
      succeeded.complete(true);
    }

    @Override
    public void onFailure(Throwable cause) {
      LoggerFactory.getLogger(Snapshots.class)
          .warn("cannot fetch snapshot {}: {}", offer.snapshot().id(), cause.toString());
      succeeded.complete(false);
    }
  }
}
