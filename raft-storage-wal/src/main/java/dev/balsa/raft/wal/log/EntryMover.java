// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.log;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.RecordType;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.log.GroupLog.Found;
import dev.balsa.raft.wal.log.GroupLog.Place;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.SegmentTable;
import dev.balsa.raft.wal.segment.SegmentUsage;
import dev.balsa.raft.wal.segment.SegmentWriter;
import dev.balsa.raft.wal.segment.Spares;
import dev.balsa.raft.wal.segment.WriteSpace;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes entries once more at the log's end, so that a group which hardly moves does not keep old
 * segments for ever.
 *
 * <p>Begins when the log takes more of the disk than it should, and then takes the oldest segment's
 * entries, group by group, a bounded amount with each write. Let the log hold D bytes of which L
 * are needed. To go through all of it copies L bytes and sets D - L free; since {@link
 * #COPY_FACTOR} times as much is copied as is written, D grows meanwhile by no more than a fraction
 * of L. For that and for segments that are not yet full, it begins at half of the way to the bound.
 *
 * <p>An entry is read at its old place until the new one is durable.
 *
 * <p>With repair on it also empties the segments that are retired because of corruption, whatever
 * the log's size. It leaves corrupt entries behind, which keep their segment until they are
 * replaced.
 *
 * <p>Used by the log worker's thread.
 */
public final class EntryMover {
  private static final Logger LOG = LoggerFactory.getLogger(EntryMover.class);

  /** How many bytes are copied for each byte written, at most. */
  private static final int COPY_FACTOR = 2;

  /**
   * What is copied with a write, however short that is, is at least this part of a segment, one in
   * so many.
   */
  private static final int COPIES_PER_SEGMENT = 1024;

  /** How many indexes are looked at with each write. */
  private static final int MAX_LOOKS = 1 << 16;

  /** A group costs as much as this many indexes. */
  private static final int LOOKS_PER_GROUP = 16;

  /** A copy that is not durable yet. */
  private record Move(long id, GroupLog group, long index, long newPosition) {}

  private final WalConfig config;
  private final Groups groups;
  private final SegmentTable segments;
  private final SegmentUsage usage;
  private final CorruptEntries reader;
  private final SegmentWriter writer;
  private final Spares spares;
  private final List<Move> moves = new ArrayList<>();

  // How far the segment has been searched.
  private Segment segment;
  private long nextGroup;
  private long nextIndex;

  /** Entries are not there, or not intact: they are left where they are. */
  private boolean isStuck;

  /** Segments that end at or below this log position may be emptied without waiting for writes. */
  private long reclaimBelow;

  /** With repair on: the segments below this log position hold only corrupt entries. */
  private volatile long searchedBelow;

  /** Retired segments wait for the next write: there was no disk space, or no file handle. */
  private volatile boolean isDeferred;

  public EntryMover(
      WalConfig config,
      Groups groups,
      SegmentTable segments,
      SegmentUsage usage,
      CorruptEntries reader,
      SegmentWriter writer,
      Spares spares) {
    this.config = config;
    this.groups = groups;
    this.segments = segments;
    this.usage = usage;
    this.reader = reader;
    this.writer = writer;
    this.spares = spares;
  }

  /** Whether a retired segment can be emptied or must be left. For any thread. */
  public boolean hasRepairWork() {
    Segment next = segments.from(searchedBelow);
    return !isDeferred && next != null && segments.isRetiring(next);
  }

  /** Whether the last segment is retired, and there is space for a successor. */
  boolean mustRoll() {
    return segments.isRetiring(segments.newest()) && !spares.isFull();
  }

  /** The retired segment to be emptied next; null if there is none. */
  private Segment nextRetired() {
    Segment next = segments.from(searchedBelow);
    return next != segments.newest() && segments.isRetiring(next) ? next : null;
  }

  /** Whether a write that only copies entries out of a retired segment is worth it now. */
  boolean mayRepair() {
    if (!hasRepairWork()) {
      return false;
    }
    isDeferred = nextRetired() == null || affordableBytes() <= 0;
    return !isDeferred;
  }

  /** Adds intact copies of corrupt entries to what is being written. */
  void replace(long id, List<Entry> offered) {
    int bytes = 0;
    for (Entry entry : reader.replacements(id, offered)) {
      // A copy that waited for space would hold up the compaction that frees it.
      if (isAffordable(bytes, entry.data().length)) {
        bytes += add(id, groups.get(id), entry);
      }
    }
  }

  private boolean isNeeded() {
    if (segments.oldest().header().firstPosition() < searchedBelow) {
      return false;
    }
    long slack = (config.diskSegments() - 2L) * spares.segmentBytes();
    if (usage.diskBytes() <= slack || segments.size() == 1) {
      return false;
    }
    long needed = usage.neededShare();
    return usage.diskBytes() > needed + needed / 2 * (config.diskFactor() - 1) + slack;
  }

  /** The log has been compacted. One pass over it is allowed, so that reclaiming ends. */
  void onCompaction() {
    reclaimBelow = writer.durablePosition();
  }

  /** Whether a write that holds nothing but copies is worth it now. */
  boolean mayReclaim() {
    return !isStuck
        && segments.oldest().header().endPosition() <= reclaimBelow
        && isNeeded()
        && affordableBytes() > 0;
  }

  /**
   * On a disk that is nearly full, copies must fit into the files that exist, with space to spare.
   */
  private long affordableBytes() {
    if (!spares.isFull() && !spares.isLow()) {
      return config.batchBytes();
    }
    long space = writer.bytesLeft() + spares.readyBytes();
    return Math.min(config.batchBytes(), (space - 2L * WriteSpace.compactionBytes(config)) / 4);
  }

  /** Adds copies to what is being written, which is this long. */
  void plan(long writtenBytes) {
    isDeferred = false;
    Segment retired = nextRetired();
    if (retired == null && (isStuck || !isNeeded())) {
      return;
    }
    Segment oldest = retired == null ? segments.oldest() : retired;
    if (segment != oldest) {
      segment = oldest;
      nextGroup = Long.MIN_VALUE;
      nextIndex = 0;
    }
    long budget = Math.max(spares.segmentBytes() / COPIES_PER_SEGMENT, COPY_FACTOR * writtenBytes);
    try {
      copy((int) Math.max(0, Math.min(affordableBytes(), budget)));
    } catch (WalException | FileNotFoundException e) {
      isStuck = true;
      isDeferred = true;
      LOG.warn("{} cannot be given up: what is needed of it cannot be read", segment.path(), e);
    } catch (IOException e) {
      // Too many open files, say. The next write tries it again.
      reclaimBelow = 0;
      isDeferred = true;
      LOG.debug("{} cannot be opened now", segment.path(), e);
    }
  }

  private void copy(int maxBytes) throws IOException {
    int bytes = 0;
    int looks = 0;
    Map.Entry<Long, GroupLog> group = groups.from(nextGroup);
    while (group != null && bytes < maxBytes && looks < MAX_LOOKS) {
      if (group.getKey() != nextGroup) {
        nextGroup = group.getKey();
        nextIndex = 0;
      }
      SegmentHeader header = segment.header();
      long from = Math.max(nextIndex, group.getValue().firstIndex());
      Found found =
          group
              .getValue()
              .find(
                  from,
                  header.firstPosition(),
                  header.endPosition(),
                  maxBytes - bytes,
                  MAX_LOOKS - looks);
      if (!found.places().isEmpty() && !isAffordable(bytes, found.places().get(0).length())) {
        // The search returns at least one entry. A copy that waited for a new segment would hold
        // up the compaction that frees one. This group's next snapshot makes the copy unnecessary.
        reclaimBelow = 0;
        isDeferred = true;
        return;
      }
      bytes += copy(nextGroup, group.getValue(), found.places());
      looks += (int) (found.next() - from) + LOOKS_PER_GROUP;
      nextIndex = found.next();
      if (found.isEnd()) {
        group = groups.from(nextGroup + 1);
      }
    }
    if (group == null && config.repair()) {
      searchedBelow = segment.header().endPosition();
    }
  }

  private boolean isAffordable(int bytesSoFar, int length) {
    return (!spares.isFull() && !spares.isLow()) || bytesSoFar + (long) length <= affordableBytes();
  }

  private int copy(long id, GroupLog group, List<Place> places) throws IOException {
    int bytes = 0;
    for (Entry entry : reader.readIntact(id, places)) {
      bytes += add(id, group, entry);
    }
    return bytes;
  }

  private int add(long id, GroupLog group, Entry entry) {
    int length = entry.data().length;
    long position = writer.batchFor(length).add(RecordType.MOVED, id, entry);
    moves.add(new Move(id, group, entry.index(), position));
    return (int) SegmentUsage.entryBytes(length);
  }

  /** Reports the planned copies of entries that are held in memory. */
  void reportMoves(StateCopies copies) {
    for (Move move : moves) {
      Entry kept = move.group.kept(move.index);
      if (kept != null) {
        copies.onEntries(move.id, List.of(kept));
      }
    }
  }

  /** What was planned is durable. Nothing else was written since, so each entry is still there. */
  void onDurable() {
    synchronized (groups) {
      moves.forEach(move -> move.group.relocate(move.index, move.newPosition));
    }
    moves.clear();
  }
}
