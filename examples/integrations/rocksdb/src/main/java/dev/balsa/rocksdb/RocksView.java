// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import dev.balsa.raft.spi.StateMachine;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/**
 * The entries whose keys begin with one byte, as of a RocksDB snapshot.
 *
 * <p><b>Threads.</b> Any. {@link #release} ends {@link #writeTo} and waits for it, because reading
 * a closed database can crash the JVM.
 */
@NullMarked
final class RocksView implements StateMachine.Snapshot {
  private final RocksDB db;
  private final Path directory;
  private final byte kind;
  private final Snapshot snapshot;
  private volatile boolean isEnding;
  private volatile boolean isReleased;

  RocksView(RocksDB db, Path directory, byte kind) {
    this.db = db;
    this.directory = directory;
    this.kind = kind;
    this.snapshot = db.getSnapshot();
  }

  @Override
  public synchronized void writeTo(OutputStream stream) throws IOException {
    requireOpen();
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(stream, 64 << 10));
    try (ReadOptions reads = new ReadOptions();
        RocksIterator row =
            db.newIterator(
                reads.setSnapshot(snapshot).setTotalOrderSeek(true).setFillCache(false))) {
      for (row.seek(new byte[] {kind}); row.isValid(); row.next()) {
        requireOpen();
        byte[] key = row.key();
        if (key[0] != kind) {
          break;
        }
        byte[] value = row.value();
        out.writeInt(key.length);
        out.write(key);
        out.writeInt(value.length);
        out.write(value);
      }
      row.status();
    } catch (RocksDBException e) {
      throw RocksFailures.classify(directory, e);
    }
    out.flush();
  }

  private void requireOpen() throws IOException {
    if (isEnding) {
      throw new IOException("the view of " + directory + " was released");
    }
  }

  boolean isReleased() {
    return isReleased;
  }

  @Override
  public void release() {
    isEnding = true;
    synchronized (this) {
      if (!isReleased) {
        db.releaseSnapshot(snapshot);
        isReleased = true;
      }
    }
  }
}
