// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongFunction;

/** A snapshot store that tells the checkers before it writes or removes anything. */
record ObservedSnapshotStore(
    SnapshotStore delegate, LongFunction<Watch> watches, SimulatedDisk disk)
    implements SnapshotStore {
  @Override
  public Sink create(long group, SnapshotMetadata snapshot) throws IOException {
    Runnable check = disk.writeCheck(group);
    check.run();
    return new CheckedSink(delegate.create(group, snapshot), check);
  }

  @Override
  public Sink receive(long group, SnapshotMetadata snapshot, long size, long digest)
      throws IOException {
    Runnable check = disk.writeCheck(group);
    check.run();
    return new CheckedSink(delegate.receive(group, snapshot, size, digest), check);
  }

  @Override
  public Source open(long group, EntryId id) throws IOException {
    return delegate.open(group, id);
  }

  @Override
  public void retainFrom(long group, EntryId id) throws IOException {
    Watch watch = watches.apply(group);
    if (watch != null) {
      watch.onRemovingSnapshots(id);
    }
    disk.writeCheck(group).run();
    List<Path> read = disk.filesBeingSent(group);
    delegate.retainFrom(group, id);
    disk.requireKept(read);
  }

  @Override
  public void removeAbove(long group, long index) throws IOException {
    disk.writeCheck(group).run();
    delegate.removeAbove(group, index);
  }

  @Override
  public void removeAll(long group) throws IOException {
    delegate.removeAll(group);
  }

  @Override
  public boolean setAside(long group, EntryId id) throws IOException {
    return delegate.setAside(group, id);
  }

  @Override
  public boolean setAsideIntact(long group, EntryId id) throws IOException {
    return delegate.setAsideIntact(group, id);
  }

  @Override
  public boolean isSetAside(long group, EntryId id) throws IOException {
    return delegate.isSetAside(group, id);
  }

  private static final class CheckedSink extends Sink {
    private final Sink sink;
    private final Runnable check;

    CheckedSink(Sink sink, Runnable check) {
      this.sink = sink;
      this.check = check;
    }

    @Override
    public long position() {
      return sink.position();
    }

    @Override
    public void write(int value) throws IOException {
      check.run();
      sink.write(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      check.run();
      sink.write(bytes, offset, length);
    }

    @Override
    public void flush() throws IOException {
      sink.flush();
    }

    @Override
    public void commit() throws IOException {
      check.run();
      sink.commit();
    }

    @Override
    public void close() throws IOException {
      check.run();
      sink.close();
    }
  }
}
