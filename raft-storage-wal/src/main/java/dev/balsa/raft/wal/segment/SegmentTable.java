// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.format.SegmentHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * All segments by the log position of their first byte. Changed by the log worker's thread; may be
 * read by others.
 */
public final class SegmentTable {
  private final ConcurrentSkipListMap<Long, Segment> byPosition = new ConcurrentSkipListMap<>();

  private final Findings findings = new Findings();

  /** Segments that begin below this log position are to be emptied and removed. */
  private final AtomicLong retireBelow = new AtomicLong();

  public Findings findings() {
    return findings;
  }

  /** Asks for this segment to be emptied and removed, and so for all before it. Any thread. */
  public void retire(Segment segment) {
    retireBelow.accumulateAndGet(segment.header().endPosition(), Math::max);
  }

  /** Retires a segment, to be set aside in the end; false if that is not new. Any thread. */
  public boolean retireCorrupt(Segment segment) {
    boolean isNew = segment.markCorrupt();
    if (isNew) {
      retire(segment);
    }
    return isNew;
  }

  public boolean isRetiring(Segment segment) {
    return segment.header().firstPosition() < retireBelow.get();
  }

  /** The first segment that begins at or after this log position; null if there is none. */
  public Segment from(long position) {
    Map.Entry<Long, Segment> found = byPosition.ceilingEntry(position);
    return found == null ? null : found.getValue();
  }

  public Segment newest() {
    return byPosition.lastEntry().getValue();
  }

  public void add(Segment segment) {
    byPosition.put(segment.header().firstPosition(), segment);
  }

  /** The segment in which this log position lies, null if it was removed. */
  public Segment at(long position) {
    Map.Entry<Long, Segment> found = byPosition.floorEntry(position);
    return found == null ? null : found.getValue();
  }

  public Segment oldest() {
    return byPosition.firstEntry().getValue();
  }

  public int size() {
    return byPosition.size();
  }

  /** Whether no entry is read from the oldest segment, and it is not the last. */
  public boolean canRemoveOldest(SegmentUsage usage, Spares spares, WalConfig config) {
    return byPosition.size() > 1
        && usage.neededEntries(oldest().header()) == 0
        && !isSecondCopy(oldest(), usage, spares, config);
  }

  /**
   * Plans to remove the oldest segment, which {@link #canRemoveOldest} has allowed.
   *
   * <p>Oldest first, and each durable before the next. Were two removals to reach the disk the
   * other way round, a crash between them would leave a gap, and recovery must refuse a gap.
   */
  public void planRemoval(SegmentUsage usage, IoQueue io, Spares spares, WalConfig config) {
    Segment oldest = oldest();
    SegmentHeader header = oldest.header();
    boolean isCorrupt = oldest.isCorrupt();
    boolean isKept = !isCorrupt && spares.hasRoomFor(header.segmentBytes());
    Path spare = spares.newName();
    io.add(
        () -> {
          if (isKept) {
            oldest.giveAway(spare);
          } else if (isCorrupt) {
            oldest.close();
            SetAside.file(config.fileSystem(), oldest.path(), findings);
          } else {
            oldest.remove();
          }
        });
    io.add(
        () -> {
          config.fileSystem().syncDirectory(config.directory());
          byPosition.remove(header.firstPosition());
          usage.end(header);
          spares.onLogBytes(usage.diskBytes());
          if (isKept) {
            // Not before its old name is gone for good: were it overwritten under that name, a
            // crash would leave a segment of the log with another one's content.
            spares.add(new Spares.Kept(spare, header.epoch(), header.segmentBytes()));
          }
        });
  }

  /**
   * Whether to keep a segment that is not needed. The header and head of a log's only segment have
   * no copy, so one bad sector there would lose the member's state. Two segments are within every
   * disk bound.
   */
  private boolean isSecondCopy(
      Segment oldest, SegmentUsage usage, Spares spares, WalConfig config) {
    return config.repair()
        && byPosition.size() == 2
        && !isRetiring(oldest)
        && usage.diskBytes()
            <= SegmentGrowth.maxBytes(config, oldest.header())
                + SegmentGrowth.maxBytes(config, newest().header())
        && !spares.isFull()
        && !spares.isLow();
  }

  public void close() throws IOException {
    for (Segment segment : byPosition.values()) {
      segment.close();
    }
  }
}
