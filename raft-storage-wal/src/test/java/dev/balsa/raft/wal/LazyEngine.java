// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A faulty engine: it acknowledges one kind of write at once, but stores it only in close. */
final class LazyEngine implements LogEngine, SnapshotStore {
  enum Deferred {
    NOTHING,
    BOOTSTRAP,
    ENTRIES,
    SUBMISSION,
    HARD_STATE,
    TRUNCATION,
    COMPACTION,
    RESET,
    CREATED_SNAPSHOT,
    RECEIVED_SNAPSHOT,
    DELETION,
    DIRECTORY_STATE
  }

  private interface Write {
    void run() throws IOException;
  }

  private final LogEngine disk;
  private final Deferred deferred;
  private final List<Write> pending = new ArrayList<>();

  LazyEngine(LogEngine disk, Deferred deferred) {
    this.disk = disk;
    this.deferred = deferred;
  }

  private void perform(Deferred kind, Write write) throws IOException {
    if (kind == deferred) {
      pending.add(write);
    } else {
      write.run();
    }
  }

  @Override
  public void close() throws IOException {
    for (Write write : pending) {
      write.run();
    }
    pending.clear();
    disk.close();
  }

  @Override
  public void bootstrap(long group, SnapshotMetadata snapshot) throws IOException {
    perform(Deferred.BOOTSTRAP, () -> disk.bootstrap(group, snapshot));
  }

  @Override
  public void write(List<GroupWrite> writes) throws IOException {
    perform(kindOf(writes.get(0)), () -> disk.write(writes));
  }

  private Deferred kindOf(GroupWrite write) throws IOException {
    Persist persist = write.persist();
    if (persist.reset() != null) {
      return Deferred.RESET;
    }
    if (persist.compaction() != null) {
      return Deferred.COMPACTION;
    }
    if (persist.hardState() != null) {
      return Deferred.HARD_STATE;
    }
    boolean replaces = disk.entryBytes(write.group(), persist.entries().get(0).index()) >= 0;
    return replaces ? Deferred.TRUNCATION : Deferred.ENTRIES;
  }

  @Override
  public Submission submit(List<GroupWrite> writes) throws IOException {
    perform(Deferred.SUBMISSION, () -> disk.write(writes));
    return () -> true;
  }

  @Override
  public Submission submitChanges(List<GroupChange> changes) throws IOException {
    Deferred kind = changes.get(0).first() == null ? Deferred.DELETION : Deferred.BOOTSTRAP;
    perform(kind, () -> finish(disk.submitChanges(changes)));
    return () -> true;
  }

  private static void finish(Submission submission) throws IOException {
    while (!submission.advance()) {
      // Each call takes one step.
    }
  }

  @Override
  public void store(DirectoryState state) throws IOException {
    perform(Deferred.DIRECTORY_STATE, () -> disk.store(state));
  }

  @Override
  public Sink create(long group, SnapshotMetadata snapshot) throws IOException {
    return lazy(Deferred.CREATED_SNAPSHOT, disk.snapshots().create(group, snapshot));
  }

  @Override
  public Sink receive(long group, SnapshotMetadata snapshot, long size, long digest)
      throws IOException {
    return lazy(
        Deferred.RECEIVED_SNAPSHOT, disk.snapshots().receive(group, snapshot, size, digest));
  }

  private Sink lazy(Deferred kind, Sink sink) {
    return new Sink() {
      @Override
      public long position() {
        return sink.position();
      }

      @Override
      public void write(int b) throws IOException {
        sink.write(b);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        sink.write(bytes, offset, length);
      }

      @Override
      public void commit() throws IOException {
        perform(kind, sink::commit);
      }

      @Override
      public void close() throws IOException {
        perform(kind, sink::close);
      }
    };
  }

  @Override
  public LogIdentity identity() {
    return disk.identity();
  }

  @Override
  public RecoveredLog recover(long group) throws IOException {
    return disk.recover(group);
  }

  @Override
  public List<Entry> read(long group, IndexRange range, int maxBytes) throws IOException {
    return disk.read(group, range, maxBytes);
  }

  @Override
  public boolean canDelete() {
    return true;
  }

  @Override
  public boolean isDeleted(long group) {
    return disk.isDeleted(group);
  }

  @Override
  public DirectoryState directoryState() throws IOException {
    return disk.directoryState();
  }

  @Override
  public SnapshotStore snapshots() {
    return this;
  }

  @Override
  public Source open(long group, EntryId id) throws IOException {
    return disk.snapshots().open(group, id);
  }

  @Override
  public void retainFrom(long group, EntryId id) throws IOException {
    disk.snapshots().retainFrom(group, id);
  }
}
