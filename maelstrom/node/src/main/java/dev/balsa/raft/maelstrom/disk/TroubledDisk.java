// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.disk;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * The real file system, which can be made slow or full from outside, as a machine's disk becomes so
 * by itself; and which can be made to lose with the process what a power cut would take. Safe for
 * use by several threads.
 */
public final class TroubledDisk implements FileSystem {
  private final FileSystem real;
  private final AtomicLong slowedSyncs = new AtomicLong();
  private final AtomicLong failedWrites = new AtomicLong();
  private volatile long syncNanos;
  private volatile boolean isFull;
  private volatile boolean isVolatile;

  public TroubledDisk(FileSystem real) {
    this.real = real;
  }

  public boolean isUnlinked() {
    return real instanceof UnlinkedFiles;
  }

  /** Carries out a request {@code balsa_disk}, and returns the body of its answer. */
  public ObjectNode serve(ObjectNode request) {
    if (request.has("sync_ms")) {
      slowDown(TimeUnit.MILLISECONDS.toNanos(request.get("sync_ms").asLong()));
    }
    if (request.has("full")) {
      fill(request.get("full").asBoolean());
    }
    if (request.has("hold_back")) {
      holdBack(request.get("hold_back").asBoolean());
    }
    return Json.body("balsa_disk_ok")
        .put("slowed_syncs", slowedSyncs())
        .put("failed_writes", failedWrites());
  }

  /** Each sync takes at least so long from now on. */
  void slowDown(long nanos) {
    if (nanos > 0) {
      slowedSyncs.set(0);
    }
    syncNanos = nanos;
  }

  /** How many syncs were delayed since the disk last became slow. */
  long slowedSyncs() {
    return slowedSyncs.get();
  }

  /** Whether there is room for new files, and for files to grow. What is there can be rewritten. */
  void fill(boolean full) {
    if (full) {
      failedWrites.set(0);
    }
    isFull = full;
  }

  /** How many writes have failed since the disk last became full. */
  long failedWrites() {
    return failedWrites.get();
  }

  /**
   * Whether what is written stays in this process until it is synced. A killed process leaves its
   * writes in the operating system's cache; one that held them back leaves what was synced.
   */
  void holdBack(boolean holds) {
    isVolatile = holds;
  }

  private void requireRoom(Path file) throws IOException {
    if (isFull) {
      failedWrites.incrementAndGet();
      throw new IOException(file + ": No space left on device");
    }
  }

  @Override
  public long freeBytes(Path directory) {
    return isFull ? 0 : real.freeBytes(directory);
  }

  private void sync() {
    if (syncNanos > 0) {
      slowedSyncs.incrementAndGet();
    }
    for (long end = System.nanoTime() + syncNanos; System.nanoTime() < end; ) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  @Override
  public boolean exists(Path path) throws IOException {
    return real.exists(path);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    real.createDirectories(directory);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return real.list(directory);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    sync();
    real.syncDirectory(directory);
  }

  @Override
  public StorageFile create(Path file) throws IOException {
    requireRoom(file);
    return new TroubledFile(file, real.create(file));
  }

  @Override
  public StorageFile open(Path file) throws IOException {
    return new TroubledFile(file, real.open(file));
  }

  @Override
  public StorageFile openForReading(Path file) throws IOException {
    return real.openForReading(file);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    real.rename(from, to);
  }

  @Override
  public void delete(Path file) throws IOException {
    real.delete(file);
  }

  @Override
  public AutoCloseable lock(Path file) throws IOException {
    return real.lock(file);
  }

  @Override
  public boolean isPrivate(Path path) throws IOException {
    return real.isPrivate(path);
  }

  private final class TroubledFile implements StorageFile {
    private final Path path;
    private final StorageFile file;

    /** Writes that were held back, oldest first. Guarded by itself. */
    private final List<HeldWrite> held = new ArrayList<>();

    TroubledFile(Path path, StorageFile file) {
      this.path = path;
      this.file = file;
    }

    @Override
    public long size() throws IOException {
      synchronized (held) {
        return Math.max(file.size(), held.stream().mapToLong(HeldWrite::end).max().orElse(0));
      }
    }

    /** Who reads what was not synced ends the waiting: the log hardly ever does. */
    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      letGo();
      return file.read(target, position);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      if (isFull && position + source.remaining() > size()) {
        requireRoom(path);
      }
      if (!isVolatile) {
        letGo();
        return file.write(source, position);
      }
      byte[] bytes = new byte[source.remaining()];
      source.get(bytes);
      synchronized (held) {
        held.add(new HeldWrite(position, bytes));
      }
      return bytes.length;
    }

    /** Writes what was held back. */
    private void letGo() throws IOException {
      synchronized (held) {
        for (HeldWrite write : held) {
          ByteBuffer bytes = ByteBuffer.wrap(write.bytes);
          while (bytes.hasRemaining()) {
            file.write(bytes, write.position + bytes.position());
          }
        }
        held.clear();
      }
    }

    @Override
    public void truncate(long size) throws IOException {
      letGo();
      file.truncate(size);
    }

    @Override
    public void force() throws IOException {
      sync();
      letGo();
      file.force();
    }

    @Override
    public void close() throws IOException {
      letGo();
      file.close();
    }
  }

  private record HeldWrite(long position, byte[] bytes) {
    long end() {
      return position + bytes.length;
    }
  }
}
