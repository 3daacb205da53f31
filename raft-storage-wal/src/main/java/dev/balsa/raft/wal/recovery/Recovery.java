// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.recovery;

import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.NewerFormatException;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.BatchBuffer;
import dev.balsa.raft.wal.format.Checksums;
import dev.balsa.raft.wal.format.CorruptionErrors;
import dev.balsa.raft.wal.format.Damage;
import dev.balsa.raft.wal.format.RecordCopies;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.log.GroupLog;
import dev.balsa.raft.wal.log.Groups;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.SegmentReader;
import dev.balsa.raft.wal.segment.SegmentReader.Found;
import dev.balsa.raft.wal.segment.SegmentTable;
import dev.balsa.raft.wal.segment.SegmentUsage;
import dev.balsa.raft.wal.segment.SegmentWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the log from its first byte to its last and decides what to make of it. The rule is: go on
 * only with what is understood, and never give up what may have been acknowledged.
 *
 * <p>Every batch is synced before the next is begun, so only the last one can be in doubt. What is
 * not intact is taken for a write that a crash cut short, and trimmed, only if
 *
 * <ol>
 *   <li>it is in the last segment and nothing that was completed stands after it;
 *   <li>its position is not below what some later write knew to be durable;
 *   <li>its second identifier, in another sector, is not there either.
 * </ol>
 *
 * <p>Everything else is damage to what may have been promised, and the log does not open.
 */
public final class Recovery {
  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

  private final WalConfig config;
  private final FileSystem fileSystem;
  private final SegmentTable segments;
  private final SegmentUsage usage;
  private final Groups groups;
  private final Checksums checksums = new Checksums();

  private final RecordCopies copies = new RecordCopies();

  private StorageFile file;
  private SegmentReader reader;
  private long offset;
  private long batches;
  private long digest;

  /** The last batch of the segment: where it begins, and whether its identifier is there. */
  private long lastBatchOffset;

  private boolean lastBatchIdentified;
  private long trimmedBytes;

  public Recovery(WalConfig config, SegmentTable segments, SegmentUsage usage, Groups groups) {
    this.config = config;
    this.fileSystem = config.fileSystem();
    this.segments = segments;
    this.usage = usage;
    this.groups = groups;
  }

  /**
   * Makes the names that were found durable. A process may have died between a rename and its sync;
   * were we to go on with a file that a later power cut takes away, its contents would go with it.
   */
  private void confirmNames() throws IOException {
    fileSystem.syncDirectory(config.directory());
  }

  /** Reads all segments, brings their end in order, and lets {@code writer} go on there. */
  public void recover(List<Segment> found, SegmentWriter writer) throws IOException {
    confirmNames();
    digest = found.get(0).header().digestBefore();
    List<SegmentHeader> headers = found.stream().map(Segment::header).toList();
    RecoveryProgress progress = new RecoveryProgress(config.directory(), headers, LOG::info);
    for (int i = 0; i < found.size(); i++) {
      Segment segment = found.get(i);
      boolean last = i == found.size() - 1;
      segments.add(segment);
      usage.begin(segment.header());
      open(segment);
      try {
        readHead(segment, i == 0);
        Found end = readBatches(segment);
        if (last) {
          endLast(segment, end);
        } else {
          endEarlier(segment, end, found.get(i + 1), i + 2 == found.size());
          file.close();
        }
        progress.read(segment.header());
      } catch (IOException | RuntimeException e) {
        file.close();
        throw e;
      }
    }
    requireAllEntries(found.get(0));
    writer.recordCopies().addAll(copies);
    writer.resume(found.get(found.size() - 1).header(), file, offset, batches, digest);
  }

  public long trimmedBytes() {
    return trimmedBytes;
  }

  private void open(Segment segment) throws IOException {
    file = fileSystem.open(segment.path());
    reader =
        reader == null
            ? new SegmentReader(segment.path(), segment.header(), file)
            : reader.next(segment.path(), segment.header(), file);
    batches = 0;
    lastBatchOffset = 0;
    lastBatchIdentified = true;
  }

  private WalException damage(Segment segment, long at, String reason) {
    return Damage.at(segment.path(), at, segment.header().firstPosition() + at, reason + known());
  }

  /** How far each group's log is intact, for whoever has to judge the damage. */
  private String known() {
    StringBuilder text = new StringBuilder();
    int count = 0;
    for (Map.Entry<Long, GroupLog> group : groups.all().entrySet()) {
      if (count++ == 8) {
        text.append(", and more");
        break;
      }
      text.append(count == 1 ? "; intact before it: " : ", ");
      text.append("group ").append(group.getKey());
      text.append(" up to index ").append(group.getValue().lastIndex());
    }
    return text.toString();
  }

