// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.wal.format.BatchBuffer;
import dev.balsa.raft.wal.format.BlockHeader;
import dev.balsa.raft.wal.format.BlockHeader.Verdict;
import dev.balsa.raft.wal.format.Checksums;
import dev.balsa.raft.wal.format.Damage;
import dev.balsa.raft.wal.format.Payloads;
import dev.balsa.raft.wal.format.RecordCopies;
import dev.balsa.raft.wal.format.RecordReader;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Reads a segment batch by batch and verifies every byte of each before showing any of it.
 *
 * <p>Used by one thread, at recovery.
 */
public final class SegmentReader {
  private static final int SCAN_BYTES = 1 << 20;

  /** How much is read at once, if there is as much: most batches are far smaller. */
  private static final int AHEAD_BYTES = 64 << 10;

  /** What stands at some place. */
  public enum Found {
    /** An intact batch; its identifier may be another matter. */
    BATCH,
    /** The segment's footer. */
    FOOTER,
    /** Nothing that can be accepted; {@link #problem()} says why. */
    NOTHING
  }

  /** Where the intact records of a batch go. */
  public interface RecordSink {
    void accept(RecordReader record, byte[] payload);
  }

  private final Path path;
  private final SegmentHeader header;
  private final StorageFile file;
  private final Checksums checksums = new Checksums();
  private final BlockHeader block = new BlockHeader();
  private final BlockHeader other = new BlockHeader();
  private final RecordReader records = new RecordReader();

  /** What was read from the file last, and from where on. */
  private ByteBuffer ahead = ByteBuffer.allocate(0);

  private long aheadFrom;

  /** The part of it that was asked for. */
  private ByteBuffer buffer = ahead;

  private String problem = "";
  private boolean unknown;
  private boolean misplaced;
  private long count;
  private boolean identified;

  public SegmentReader(Path path, SegmentHeader header, StorageFile file) {
    this.path = path;
    this.header = header;
    this.file = file;
  }

  /** A reader of another segment, which takes over the memory of this one: it reads no more. */
  public SegmentReader next(Path nextPath, SegmentHeader nextHeader, StorageFile nextFile) {
    SegmentReader next = new SegmentReader(nextPath, nextHeader, nextFile);
    next.ahead = ahead.limit(0);
    return next;
  }

  /** Why nothing was found. */
  public String problem() {
    return problem;
  }

  /** Whether what was found is intact, and merely unknown to this program. */
  public boolean isUnknown() {
    return unknown;
  }

  /** Whether what was found is intact, and does not belong where a batch should begin. */
  public boolean isMisplaced() {
    return misplaced;
  }

  /** Whether the batch's second identifier is there. */
  public boolean isIdentified() {
    return identified;
  }

  /** How many records the batch that was found holds, each entry counted. */
  public long recordCount() {
    return count;
  }

  /** The digest of a chain of batches that ends with the one that was found. */
  public long chainedTo(long digest) {
    return block.chainedTo(digest);
  }

  /** How many batches the footer counts. */
  public long footerCount() {
    return block.index;
  }

  public long footerDigest() {
    return block.term;
  }

  /** How long the batch that was found is on disk. Valid until the next look. */
  public int batchBytes() {
    return (int) fullBytes();
  }

  private long fullBytes() {
    return BatchBuffer.batchBytes((long) block.dataBytes + block.recordBytes, header.sectorBytes());
  }

  private long position(long offset) {
    return header.firstPosition() + offset;
  }

  private Found nothing(String reason) {
    problem = reason;
    return Found.NOTHING;
  }

  /** Looks at what stands at {@code offset}, and verifies all of it. */
  public Found look(long offset) throws IOException {
    unknown = false;
    misplaced = false;
    if (offset + header.sectorBytes() > header.segmentBytes()) {
      return nothing("the segment has no room for more");
    }
    read(offset, header.sectorBytes());
    Verdict verdict = parse(block, 0, offset);
    if (verdict == Verdict.UNKNOWN) {
      unknown = true;
      return nothing(block.strangeness());
    }
    if (verdict == Verdict.INVALID) {
      return nothing("there is no intact batch");
    }
    return switch (block.type) {
      case FOOTER -> Found.FOOTER;
      case BATCH -> lookIntoBatch(offset);
      case TRAILER -> {
        misplaced = true;
        yield nothing("a " + block.type + " stands where a batch should begin");
      }
    };
  }

  /** Reads a header {@code at} bytes into what was read from {@code offset} on. */
  private Verdict parse(BlockHeader target, int at, long offset) {
    return target.parse(buffer, at, header.mask(), position(offset + at), checksums);
  }

  private Found lookIntoBatch(long offset) throws IOException {
    if (fullBytes() > header.segmentBytes() - offset) {
      return nothing("a batch of " + fullBytes() + " bytes does not fit into the segment");
    }
    if (block.syncedUpTo > block.position) {
      return nothing("a batch claims that what comes after it was durable before it");
    }
    read(offset, batchBytes());
    int trailer = batchBytes() - header.sectorBytes();
    identified = parse(other, trailer, offset) == Verdict.VALID && other.isTrailerOf(block);
    return verifyRecords();
  }

