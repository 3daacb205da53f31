// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.health.DiskUse;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Measures a host's open databases, and the free space beside them. It does so only when asked.
 *
 * <p><b>Threads.</b> Any but the loop.
 */
@NullMarked
public final class DatabaseDisk {
  /** A host's report asks once for each of its replicas. */
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The write-ahead logs of SQLite and RocksDB. */
  private static final Pattern WAL = Pattern.compile(".*-wal|\\d+\\.log");

  private final Map<Path, DatabaseNotes> databases = new ConcurrentHashMap<>();
  private final LongSupplier nanoTime;
  private DiskUse last = DiskUse.NONE;
  private long measuredNanos;

  DatabaseDisk(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  public void add(Path directory, DatabaseNotes notes) {
    databases.put(directory, notes);
  }

  public void remove(Path directory, DatabaseNotes notes) {
    databases.remove(directory, notes);
  }

  /** The result can be a second old. */
  public synchronized DiskUse measure() {
    if (last.equals(DiskUse.NONE) || nanoTime.getAsLong() - measuredNanos >= MAX_AGE_NANOS) {
      last = databases.keySet().stream().findAny().map(this::measureBeside).orElse(DiskUse.NONE);
      measuredNanos = nanoTime.getAsLong();
    }
    return last;
  }

  private DiskUse measureBeside(Path anyDatabase) {
    long total = 0;
    long largest = 0;
    long wals = 0;
    long walGrowth = 0;
    for (Map.Entry<Path, DatabaseNotes> database : databases.entrySet()) {
      long bytes = bytesWithoutWal(database.getKey());
      long wal = bytesIn(database.getKey(), WAL.asMatchPredicate());
      total += bytes;
      largest = Math.max(largest, bytes);
      wals += wal;
      walGrowth += Math.max(0, database.getValue().walBoundBytes - wal);
    }
    // All replicas can receive a checkpoint at once. Each install takes one more copy, and frees
    // two.
    return new DiskUse(freeBytes(anyDatabase), total, wals, total + largest + walGrowth);
  }

  /** {@link Long#MAX_VALUE} if the file system does not say. */
  public static long freeBytes(Path directory) {
    try {
      return DataFiles.usableBytes(directory);
    } catch (IOException | UnsupportedOperationException e) {
      return Long.MAX_VALUE;
    }
  }

  /** Writes and syncs a temporary file, because the free space does not show a quota. */
  public static boolean canWrite(Path directory, long bytes) {
    if (freeBytes(directory) < bytes) {
      return false; // the probe would fill the disk, and fail other groups' writes
    }
    byte[] block = new byte[1 << 20];
    new Random(0).nextBytes(block); // a file system may compress zeros away
    try (FileChannel probe =
        FileChannel.open(directory.resolve(".balsa-probe"), CREATE, WRITE, DELETE_ON_CLOSE)) {
      while (probe.position() < bytes) {
        probe.write(ByteBuffer.wrap(block));
      }
      probe.force(false);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** About the size of a checkpoint of the database in this directory. */
  public static long bytesWithoutWal(Path directory) {
    return bytesIn(directory, WAL.asMatchPredicate().negate());
  }

  /** The size of the files with such a name below a path. */
  public static long bytesIn(Path path, Predicate<String> name) {
    try {
      if (!Files.isDirectory(path)) {
        return name.test(String.valueOf(path.getFileName())) ? Files.size(path) : 0;
      }
      try (Stream<Path> entries = Files.list(path)) {
        return entries.mapToLong(entry -> bytesIn(entry, name)).sum();
      }
    } catch (IOException | UncheckedIOException e) {
      return 0; // An open database deletes files at any time.
    }
  }
}