  /**
   * What stands at {@link #offset}.
   *
   * @throws WalException if it is a newer program's, which may still open the log
   */
  private Found look(Segment segment) throws IOException {
    Found found = reader.look(offset);
    if (reader.isUnknown()) {
      throw newer(segment, reader.problem());
    }
    return found;
  }

  private WalException newer(Segment segment, String what) {
    return Damage.newer(segment.path() + " holds at byte " + offset, what);
  }

  /**
   * Reads what a segment's head repeats. The head of the oldest segment is all that is known of
   * what was before; of every other, the segments before are a second copy.
   */
  private void readHead(Segment segment, boolean oldest) throws IOException {
    SegmentHeader header = segment.header();
    offset = header.sectorBytes();
    groups.bootEpoch(Math.max(groups.bootEpoch(), header.bootEpoch()));
    Found head = look(segment);
    if (head == Found.BATCH && reader.batchBytes() == header.headBytes()) {
      replay(segment, (record, payload) -> groups.replayHead(record, payload, oldest));
    } else if (oldest) {
      throw damage(
          segment,
          offset,
          "the hard states at the head of the oldest segment cannot be read ("
              + reader.problem()
              + "), and no other copy tells what came before. This member has forgotten its votes");
    } else {
      LOG.warn(
          "The head of {} cannot be read ({}); the segments before it tell the same",
          segment.path(),
          reader.problem());
      restoreHead(header);
      noteRepair(segment, "the head was corrupt; it was rebuilt from the segments before it");
    }
    offset = header.sectorBytes() + (long) header.headBytes();
  }

  /**
   * Writes a head anew from what the segments before it have told. Were it left as it is, the log
   * would lose its only copy of the hard states when those segments go, and not open again.
   */
  private void restoreHead(SegmentHeader header) throws IOException {
    BatchBuffer head = new BatchBuffer();
    head.begin(header, header.firstPosition() + header.sectorBytes(), header.firstPosition());
    groups.addGroups(head);
    ByteBuffer bytes = head.finish();
    if (bytes.remaining() != header.headBytes()) {
      throw Damage.of("the head of segment " + header.number() + " cannot be written anew");
    }
    copies.writeToTrailer(bytes, header.sectorBytes());
    file.writeFully(bytes, header.sectorBytes());
    try {
      file.force();
    } catch (IOException e) {
      // The cache would show the next start a head that is not on the disk, and nobody would write
      // it once more before the other copy goes.
      file.writeFully(ByteBuffer.allocate(header.sectorBytes()), header.sectorBytes());
      throw e;
    }
  }

  private void noteRepair(Segment segment, String what) {
    if (config.repair()) {
      segments.findings().repairedLocally(segment.path() + ": " + what);
    }
  }

  private void replay(Segment segment, SegmentReader.RecordSink sink) throws WalException {
    try {
      reader.forEachRecord(sink);
    } catch (NewerFormatException e) {
      throw newer(segment, e.getMessage());
    } catch (IllegalStateException | IllegalArgumentException e) {
      // Every byte is as it was written, and still it makes no sense: not for us to guess.
      WalException contradiction =
          damage(segment, offset, "a record contradicts what came before: " + e.getMessage());
      throw CorruptionErrors.withRemedy(contradiction.finding(), e);
    }
  }

  /** Reads batches up to the first place that holds none; says what is there. */
  private Found readBatches(Segment segment) throws IOException {
    while (true) {
      Found found = look(segment);
      if (found != Found.NOTHING && !lastBatchIdentified) {
        throw damage(
            segment, lastBatchOffset, "the identifier of a batch is not intact, and more follows");
      }
      if (found != Found.BATCH) {
        return found;
      }
      replay(segment, groups::replay);
      reader.copyRecordsTo(copies);
      digest = reader.chainedTo(digest);
      batches++;
      lastBatchOffset = offset;
      lastBatchIdentified = reader.isIdentified();
      offset += reader.batchBytes();
    }
  }

  /** A segment that has a successor is complete, up to its footer. */
  private void endEarlier(Segment segment, Found end, Segment next, boolean nextIsLast)
      throws IOException {
    if (end == Found.FOOTER) {
      requireFooterMatches(segment);
      if (nextIsLast) {
        // Like the last batch, it may be in the cache only.
        writeFooter(segment);
      }
      return;
    }
    // The one way to a successor without a footer: a crash between the two. Then the successor has
    // nothing but its head, and this segment is intact to the end that the successor knows.
    boolean interrupted =
        nextIsLast
            && lastBatchIdentified
            && digest == next.header().digestBefore()
            && !reader.isMisplaced()
            && holdsNothingButItsHead(next);
    if (!interrupted) {
      throw damage(segment, offset, reader.problem() + ", though a later segment follows");
    }
    writeFooter(segment);
  }

