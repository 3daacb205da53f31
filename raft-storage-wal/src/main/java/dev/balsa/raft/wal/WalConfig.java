// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.wal.engine.Surroundings;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.FileSystem;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Where the log is and how it is laid out. Immutable; each {@code with} makes another.
 *
 * <p>Sizes may be changed between two starts: each segment says its own.
 */
public final class WalConfig {
  /** The default of {@link #segmentBytes()}. */
  public static final int DEFAULT_SEGMENT_BYTES = 64 << 20;

  /** The default of {@link #sectorBytes()}. */
  public static final int DEFAULT_SECTOR_BYTES = 4096;

  /** The default of {@link #maxEntryBytes()}. */
  public static final int DEFAULT_MAX_ENTRY_BYTES = 64 << 20;

  /** The default of {@link #batchBytes()}. */
  public static final int DEFAULT_BATCH_BYTES = 8 << 20;

  /** The default of {@link #snapshotChunkBytes()}. */
  public static final int DEFAULT_SNAPSHOT_CHUNK_BYTES = 64 << 10;

  /** The default of {@link #spareSegments()}. */
  public static final int DEFAULT_SPARE_SEGMENTS = 4;

  /** The default of {@link #diskFactor()}. */
  public static final int DEFAULT_DISK_FACTOR = 2;

  /** The default of {@link #diskSegments()}. */
  public static final int DEFAULT_DISK_SEGMENTS = 4;

  private final Path directory;
  private final FileSystem fileSystem;
  private final Executor spareExecutor;
  private final LongSupplier bootMarks;
  private final int segmentBytes;
  private final int sectorBytes;
  private final int maxEntryBytes;
  private final int batchBytes;
  private final int snapshotChunkBytes;
  private final int spareSegments;
  private final int diskFactor;
  private final int diskSegments;
  private final boolean repair;
  private final boolean discardTornWrite;

  /** The settings while they are being changed. */
  private static final class Draft {
    private final Path directory;
    private FileSystem fileSystem;
    private Executor spareExecutor = Runnable::run;
    private LongSupplier bootMarks = () -> 0;
    private int segmentBytes = DEFAULT_SEGMENT_BYTES;
    private int sectorBytes = DEFAULT_SECTOR_BYTES;
    private int maxEntryBytes = DEFAULT_MAX_ENTRY_BYTES;
    private int batchBytes = DEFAULT_BATCH_BYTES;
    private int snapshotChunkBytes = DEFAULT_SNAPSHOT_CHUNK_BYTES;
    private int spareSegments = DEFAULT_SPARE_SEGMENTS;
    private int diskFactor = DEFAULT_DISK_FACTOR;
    private int diskSegments = DEFAULT_DISK_SEGMENTS;
    private boolean repair;
    private boolean discardTornWrite;

    Draft(Path directory, FileSystem fileSystem) {
      this.directory = Objects.requireNonNull(directory, "directory");
      this.fileSystem = Objects.requireNonNull(fileSystem, "fileSystem");
    }
  }

  private WalConfig(Draft draft) {
    directory = draft.directory;
    fileSystem = draft.fileSystem;
    spareExecutor = Objects.requireNonNull(draft.spareExecutor, "spareExecutor");
    bootMarks = Objects.requireNonNull(draft.bootMarks, "bootMarks");
    segmentBytes = draft.segmentBytes;
    sectorBytes = draft.sectorBytes;
    maxEntryBytes = draft.maxEntryBytes;
    batchBytes = draft.batchBytes;
    snapshotChunkBytes = draft.snapshotChunkBytes;
    spareSegments = draft.spareSegments;
    diskFactor = draft.diskFactor;
    diskSegments = draft.diskSegments;
    repair = draft.repair;
    discardTornWrite = draft.discardTornWrite;
    require(
        SegmentHeader.isSector(sectorBytes),
        "sectorBytes",
        "a power of two from 512 to 65536",
        sectorBytes);
    require(segmentBytes >= 8192, "segmentBytes", "at least 8192", segmentBytes);
    requireRange("maxEntryBytes", maxEntryBytes, 1024, 512 << 20);
    requireRange("batchBytes", batchBytes, 1024, 512 << 20);
    requireRange("snapshotChunkBytes", snapshotChunkBytes, 512, 16 << 20);
    requireRange("spareSegments", spareSegments, 1, 1024);
    require(diskFactor >= 2, "diskFactor", "at least 2", diskFactor);
    require(diskSegments >= 4, "diskSegments", "at least 4", diskSegments);
  }

