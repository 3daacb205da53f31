// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.snapshot;

import dev.balsa.raft.spi.SnapshotDigest;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.segment.IoQueue;
import dev.balsa.raft.wal.segment.SegmentWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;

/** A snapshot file being written, by one thread at a time. */
final class SnapshotFileSink extends SnapshotStore.Sink {
  /** The log's syncs wait behind a sync of this file, so each must be short. */
  static final int SYNC_BYTES = 4 << 20;

  private final SnapshotFiles store;
  private final Path path;
  private final StorageFile file;
  private final SnapshotHeader header;
  private final SnapshotChunks chunks;
  private final SnapshotDigest digest = new SnapshotDigest();
  private final byte[] chunk;
  private long fullChunks;
  private int inChunk;
  private long unsyncedBytes;
  private boolean closed;

  /** What this has reported to the spares as written. */
  private long progress;

  private boolean hasBorrowed;

  /** A file that holds nothing yet. */
  static SnapshotFileSink begin(
      SnapshotFiles store, Path path, StorageFile file, SnapshotHeader header) throws IOException {
    SnapshotFileSink sink = new SnapshotFileSink(store, path, file, header);
    boolean written = false;
    try {
      sink.writeWithSpace(() -> file.writeFully(header.encode(), 0));
      written = true;
      return sink;
    } finally {
      if (!written) {
        sink.end();
      }
    }
  }

  /**
   * A file that holds some of the bytes: as many as are intact count, the rest goes. What is not
   * known to be synced is written once more, as the cache may show what a failed sync has lost.
   */
  static SnapshotFileSink resume(
      SnapshotFiles store, Path path, StorageFile file, SnapshotHeader header, boolean synced)
      throws IOException {
    SnapshotFileSink sink = new SnapshotFileSink(store, path, file, header);
    if (!synced) {
      file.writeFully(header.encode(), 0);
    }
    while (sink.position() + sink.chunk.length <= header.announcedSize()) {
      ByteBuffer data = sink.chunks.read(sink.fullChunks, sink.chunk.length);
      if (data == null) {
        break;
      }
      sink.digest.update(data);
      if (!synced) {
        sink.chunks.rewrite(sink.fullChunks);
      }
      sink.fullChunks++;
    }
    file.truncate(sink.chunks.offsetOf(sink.fullChunks));
    return sink;
  }

  private SnapshotFileSink(
      SnapshotFiles store, Path path, StorageFile file, SnapshotHeader header) {
    this.store = store;
    this.path = path;
    this.file = file;
    this.header = header;
    this.chunks = new SnapshotChunks(path, file, header);
    this.chunk = new byte[header.chunkBytes()];
  }

  SnapshotHeader header() {
    return header;
  }

  Path path() {
    return path;
  }

  @Override
  public long position() {
    return fullChunks * chunk.length + inChunk;
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] source, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, source.length);
    requireOpen();
    if (isReceiving() && length > header.announcedSize() - position()) {
      throw new WalException(
          "a snapshot of " + header.announcedSize() + " bytes was announced, and more arrived");
    }
    int at = offset;
    int left = length;
    while (left > 0) {
      int count = Math.min(left, chunk.length - inChunk);
      System.arraycopy(source, at, chunk, inChunk, count);
      inChunk += count;
      at += count;
      left -= count;
      if (inChunk == chunk.length) {
        writeChunk();
        fullChunks++;
        inChunk = 0;
        maybeForce();
      }
    }
  }

  private void maybeForce() throws IOException {
    unsyncedBytes += chunk.length;
    if (unsyncedBytes >= SYNC_BYTES) {
      force();
      unsyncedBytes = 0;
    }
  }

  private boolean isReceiving() {
    return header.announcedSize() >= 0;
  }

  private void writeChunk() throws IOException {
    digest.update(chunk, 0, inChunk);
    boolean written = false;
    try {
      writeWithSpace(() -> chunks.write(fullChunks, chunk, inChunk));
      progress += inChunk;
      store.spares().addSnapshotProgress(inChunk);
      written = true;
    } finally {
      if (!written) {
        abandon();
      }
    }
  }

  /** On a full disk, takes the space of files that matter less than a snapshot, and tries again. */
  private void writeWithSpace(IoQueue.Io write) throws IOException {
    while (true) {
      try {
        write.perform();
        return;
      } catch (IOException e) {
        if (!SegmentWriter.isForWantOfRoom(e, store.config()) || !makeSpace()) {
          throw e;
        }
      }
    }
  }

  private boolean makeSpace() throws IOException {
    if (!isReceiving() && store.removeSuspendedTransfers(header.group())) {
      return true;
    }
    boolean isLent = store.spares().lend(!hasBorrowed);
    hasBorrowed |= isLent;
    return isLent;
  }

  /** Nothing more is written. */
  private void end() {
    closed = true;
    store.spares().addSnapshotProgress(-progress);
    if (hasBorrowed) {
      store.spares().endLoan();
    }
  }

  private void requireOpen() throws WalException {
    if (closed) {
      throw new WalException("the snapshot " + path + " is closed for writing");
    }
  }

  @Override
  public void commit() throws IOException {
    requireOpen();
    long size = position();
    if (isReceiving() && size < header.announcedSize()) {
      throw new WalException(
          "only " + size + " of " + header.announcedSize() + " bytes of a snapshot arrived");
    }
    if (inChunk > 0) {
      writeChunk();
    }
    long value = digest.value();
    if (isReceiving() && value != header.announcedDigest()) {
      abandon();
      throw new WalException(
          "the snapshot "
              + header.snapshot().id()
              + " did not arrive as it was announced; it is fetched anew");
    }
    writeWithSpace(() -> chunks.writeFooter(size, value));
    force();
    end();
    file.close();
    store.finished(this);
  }

  /**
   * After a failed sync the cache may show what the disk never got, and the next sync would succeed
   * without it: nothing to go on with.
   */
  private void force() throws IOException {
    boolean durable = false;
    try {
      file.force();
      durable = true;
    } finally {
      if (!durable) {
        abandon();
      }
    }
  }

  /** Closes and removes the file. */
  private void abandon() throws IOException {
    if (!closed) {
      end();
      file.close();
      store.abandoned(this);
    }
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    if (!isReceiving()) {
      abandon();
      return;
    }
    force();
    end();
    file.close();
    store.suspended(this);
  }
}
