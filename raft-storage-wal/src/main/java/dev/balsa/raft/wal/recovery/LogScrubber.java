// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.recovery;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.Checksums;
import dev.balsa.raft.wal.format.Damage;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.log.CorruptEntries;
import dev.balsa.raft.wal.recovery.SegmentScanner.Kind;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.SegmentTable;
import dev.balsa.raft.wal.segment.SegmentWriter;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * Verifies the durable part of an open log, a few batches at a time. A corrupt segment is retired,
 * and its corrupt entries are marked.
 *
 * <p><b>Threads.</b> One at a time, while the log is written. Durable bytes never change while
 * their segment is in use, and what is read from one that was removed meanwhile is ignored.
 */
@NullMarked
public final class LogScrubber {
  private final WalConfig config;
  private final SegmentTable segments;
  private final SegmentWriter writer;
  private final CorruptEntries entries;

  /** The log position of the next part. */
  private long position;

  /** Where the log ended when this pass began: it may grow faster than it is verified. */
  private long passEnd;

  public LogScrubber(
      WalConfig config, SegmentTable segments, SegmentWriter writer, CorruptEntries entries) {
    this.config = config;
    this.segments = segments;
    this.writer = writer;
    this.entries = entries;
  }

  /** Returns the bytes read. If fewer than {@code maxBytes}, the next call starts over. */
  public long scrub(long maxBytes) throws IOException {
    long durable = writer.durablePosition();
    passEnd = position == 0 ? durable : passEnd;
    long bytes = 0;
    while (bytes < maxBytes) {
      Segment segment = segments.at(position);
      if (segment == null || position >= segment.header().endPosition()) {
        segment = segments.from(position);
        position = segment == null ? durable : segment.header().firstPosition();
      }
      if (segment == null || position >= passEnd) {
        position = 0;
        break;
      }
      try (StorageFile file = config.fileSystem().openForReading(segment.path())) {
        bytes += scrub(segment, file, durable, maxBytes - bytes);
      } catch (FileNotFoundException e) {
        report(segment, 0, "the file is missing");
        position = segment.header().endPosition();
      } catch (WalException e) {
        report(segment, position - segment.header().firstPosition(), Damage.reason(e));
        position = segment.header().endPosition();
      }
    }
    return bytes;
  }

  private long scrub(Segment segment, StorageFile file, long durable, long maxBytes)
      throws IOException {
    SegmentHeader header = segment.header();
    long limit = Math.min(header.segmentBytes(), durable - header.firstPosition());
    long begin = position - header.firstPosition();
    long offset = begin;
    if (offset == 0) {
      verifyHeader(segment, file);
      offset = header.sectorBytes();
    }
    SegmentScanner scanner = new SegmentScanner(segment.path(), file, header, header.mask(), limit);
    boolean hasEnded = false;
    while (!hasEnded && offset < limit && offset - begin < maxBytes) {
      Kind kind = scanner.read(offset);
      String problem =
          kind == Kind.END ? "the end of the segment is unreadable" : scanner.problem();
      // The start has reported a torn write, and has retired its segment.
      problem = TornWrite.isKept(config, segment.path(), header, scanner, offset) ? null : problem;
      if (problem != null && kind == Kind.BATCH) {
        scanner.forEachRecord(
            (record, payload) -> {
              if (payload == null || (record.type.isEntry() && scanner.hasUnreadable())) {
                entries.verify(record.group, record.index, record.position);
              }
            });
      }
      if (problem != null) {
        report(segment, offset, problem);
      }
      hasEnded = kind == Kind.END || kind == Kind.FOOTER;
      offset = scanner.end();
    }
    position = hasEnded ? header.endPosition() : header.firstPosition() + offset;
    return offset - begin;
  }

  private void verifyHeader(Segment segment, StorageFile file) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(SegmentHeader.READ_BYTES);
    SegmentScanner.load(file, bytes, 0, SegmentHeader.READ_BYTES);
    ByteBuffer expected = ByteBuffer.allocate(SegmentHeader.READ_BYTES);
    segment.header().write(expected, 0, new Checksums());
    if (!bytes.equals(expected) || file.size() != segment.header().segmentBytes()) {
      report(segment, 0, "the header or the length of the file is wrong");
    }
  }

  private void report(Segment segment, long offset, String problem) {
    if (segments.retireCorrupt(segment)) {
      segments.findings().repairedLocally(segment.path() + " at byte " + offset + ": " + problem);
    }
  }
}
