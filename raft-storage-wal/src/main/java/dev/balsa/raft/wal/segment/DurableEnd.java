// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.format.BlockHeader;
import dev.balsa.raft.wal.format.Checksums;
import dev.balsa.raft.wal.format.RecordCopies;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.SortedMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The end file: how far the log was durable at some time. The log alone cannot show that its end is
 * missing, because zeros follow an intact log too.
 *
 * <pre>
 * 0 segment header 92 | 92 version 4 | 96 position 8 | 104 boot epoch 8 | 112 chain digest 8
 * 120 flags 4 | 124 CRC 4 | 128 record copies
 * </pre>
 *
 * @param segment the header of the last segment at that time
 * @param position everything below this log position was durable
 * @param bootEpoch of the run that wrote the file
 * @param isClosed whether that run stopped cleanly, and so wrote nothing after {@code position}
 * @param digest of the chain of batches up to {@code position}; 0 unless closed
 * @param copies the records of the last batches, by log position; empty unless closed
 */
@NullMarked
public record DurableEnd(
    SegmentHeader segment,
    long position,
    long bootEpoch,
    boolean isClosed,
    long digest,
    SortedMap<Long, RecordCopies.Copy> copies) {
  /** Sorts before the segments, so a copy made in name order never has a later end than its log. */
  public static final String NAME = "00000000000000000000.end";

  private static final Logger LOG = LoggerFactory.getLogger(DurableEnd.class);
  private static final int VERSION = 1;
  private static final int CLOSED = 1;
  private static final int FIELDS_OFFSET = 92;
  private static final int CRC_OFFSET = 124;
  private static final int COPIES_OFFSET = 128;
  private static final int MAX_BYTES = COPIES_OFFSET + RecordCopies.MAX_BYTES;

  /** The content for a running log. It fits into one sector, so a power cut does not tear it. */
  static ByteBuffer encodeRunning(SegmentHeader segment, long position, long bootEpoch) {
    return encode(
        ByteBuffer.allocate(COPIES_OFFSET + Integer.BYTES), segment, position, bootEpoch, 0, 0);
  }

  /** The content for a log that writes nothing more in this run. */
  static ByteBuffer encodeClosed(
      SegmentHeader segment, long position, long bootEpoch, long digest, RecordCopies copies) {
    int bytes = closedBytes(segment);
    ByteBuffer out =
        encode(ByteBuffer.allocate(bytes), segment, position, bootEpoch, digest, CLOSED);
    copies.write(out, COPIES_OFFSET, bytes);
    return out;
  }

  /**
   * The length after a clean stop. It has no more copies than a trailer: a start that restores them
   * overwrites this file, and then only the next segment's head repeats them.
   */
  static int closedBytes(SegmentHeader segment) {
    return Math.min(MAX_BYTES, COPIES_OFFSET + segment.sectorBytes() - BlockHeader.BYTES);
  }

  private static ByteBuffer encode(
      ByteBuffer out,
      SegmentHeader segment,
      long position,
      long bootEpoch,
      long digest,
      int flags) {
    Checksums checksums = new Checksums();
    segment.write(out, 0, checksums);
    out.position(FIELDS_OFFSET).putInt(VERSION);
    out.putLong(position).putLong(bootEpoch).putLong(digest).putInt(flags);
    return out.putInt(checksums.of(out, 0, CRC_OFFSET)).clear();
  }

  /** Null if the file is absent or unusable, which says nothing against the log. */
  public static @Nullable DurableEnd read(WalConfig config) throws IOException {
    Path path = config.directory().resolve(NAME);
    if (!config.fileSystem().exists(path)) {
      return null;
    }
    try (StorageFile file = config.fileSystem().openForReading(path)) {
      ByteBuffer in = ByteBuffer.allocate(MAX_BYTES);
      file.readFully(in, 0);
      return decode(in.clear(), path);
    } catch (ClosedChannelException | InterruptedIOException e) {
      // An interrupt says nothing about the file.
      throw e;
    } catch (IOException e) {
      LOG.warn(
          "{} is ignored, so a lost end of the log would go unnoticed: {}", path, e.toString());
      return null;
    }
  }

  private static DurableEnd decode(ByteBuffer in, Path path) throws IOException {
    Checksums checksums = new Checksums();
    if (checksums.of(in, 0, CRC_OFFSET) != in.getInt(CRC_OFFSET)) {
      throw new IOException("its checksum does not match");
    }
    SegmentHeader segment = SegmentHeader.read(in, path, SegmentHeader.statedBytes(in), checksums);
    int version = in.position(FIELDS_OFFSET).getInt();
    if (version != VERSION) {
      throw new IOException("it has version " + version + "; this program knows " + VERSION);
    }
    long position = in.getLong();
    long bootEpoch = in.getLong();
    long digest = in.getLong();
    boolean isClosed = in.getInt() == CLOSED;
    return new DurableEnd(
        segment,
        position,
        bootEpoch,
        isClosed,
        digest,
        RecordCopies.read(in, COPIES_OFFSET, MAX_BYTES));
  }

  /**
   * Whether this describes the log with that segment, whose latest readable start has that epoch. A
   * release that ignores the file may have replaced the log, rewritten it under another cluster id,
   * or continued it from an earlier position; then it says nothing about the log.
   */
  public boolean describes(SegmentHeader log, long logBootEpoch) {
    return log.clusterId() == segment.clusterId()
        && log.memberId() == segment.memberId()
        && log.incarnation() == segment.incarnation()
        && logBootEpoch <= bootEpoch;
  }

  /** What is missing from a log that ends at this position; null if nothing is known to be. */
  public @Nullable String lossAfter(SegmentHeader log, long logBootEpoch, long logEnd) {
    if (logEnd >= position || !describes(log, logBootEpoch)) {
      return null;
    }
    return "the end of the log is corrupt or missing: it was durable up to byte "
        + (position - segment.firstPosition())
        + " of "
        + Segment.fileName(segment.number())
        + " (log position "
        + position
        + ", recorded in "
        + NAME
        + "), so acknowledged entries or votes are gone"
        + (isClosed ? "" : ", or this directory was copied while its member ran");
  }
}