  private void writeFooter(Segment segment) throws IOException {
    file.writeFully(
        SegmentWriter.footer(segment.header(), offset, batches, digest, checksums), offset);
    file.force();
  }

  private boolean holdsNothingButItsHead(Segment segment) throws IOException {
    SegmentHeader header = segment.header();
    try (StorageFile opened = fileSystem.openForReading(segment.path())) {
      SegmentReader its = new SegmentReader(segment.path(), header, opened);
      long begin = header.sectorBytes() + (long) header.headBytes();
      // A torn or damaged first batch leaves a trace.
      return its.look(begin) == Found.NOTHING && its.scan(begin).traceEnd() == begin;
    }
  }

  private void requireFooterMatches(Segment segment) throws WalException {
    if (reader.footerCount() != batches || reader.footerDigest() != digest) {
      throw damage(
          segment,
          offset,
          "the footer counts "
              + reader.footerCount()
              + " batches with another digest than the "
              + batches
              + " that are there");
    }
  }

  private void endLast(Segment segment, Found end) throws IOException {
    if (end == Found.FOOTER) {
      requireFooterMatches(segment);
      throw Damage.of(
          "segment "
              + (segment.header().number() + 1)
              + " is missing after "
              + segment.path()
              + ", which ends with a footer");
    }
    trimTail(segment);
    confirmLastBatch(segment.header().sectorBytes());
  }

  /** Decides between a write cut short, which goes, and damage, which stays for a person to see. */
  private void trimTail(Segment segment) throws IOException {
    String problem = reader.problem();
    if (reader.isMisplaced()) {
      throw damage(segment, offset, problem);
    }
    SegmentReader.Beyond beyond = reader.scan(offset);
    if (beyond.evidence() == null) {
      requireDurableEnd(segment);
    }
    if (beyond.traceEnd() == offset) {
      return;
    }
    // Were this check gone, a damaged batch that was synced and acknowledged would be dropped as if
    // it had never been: the cluster may count on this member's copy for its commit.
    if (beyond.evidence() != null) {
      throw damage(segment, offset, problem + ", but " + beyond.evidence());
    }
    LOG.warn(
        "{}: a write was cut short at byte {} ({}); {} bytes that were never acknowledged are"
            + " removed",
        segment.path(),
        offset,
        problem,
        beyond.traceEnd() - offset);
    trimmedBytes = beyond.traceEnd() - offset;
    zero(offset, beyond.traceEnd());
  }

  /** A log whose end was zeroed looks like a shorter one, or like one with a torn write. */
  private void requireDurableEnd(Segment segment) throws IOException {
    DurableEnd known = DurableEnd.read(config);
    long end = segment.header().firstPosition() + offset;
    String loss = known == null ? null : known.lossAfter(segment.header(), groups.bootEpoch(), end);
    if (loss != null) {
      throw damage(segment, offset, loss);
    }
  }

  private void zero(long from, long to) throws IOException {
    ByteBuffer zeros = ByteBuffer.allocateDirect((int) Math.min(to - from, 1 << 20));
    for (long at = from; at < to; at += zeros.limit()) {
      zeros.clear().limit((int) Math.min(zeros.capacity(), to - at));
      file.writeFully(zeros, at);
    }
    file.force();
  }

  /**
   * Writes the last batch once more and syncs it. What was read may be in the cache only: the
   * process may have died before its sync, or its sync may have failed, after which the system
   * takes the pages for clean and no later sync would write them.
   */
  private void confirmLastBatch(int sectorBytes) throws IOException {
    if (lastBatchOffset == 0) {
      return;
    }
    if (reader.look(lastBatchOffset) != Found.BATCH) {
      throw new WalException("the last batch read differently the second time");
    }
    ByteBuffer batch = reader.batch();
    int trailer = batch.limit() - sectorBytes;
    // The crash may have come before the first of a batch's two syncs. Its trailer must still not
    // reach the disk before its body.
    file.writeFully(batch.slice(0, trailer), lastBatchOffset);
    file.force();
    file.writeFully(batch.slice(trailer, sectorBytes), lastBatchOffset + trailer);
    file.force();
  }

  private void requireAllEntries(Segment oldest) throws WalException {
    for (Map.Entry<Long, GroupLog> group : groups.all().entrySet()) {
      IndexRange missing = group.getValue().missing();
      if (missing != null) {
        throw Damage.of(
            "entries "
                + missing.first()
                + " to "
                + missing.last()
                + " of group "
                + group.getKey()
                + " are missing: the segments before "
                + oldest.path()
                + " are gone");
      }
    }
  }
}
