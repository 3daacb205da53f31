// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.util.DataFiles;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A finished checkpoint that peers read.
 *
 * <p><b>Threads.</b> Any; each source belongs to one thread at a time.
 */
@NullMarked
final class ServedCheckpoint {
  /** How often one file may be sent to its end. Peers that keep asking find its hash wrong. */
  private static final int MAX_SENDS = 16;

  private final Path directory;
  private final Manifest manifest;
  private final List<CheckpointHasher.Stamp> stamps;
  private final byte[] encoded;
  private final long digest;
  private final long[] offsets;
  private final Meters.Count bytesSent;
  private final AtomicIntegerArray sends;
  private final AtomicInteger readers = new AtomicInteger();
  private final AtomicInteger idleChecks = new AtomicInteger();

  /** The last reader got the manifest, and now compares it with its own files. */
  private volatile boolean isBeingCompared = true;

  /** A file has changed or cannot be read, so no transfer of this checkpoint could end. */
  private volatile boolean isBroken;

  ServedCheckpoint(
      Path directory,
      Manifest manifest,
      List<CheckpointHasher.Stamp> stamps,
      Meters.Count bytesSent)
      throws IOException {
    this.stamps = stamps;
    this.directory = directory;
    this.manifest = manifest;
    this.encoded = manifest.encode();
    this.digest = Manifest.digestOf(encoded);
    this.offsets = manifest.offsets();
    this.bytesSent = bytesSent;
    this.sends = new AtomicIntegerArray(offsets.length);
  }

  Path directory() {
    return directory;
  }

  EntryId id() {
    return manifest.snapshot().id();
  }

  long bytes() {
    return offsets[offsets.length - 1];
  }

  boolean isBroken() {
    return isBroken;
  }

  boolean isBeingCompared() {
    return isBeingCompared;
  }

  /** Returns how many calls in a row have found it unused. */
  int checkIdle() {
    return readers.get() > 0 ? 0 : idleChecks.incrementAndGet();
  }

  SnapshotStore.Source openManifest() {
    idleChecks.set(0);
    isBeingCompared = true;
    return new Bytes(manifest.snapshot(), encoded, Manifest.READY);
  }

  /** The first {@code end} bytes of all files, one after the other. */
  SnapshotStore.Source openFiles(long end) throws IOException {
    if (end < 0 || end > bytes()) {
      throw new IOException("a peer asked for " + end + " bytes of a checkpoint of " + bytes());
    }
    idleChecks.set(0);
    isBeingCompared = false;
    readers.incrementAndGet();
    return new FileSequence(end);
  }

  /** A payload in memory. */
  static final class Bytes implements SnapshotStore.Source {
    private final SnapshotMetadata snapshot;
    private final byte[] bytes;
    private final long tag;

    Bytes(SnapshotMetadata snapshot, byte[] bytes, long tag) {
      this.snapshot = snapshot;
      this.bytes = bytes;
      this.tag = tag;
    }

    @Override
    public SnapshotMetadata snapshot() {
      return snapshot;
    }

    @Override
    public long size() {
      return bytes.length;
    }

    @Override
    public long digest() {
      return tag;
    }

    @Override
    public int read(long position, byte[] buffer, int offset, int length) {
      if (position >= bytes.length) {
        return -1;
      }
      int count = (int) Math.min(length, bytes.length - position);
      System.arraycopy(bytes, (int) position, buffer, offset, count);
      return count;
    }

    @Override
    public void close() {}
  }

  private final class FileSequence implements SnapshotStore.Source {
    private final long end;
    private int file;
    private @Nullable FileChannel channel;
    private boolean isClosed;

    FileSequence(long end) {
      this.end = end;
    }

    @Override
    public SnapshotMetadata snapshot() {
      return manifest.snapshot();
    }

    @Override
    public long size() {
      return end;
    }

    @Override
    public long digest() {
      return digest;
    }

    @Override
    public int read(long position, byte[] buffer, int offset, int length) throws IOException {
      try {
        return position >= end ? -1 : readFile(position, buffer, offset, length);
      } catch (IOException e) {
        isBroken = true;
        throw e;
      } finally {
        // On Windows a stalled transfer would block the deletion of the file under all its names.
        if (DataFiles.isWindows()) {
          closeFile();
        }
      }
    }

    private int readFile(long position, byte[] buffer, int offset, int length) throws IOException {
      if (channel == null || position < offsets[file] || position >= offsets[file + 1]) {
        closeFile();
        int found = Arrays.binarySearch(offsets, position);
        file = found >= 0 ? found : -found - 2;
        while (offsets[file + 1] == position) {
          file++; // Empty files.
        }
        stamps.get(file).requireUnchanged(directory);
        channel = FileChannel.open(directory.resolve(manifest.files().get(file).name()));
      }
      int wanted = (int) Math.min(length, Math.min(end, offsets[file + 1]) - position);
      int count = channel.read(ByteBuffer.wrap(buffer, offset, wanted), position - offsets[file]);
      if (count < 0) {
        throw new EOFException(
            manifest.files().get(file).name() + " in " + directory + " has become shorter");
      }
      bytesSent.add(count);
      if (position + count == offsets[file + 1] && sends.incrementAndGet(file) > MAX_SENDS) {
        isBroken = true;
      }
      return count;
    }

    private void closeFile() throws IOException {
      FileChannel open = channel;
      channel = null;
      if (open != null) {
        open.close();
      }
    }

    @Override
    public void close() throws IOException {
      if (!isClosed) {
        isClosed = true;
        idleChecks.set(0);
        readers.decrementAndGet();
        closeFile();
      }
    }
  }
}