  private WalConfig with(Consumer<Draft> change) {
    Draft draft = new Draft(directory, fileSystem);
    draft.spareExecutor = spareExecutor;
    draft.bootMarks = bootMarks;
    draft.segmentBytes = segmentBytes;
    draft.sectorBytes = sectorBytes;
    draft.maxEntryBytes = maxEntryBytes;
    draft.batchBytes = batchBytes;
    draft.snapshotChunkBytes = snapshotChunkBytes;
    draft.spareSegments = spareSegments;
    draft.diskFactor = diskFactor;
    draft.diskSegments = diskSegments;
    draft.repair = repair;
    draft.discardTornWrite = discardTornWrite;
    change.accept(draft);
    return new WalConfig(draft);
  }

  private static void requireRange(String option, int value, int least, int most) {
    require(value >= least && value <= most, option, "from " + least + " to " + most, value);
  }

  private static void require(boolean holds, String option, String rule, int value) {
    if (!holds) {
      throw new InvalidOptionException(
          option, option + " must be " + rule + " (" + option + "=" + value + ")");
    }
  }

  /** Sees that the sizes fit together, which only shows once all have been chosen. */
  public void requireConsistent() {
    if (segmentBytes < 16 * sectorBytes || segmentBytes % sectorBytes != 0) {
      throw new InvalidOptionException(
          "segmentBytes",
          "segmentBytes must be a multiple of sectorBytes and at least 16 * sectorBytes (segmentBytes="
              + segmentBytes
              + ", sectorBytes="
              + sectorBytes
              + ")");
    }
  }

  /** A log in this directory of the real file system; spare segments are made by a thread. */
  public static WalConfig of(Path directory) {
    return of(directory, FileSystem.real())
        .withSpareExecutor(Surroundings.spareThread())
        .withBootMarks(Surroundings.chance()::nextLong);
  }

  /**
   * A log in this directory of this file system; spare segments are made by the caller, and starts
   * have no mark.
   */
  public static WalConfig of(Path directory, FileSystem fileSystem) {
    return new WalConfig(new Draft(directory, fileSystem));
  }

  /** Through what files are reached, such as one that lets the real one fail. */
  public WalConfig withFileSystem(FileSystem files) {
    return with(draft -> draft.fileSystem = Objects.requireNonNull(files, "files"));
  }

  /**
   * Who writes segments ahead with zeros, and records the durable end while the log runs. {@code
   * Runnable::run} keeps it in the caller.
   */
  public WalConfig withSpareExecutor(Executor executor) {
    return with(draft -> draft.spareExecutor = executor);
  }

  /**
   * Gives each start its mark: a random number, or 0 for none. See {@link
   * dev.balsa.raft.spi.LogIdentity#bootMark()}.
   */
  public WalConfig withBootMarks(LongSupplier marks) {
    return with(draft -> draft.bootMarks = marks);
  }

  /**
   * How long a segment file is, in bytes: a multiple of the sector, at least 16 of them. Each
   * segment begins with the state of all groups and tombstones. While that would take more than a
   * quarter of it, the log doubles the size, up to 1 GiB and as long as the disk has space for six
   * such segments. Spares and the {@linkplain #withDiskBound disk bound} count in that size.
   */
  public WalConfig withSegmentBytes(int bytes) {
    return with(draft -> draft.segmentBytes = bytes);
  }

