// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.format.BatchBuffer;
import dev.balsa.raft.wal.format.Payloads;
import dev.balsa.raft.wal.format.RecordWriter;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * An upper estimate of the new segments that a write needs, packed as {@link SegmentWriter} does.
 * It includes space after the write for compaction records, so that those never wait for a segment.
 */
@NullMarked
public final class WriteSpace {
  private static final int COMPACTION_SHARE = 8;
  private static final int MAX_COMPACTION_BYTES = 1 << 20;

  private final WalConfig config;

  private final int segmentBytes;

  /** What a new segment has for batches. */
  private final long capacity;

  private long left;
  private long bodyBytes;
  private int segments;
  private long oversizeBytes;

  /**
   * Estimates these writes.
   *
   * @param left what the current segment has for batches, in bytes
   * @param headBytes the length of its head
   * @param segmentBytes the size of the next segments
   */
  public WriteSpace(
      WalConfig config, long left, int headBytes, int segmentBytes, List<GroupWrite> writes) {
    this.config = config;
    this.left = left;
    this.segmentBytes = segmentBytes;
    this.capacity = segmentBytes - 2L * config.sectorBytes() - headBytes;
    boolean hasCommands = false;
    for (int i = 0; i < writes.size(); i++) {
      hasCommands |= add(writes.get(i).persist());
    }
    endBatch();
    // Votes and a new leader's first entry may use half of it: they keep the cluster alive.
    if (this.left < compactionBytes(config) / (hasCommands ? 1 : 2)) {
      segments++;
    }
  }

  /** The space that is kept for compaction records, in bytes. */
  public static int compactionBytes(WalConfig config) {
    return Math.min(config.segmentBytes() / COMPACTION_SHARE, MAX_COMPACTION_BYTES);
  }

  /** How many segments of the usual size are needed. */
  public int segments() {
    return segments;
  }

  /** The size of the larger segments that are needed for entries that fit into no other. */
  public long oversizeBytes() {
    return oversizeBytes;
  }

  /** Returns whether there is a command among the entries. */
  private boolean add(Persist persist) {
    if (persist.reset() != null) {
      addRecord(Payloads.ofSnapshot(persist.reset()).length);
    }
    // A truncation and a hard state.
    addRecord(RecordWriter.MAX_BYTES + Long.BYTES);
    boolean hasCommands = false;
    List<Entry> entries = persist.entries();
    for (int i = 0; i < entries.size(); i++) {
      addRecord(entries.get(i).data().length);
      hasCommands |= entries.get(i).type() == EntryType.NORMAL;
    }
    if (persist.compaction() != null) {
      addRecord(Payloads.ofSnapshot(persist.compaction().snapshot()).length + Long.BYTES);
    }
    return hasCommands;
  }

  private void addRecord(int payloadBytes) {
    long bytes = (long) payloadBytes + RecordWriter.MAX_BYTES;
    if (bodyBytes + bytes > config.batchBytes() || onDisk(bodyBytes + bytes) > left) {
      endBatch();
      if (onDisk(bytes) > Math.max(left, capacity)) {
        oversizeBytes += onDisk(bytes) + segmentBytes - capacity;
        left = 0;
        return;
      }
      if (onDisk(bytes) > left) {
        segments++;
        left = capacity;
      }
    }
    bodyBytes += bytes;
  }

  private void endBatch() {
    left -= bodyBytes == 0 ? 0 : onDisk(bodyBytes);
    bodyBytes = 0;
  }

  private long onDisk(long body) {
    return BatchBuffer.batchBytes(body, config.sectorBytes());
  }
}
