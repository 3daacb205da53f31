// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.sim;

import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** An open file of a {@link SimulatedFileSystem}: dead once it is closed or the power was cut. */
final class OpenFile implements StorageFile {
  private final SimulatedFileSystem disk;
  private final Path path;
  private final SimulatedFile file;
  private final boolean writable;
  private final long generation;
  private volatile boolean closed;

  OpenFile(
      SimulatedFileSystem disk, Path path, SimulatedFile file, boolean writable, long generation) {
    this.disk = disk;
    this.path = path;
    this.file = file;
    this.writable = writable;
    this.generation = generation;
  }

  private void before(Operation operation) throws IOException {
    requireOpen();
    if (operation.isChange() && !writable) {
      throw new IOException(path + " is open for reading only");
    }
    disk.before(operation, path);
  }

  private void requireOpen() throws IOException {
    if (closed || !disk.isCurrent(generation)) {
      throw new IOException(path + " is closed");
    }
  }

  @Override
  public long size() {
    return disk.size(file);
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    before(Operation.READ);
    return disk.read(file, target, position);
  }

  @Override
  public int write(ByteBuffer source, long position) throws IOException {
    before(Operation.WRITE);
    return disk.write(file, path, source, position);
  }

  @Override
  public void truncate(long size) throws IOException {
    before(Operation.TRUNCATE);
    disk.truncate(file, path, size);
  }

  @Override
  public void force() throws IOException {
    requireOpen();
    try {
      before(Operation.FORCE);
    } catch (IOException e) {
      disk.forgetUnsynced(file);
      throw e;
    }
    disk.sync(file);
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      disk.onClosed(generation);
    }
  }
}
