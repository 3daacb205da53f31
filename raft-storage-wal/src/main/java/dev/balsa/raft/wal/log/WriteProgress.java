// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.log;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.segment.IoQueue;
import dev.balsa.raft.wal.segment.NoRoomException;
import dev.balsa.raft.wal.segment.SegmentTable;
import dev.balsa.raft.wal.segment.SegmentUsage;
import dev.balsa.raft.wal.segment.SegmentWriter;
import dev.balsa.raft.wal.segment.Spares;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write that is under way, as a sequence of I/Os: what one has to wait for happens in {@link
 * #advance} alone, one I/O at a time.
 *
 * <p>A group's write is planned when all before it has been done. So what lies ready in memory for
 * the disk is one group's write at most, and not everything that waits.
 *
 * <p>Used by the log worker's thread.
 */
public final class WriteProgress {
  private static final Logger LOG = LoggerFactory.getLogger(WriteProgress.class);

  /** Commands wait behind each deletion, which took 90 ms for 64 MiB on ext4 with discard. */
  private static final int MAX_REMOVALS = 2;

  private final WalConfig config;
  private final Groups groups;
  private final GroupRecords records;
  private final SegmentWriter writer;
  private final EntryMover mover;
  private final SegmentTable segments;
  private final SegmentUsage usage;
  private final Spares spares;
  private final IoQueue io;
  private final StateCopies copies;

  private List<GroupWrite> writes = List.of();
  private int planned;
  private int removalsLeft;
  private boolean syncs;
  private boolean flushed = true;
  private long bytesBefore;

  /** The write consists of copies alone. */
  private boolean isReclaim;

  private NoRoomException noRoom;

  private interface Step {
    void plan() throws IOException;
  }

  /**
   * The steps of {@link #plan}. The JIT compiler does not inline a call with this many targets, so
   * a rare branch, such as a new segment, makes it recompile one step instead of all.
   */
  private final Step[] steps = {this::planWrites, this::planFlush, this::planRemoval};

  public WriteProgress(
      WalConfig config,
      Groups groups,
      GroupRecords records,
      SegmentWriter writer,
      EntryMover mover,
      SegmentTable segments,
      SegmentUsage usage,
      Spares spares,
      IoQueue io) {
    this.config = config;
    this.groups = groups;
    this.records = records;
    this.writer = writer;
    this.mover = mover;
    this.segments = segments;
    this.usage = usage;
    this.spares = spares;
    this.io = io;
    this.copies = new StateCopies(config, groups, writer, spares);
  }

  public void begin(List<GroupWrite> newWrites) {
    writes = newWrites;
    planned = 0;
    removalsLeft = MAX_REMOVALS;
    syncs = false;
    flushed = false;
    noRoom = null;
    bytesBefore = writer.plannedBytes();
    isReclaim = false;
    boolean compactsOnly = true;
    for (int i = 0; i < writes.size(); i++) {
      Persist persist = writes.get(i).persist();
      boolean shrinks = persist.reset() != null || persist.compaction() != null;
      syncs |= shrinks || persist.mustSync() || !persist.entries().isEmpty();
      compactsOnly &= persist.compaction() != null && persist.entries().isEmpty();
      copies.onEntries(writes.get(i).group(), persist.entries());
      if (shrinks) {
        mover.onCompaction();
        copies.onCompaction();
      }
    }
    writer.urgent(compactsOnly);
  }

  /** Begins a write that creates and deletes groups. */
  public void beginChanges(List<GroupChange> changes) {
    begin(List.of());
    syncs = true;
    // Deletions free space, so they may use what is kept for compactions.
    writer.urgent(changes.stream().allMatch(change -> change.first() == null));
    for (GroupChange change : changes) {
      records.add(change, groups);
      if (change.first() == null) {
        mover.onCompaction();
      }
    }
  }

  /** Lets the current write remove every segment that is no longer needed. */
  public void liftRemovalLimit() {
    removalsLeft = Integer.MAX_VALUE;
  }

  /**
   * Begins to remove segments, or else to copy entries out of the oldest, or else to delete a spare
   * file; false if none of that is needed.
   */
  public boolean beginReclaim(boolean releaseUnused) {
    if (segments.canRemoveOldest(usage, spares, config)) {
      // The write that freed them was synced. This slice writes nothing, so it needs no space.
      begin(List.of());
      syncs = true;
      flushed = true;
      return true;
    }
    boolean rolls = mover.mustRoll();
    if (!rolls && !mover.mayRepair() && !mover.mayReclaim()) {
      syncs = false;
      return releaseUnused && spares.planRelease(io);
    }
    begin(List.of());
    isReclaim = true;
    syncs = true;
    if (rolls) {
      writer.rollNow();
    }
    return true;
  }

  /** Begins a write of intact copies of corrupt entries. */
  public void beginRepair(long group, List<Entry> entries) {
    begin(List.of());
    syncs = true;
    mover.replace(group, entries);
  }

  /** Plans what is left to be written when the log is closed. */
  public void planClose() {
    copies.maybePlan(true);
  }

  /** Does the next I/O; true if nothing is left to be done. */
  public boolean advance() throws IOException {
    plan();
    if (io.isEmpty()) {
      return true;
    }
    boolean isWaiting = noRoom != null;
    noRoom = null;
    try {
      io.performNext();
    } catch (NoRoomException e) {
      if (!isWaiting) {
        LOG.warn("{}: a write waits, and all behind it: {}", config.directory(), e.getMessage());
      }
      // Not the end of the log: what it holds is as it was, and the file is asked for again.
      noRoom = e;
      return false;
    }
    plan();
    return io.isEmpty();
  }

  /** Why the last I/O was not done, and is still the next: there is no room; else null. */
  public NoRoomException noRoom() {
    return noRoom;
  }

  /** Goes on with planning until there is something to do to the disk. */
  private void plan() throws IOException {
    for (int i = 0; i < steps.length && io.isEmpty(); i++) {
      steps[i].plan();
    }
  }

  private void planWrites() throws IOException {
    synchronized (groups) {
      while (io.isEmpty() && planned < writes.size()) {
        GroupWrite write = writes.get(planned++);
        GroupLog group = groups.get(write.group());
        if (group == null) {
          throw new WalException("group " + write.group() + " was never bootstrapped");
        }
        records.add(write.group(), group, write.persist(), syncs);
      }
    }
  }

  private void planFlush() throws IOException {
    if (!flushed) {
      flushed = true;
      writes = List.of();
      planned = 0;
      if (syncs) {
        mover.plan(isReclaim ? config.segmentBytes() / 2 : writer.plannedBytes() - bytesBefore);
        writer.flush();
        mover.reportMoves(copies);
        copies.maybePlan(false);
      }
    }
  }

  private void planRemoval() throws IOException {
    if (syncs) {
      // Only now: what makes a segment needless is durable.
      mover.onDurable();
      if (segments.canRemoveOldest(usage, spares, config)
          && (removalsLeft-- > 0 || spares.isLow() || spares.isFull())) {
        segments.planRemoval(usage, io, spares, config);
      }
    }
  }
}