  /**
   * What the device writes whole or not at all, in bytes: a power of two, 512 to 65,536. A batch
   * and its second identifier never share a sector, so a smaller one saves space, and one that is
   * smaller than the device's own gives up the protection.
   */
  public WalConfig withSectorBytes(int bytes) {
    return with(draft -> draft.sectorBytes = bytes);
  }

  /** The longest payload of one entry, in bytes, 1 KiB to 512 MiB. */
  public WalConfig withMaxEntryBytes(int bytes) {
    return with(draft -> draft.maxEntryBytes = bytes);
  }

  /** How much is written before a sync, at most, in bytes, unless one entry is longer. */
  public WalConfig withBatchBytes(int bytes) {
    return with(draft -> draft.batchBytes = bytes);
  }

  /** How many bytes of a snapshot share a checksum, 512 B to 16 MiB. */
  public WalConfig withSnapshotChunkBytes(int bytes) {
    return with(draft -> draft.snapshotChunkBytes = bytes);
  }

  /**
   * How many segment files are kept for later at most, 1 to 1024, beside one in reserve: one made
   * ahead, and those that nobody needs any more, which are used again instead of being made anew.
   * They come on top of what the log holds.
   */
  public WalConfig withSpareSegments(int count) {
    return with(draft -> draft.spareSegments = count);
  }

  /**
   * How much disk the log takes at most, beside spares: {@code factor} times what the entries take
   * that some group holds, and {@code segments} segments. What keeps an old segment from being
   * given up is written once more at the log's end before it comes to that, a little with each
   * write. A higher bound means less of that.
   *
   * @param factor at least 2
   * @param segments at least 4
   */
  public WalConfig withDiskBound(int factor, int segments) {
    return with(
        draft -> {
          draft.diskFactor = factor;
          draft.diskSegments = segments;
        });
  }

  /**
   * Whether corruption is repaired or marked instead of stopping the log; false by default. See
   * {@link dev.balsa.raft.spi.LogDirectory#withRepair()}. Leave it off for a {@link
   * dev.balsa.raft.RawNode}, which cannot repair.
   */
  public WalConfig withRepair(boolean enabled) {
    return with(draft -> draft.repair = enabled);
  }

  /** See {@link #withRepair}. */
  public boolean repair() {
    return repair;
  }

  /**
   * Whether a log with repair off syncs each write once instead of twice; false by default. A power
   * cut can then leave the last write in doubt: it has its end on disk, is broken before that, and
   * is not covered by the {@linkplain Wal#recordDurableEnd recorded end}. With this option, the log
   * discards such a write instead of refusing to open, and keeps its bytes in a file.
   *
   * <p>After a power cut, the write was never acknowledged. But if it was synced and then became
   * corrupt, this member forgets entries or a vote that others rely on, and a committed entry can
   * be lost. Repair avoids that by asking the other voters, and ignores this option.
   */
  public WalConfig withDiscardTornWrite(boolean enabled) {
    return with(draft -> draft.discardTornWrite = enabled);
  }

  /** See {@link #withDiscardTornWrite}. */
  public boolean discardTornWrite() {
    return discardTornWrite;
  }

  public Path directory() {
    return directory;
  }

  public FileSystem fileSystem() {
    return fileSystem;
  }

  public Executor spareExecutor() {
    return spareExecutor;
  }

  /** See {@link #withBootMarks}. */
  public LongSupplier bootMarks() {
    return bootMarks;
  }

  public int segmentBytes() {
    return segmentBytes;
  }

  public int sectorBytes() {
    return sectorBytes;
  }

  public int maxEntryBytes() {
    return maxEntryBytes;
  }

  public int batchBytes() {
    return batchBytes;
  }

  public int snapshotChunkBytes() {
    return snapshotChunkBytes;
  }

  public int spareSegments() {
    return spareSegments;
  }

  public int diskFactor() {
    return diskFactor;
  }

  public int diskSegments() {
    return diskSegments;
  }
}