  private Found verifyRecords() {
    int begin = BlockHeader.BYTES + block.dataBytes;
    if (checksums.of(buffer, begin, block.recordBytes) != block.recordsCrc) {
      return nothing("the records of a batch are not those that it was written with");
    }
    records.begin(buffer, block);
    count = 0;
    while (records.next()) {
      count++;
      if (records.type.isEntry()
          && checksums.of(buffer, records.payloadAt, records.length) != records.crc) {
        return nothing("the data of " + records + " is not intact");
      }
    }
    if (records.problem() != null) {
      unknown = records.isStrange();
      return nothing(records.problem());
    }
    return Found.BATCH;
  }

  /** Adds the records of the batch that was found. */
  public void copyRecordsTo(RecordCopies copies) {
    copies.add(block, buffer);
  }

  /** Shows the records of the batch that was found; of commands without their data. */
  public void forEachRecord(RecordSink sink) {
    forEachRecord(false, sink);
  }

  /** Shows the records of the batch that was found, each with its payload. */
  public void forEachWholeRecord(RecordSink sink) {
    forEachRecord(true, sink);
  }

  private void forEachRecord(boolean whole, RecordSink sink) {
    records.begin(buffer, block);
    while (records.next()) {
      boolean isCommand = records.type.isEntry() && records.kind == EntryType.NORMAL.code();
      byte[] payload = whole || !isCommand ? new byte[records.length] : Payloads.NONE;
      buffer.get(records.payloadAt, payload);
      sink.accept(records, payload);
    }
  }

  /** The bytes of the batch that was found, to be written once more, with its identifier. */
  public ByteBuffer batch() {
    if (!identified) {
      int trailer = batchBytes() - header.sectorBytes();
      block.writeTrailer(buffer, trailer, header.mask(), checksums);
    }
    return buffer.limit(batchBytes()).position(0);
  }

  /**
   * What a look beyond a bad place has shown.
   *
   * @param evidence the first sign that a write was completed there, null if there is none
   * @param traceEnd the end of the last sector that a write left a trace in; where the look began
   *     if there is none
   */
  public record Beyond(String evidence, long traceEnd) {}

  /**
   * Looks at every sector from {@code offset} to the end of the file for a sign that a write was
   * completed there: the head of a later batch, a footer, or the second identifier of any batch.
   */
  public Beyond scan(long offset) throws IOException {
    int sector = header.sectorBytes();
    int chunk = SCAN_BYTES / sector * sector;
    long traceEnd = offset;
    String evidence = null;
    for (long from = offset; from < header.segmentBytes(); from += chunk) {
      int length = (int) Math.min(chunk, header.segmentBytes() - from);
      read(from, length);
      for (int at = 0; at < length; at += sector) {
        Verdict verdict = parse(other, at, from);
        if (isTrace(verdict, at)) {
          traceEnd = from + at + sector;
        }
        if (evidence == null && verdict != Verdict.INVALID && from + at > offset) {
          evidence = evidence(verdict, from + at);
        }
      }
    }
    return new Beyond(evidence, traceEnd);
  }

  /**
   * Whether a write to this segment was in this sector. In a file that is used for the first time
   * all else is zeros. In one that was another segment before, all else is what that left there,
   * and only a block's header tells this segment from it.
   */
  private boolean isTrace(Verdict verdict, int at) {
    return verdict != Verdict.INVALID || header.epoch() == 1 && !isZero(at, header.sectorBytes());
  }

  private String evidence(Verdict verdict, long offset) {
    if (verdict == Verdict.UNKNOWN) {
      return "at byte " + offset + " stands " + other.strangeness();
    }
    return switch (other.type) {
      case BATCH -> "an intact batch begins after it at byte " + offset;
      case FOOTER -> "the segment's footer stands after it at byte " + offset;
      case TRAILER ->
          "the identifier of a finished batch stands at byte "
              + offset
              + " (last record: group "
              + other.group
              + ", index "
              + other.index
              + ", term "
              + other.term
              + ")";
    };
  }

  private boolean isZero(int at, int length) {
    for (int i = at; i < at + length; i += Long.BYTES) {
      if (buffer.getLong(i) != 0) {
        return false;
      }
    }
    return true;
  }

  private void read(long offset, int length) throws IOException {
    if (offset < aheadFrom || offset + length > aheadFrom + ahead.limit()) {
      readAhead(offset, length);
    }
    buffer = ahead.slice((int) (offset - aheadFrom), length);
  }

  /** Reads at least {@code length} bytes. */
  private void readAhead(long offset, int length) throws IOException {
    int wanted = (int) Math.min(Math.max(length, AHEAD_BYTES), header.segmentBytes() - offset);
    // The beginning of a batch has usually been read with its header.
    boolean overlaps = offset >= aheadFrom && offset < aheadFrom + ahead.limit();
    ahead.position(overlaps ? (int) (offset - aheadFrom) : ahead.limit());
    ahead = ahead.capacity() < wanted ? ByteBuffer.allocate(wanted).put(ahead) : ahead.compact();
    aheadFrom = offset;
    ahead.limit(wanted);
    try {
      Damage.read(path, file, ahead, offset + ahead.position());
    } catch (IOException e) {
      // What comes later is not asked for yet, and perhaps never is.
      if (ahead.position() < length) {
        ahead.limit(0);
        throw e;
      }
    }
    ahead.flip();
    if (ahead.limit() < length) {
      throw Damage.at(path, offset, position(offset), "the file ends too early");
    }
  }
}
