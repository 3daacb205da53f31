// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.recovery;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.Checksums;
import dev.balsa.raft.wal.format.RecordType;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.recovery.SalvagedHeaders.Found;
import dev.balsa.raft.wal.recovery.SegmentScanner.Kind;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.DurableEnd;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A last batch that has its trailer, and is broken before that. A disk may store the trailer of an
 * unsynced write and not an earlier sector, which looks the same as an acknowledged batch that
 * became corrupt. The batch is then {@linkplain #isInDoubt in doubt}.
 *
 * <p>The batch's bytes are kept in a file, whose name has their position and checksum. The writes
 * of a start hide that the batch was the last, so that file is also the marker by which later
 * starts recognize it. Any further corruption of the batch changes the name, and ends the doubt.
 *
 * <p><b>Threads.</b> One at a time, with the directory's lock.
 */
@NullMarked
public final class TornWrite {
  private static final Logger LOG = LoggerFactory.getLogger(TornWrite.class);

  /** What the trailer's sector shows about the write. */
  enum Trailer {
    /** It lacks its copy of the batch's records, and so does the body. */
    INCOMPLETE,
    /** It repeats the records, which name no configuration, so one sync served both. */
    WRITTEN_WITH_BODY,
    /** The batch would not survive tearing, so its body was synced first. */
    WRITTEN_LAST
  }

  private final WalConfig config;
  private final Path segment;
  private final int sectorBytes;
  private final long offset;
  private final ByteBuffer bytes;
  private final Path file;
  private final Trailer trailer;
  private boolean isRecent;

  private TornWrite(
      WalConfig config,
      Path segment,
      SegmentHeader header,
      long offset,
      ByteBuffer bytes,
      Trailer trailer) {
    this.trailer = trailer;
    this.config = config;
    this.segment = segment;
    this.sectorBytes = header.sectorBytes();
    this.offset = offset;
    this.bytes = bytes;
    int checksum = new Checksums().of(bytes, 0, bytes.limit());
    long position = header.firstPosition() + offset;
    this.file =
        config.directory().resolve(String.format(Locale.ROOT, "%d-%08x.torn", position, checksum));
  }

  /** Null unless the log ends in such a batch. Changes nothing. */
  public static @Nullable TornWrite find(WalConfig config) throws IOException {
    DurableEnd recorded = DurableEnd.read(config);
    List<Found> files = SalvagedHeaders.read(config, recorded);
    Found last = files.isEmpty() ? null : files.get(files.size() - 1);
    SegmentHeader header = last == null ? null : last.header();
    if (last == null || header == null) {
      return null;
    }
    try (StorageFile opened = config.fileSystem().openForReading(last.path())) {
      SegmentScanner scanner =
          new SegmentScanner(last.path(), opened, header, last.mask(), header.segmentBytes());
      AtomicLong bootEpoch = new AtomicLong(header.bootEpoch());
      TornWrite found = null;
      long offset = header.sectorBytes() + (long) header.headBytes();
      for (Kind kind = scanner.read(offset); kind != Kind.END; kind = scanner.read(offset)) {
        // Any later block shows that this batch was synced, so only the last result counts.
        found = read(config, last.path(), header, scanner, offset);
        // Without the end file, nothing shows that the batch is recent.
        if (found != null && recorded != null) {
          found.isRecent =
              recorded.describes(header, bootEpoch.get())
                  && recorded.position() <= header.firstPosition() + offset;
        }
        if (kind == Kind.BATCH) {
          scanner.forEachRecord(
              (record, payload) -> {
                if (record.type == RecordType.BOOT) {
                  bootEpoch.set(record.index);
                }
              });
        }
        offset = scanner.end();
      }
      // An unreadable sector could hide such a block.
      return scanner.hasUnreadable() ? null : found;
    }
  }

  private static @Nullable TornWrite read(
      WalConfig config, Path segment, SegmentHeader header, SegmentScanner scanner, long offset)
      throws IOException {
    ByteBuffer bytes = scanner.brokenBeforeTrailer(offset);
    return bytes == null
        ? null
        : new TornWrite(config, segment, header, offset, bytes, scanner.trailerOf(offset, bytes));
  }

  /** Whether the end file shows that the batch was written shortly before a crash. */
  public boolean isRecent() {
    return isRecent;
  }

  /**
   * Whether its commands may be dropped as never durable. The body of a batch that would not
   * survive tearing is synced before its trailer, so such a batch counts as corrupt. Preview 14 and
   * older releases did not do that, but no format says which release wrote a batch.
   */
  public boolean isInDoubt() {
    return isRecent && trailer == Trailer.WRITTEN_WITH_BODY;
  }

  /**
   * Whether the crash has also cut the trailer's sector short, as a disk with smaller sectors can.
   * No single fault breaks both, so the batch is as unfinished as one that has no trailer at all.
   */
  public boolean isUnfinished() {
    return isRecent && trailer == Trailer.INCOMPLETE;
  }

  /** Whether the part that the scanner has just read at this offset was kept as being in doubt. */
  static boolean isKept(
      WalConfig config, Path segment, SegmentHeader header, SegmentScanner scanner, long offset)
      throws IOException {
    TornWrite write = read(config, segment, header, scanner, offset);
    return write != null
        && write.trailer != Trailer.WRITTEN_LAST
        && config.fileSystem().exists(write.file);
  }

  /** The file that {@link #keep} writes. */
  public Path file() {
    return file;
  }

  /**
   * Durably copies the batch into its file.
   *
   * @throws WalException if it cannot. The start must then stop, because its own writes would make
   *     the batch count as corrupt for good.
   */
  public void keep() throws IOException {
    // On a full disk, this frees the space for the file.
    DataDirectory.removeLeftovers(config);
    try {
      copy();
    } catch (IOException e) {
      FileSystem files = config.fileSystem();
      if (files.exists(file)) {
        files.delete(file);
      }
      throw new WalException(
          String.format(
              Locale.ROOT,
              "%s, and cannot be kept in %s (%s). The start needs %d free bytes, for that file and a"
                  + " new segment, and the disk has %d. Free disk space, and start again",
              this,
              file,
              e.getMessage(),
              (long) bytes.limit() + config.segmentBytes(),
              files.freeBytes(config.directory())),
          e);
    }
  }

  private void copy() throws IOException {
    FileSystem files = config.fileSystem();
    // A crash may have cut an earlier attempt short.
    try (StorageFile copy = files.exists(file) ? files.open(file) : files.create(file)) {
      copy.writeFully(bytes.duplicate(), 0);
      copy.force();
    }
    files.syncDirectory(config.directory());
  }

  /**
   * Zeroes the batch in these files. The trailer goes first. That is one sector, so a crash leaves
   * the batch either as it was, or cut short like any other.
   */
  public void discardIn(FileSystem files) throws IOException {
    removeTrailerIn(files);
    zero(files, offset, bytes.limit() - sectorBytes);
  }

  /** Zeroes the trailer, which leaves a batch that a start removes as cut short. */
  public void removeTrailerIn(FileSystem files) throws IOException {
    zero(files, offset + bytes.limit() - sectorBytes, sectorBytes);
  }

  private void zero(FileSystem files, long from, int length) throws IOException {
    try (StorageFile opened = files.open(segment)) {
      opened.writeFully(ByteBuffer.allocate(length), from);
      opened.force();
    }
  }

  /** Logs what becomes of the write, unless this start is only a rehearsal. */
  public void warn(String outcome) {
    if (!(config.fileSystem() instanceof RehearsalFileSystem)) {
      LOG.warn("{}; {}", this, outcome);
    }
  }

  @Override
  public String toString() {
    return "the last write (%s bytes at byte %s of %s) is incomplete, as after a power cut"
        .formatted(bytes.limit(), offset, segment);
  }
}
