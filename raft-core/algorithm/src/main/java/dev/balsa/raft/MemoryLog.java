// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The log, hard state and snapshots of one {@link RawNode}, in memory. For first programs and for
 * tests: a member that loses this object has lost its disk, and must not restart under its id.
 *
 * <p>Pass each Ready's {@code persist()} to {@link #write}, and answer its {@code fetches()} from
 * {@link #read}. To simulate a restart, create another node from {@link #recover}, with a higher
 * {@code bootEpoch}.
 *
 * <p><b>Arrays.</b> Snapshots are copied on their way in and out. Entries are shared, so their
 * payloads must not be modified after {@link #write}.
 *
 * <p><b>Threads.</b> Not thread-safe. One thread at a time may call it, usually the node's.
 */
@NullMarked
public final class MemoryLog {
  /** Consecutive, from {@link #firstIndex} on. */
  private final List<Entry> entries = new ArrayList<>();

  private final TreeMap<EntryId, byte[]> snapshots = new TreeMap<>();
  private SnapshotMetadata snapshot;
  private HardState hardState = HardState.EMPTY;
  private long firstIndex = 1;

  /**
   * Creates an empty log.
   *
   * @param membership {@link Membership#bootstrap} of the same members on every founder of a
   *     cluster, or {@link Membership#NONE} on a member that joins later
   */
  public MemoryLog(Membership membership) {
    snapshot = SnapshotMetadata.bootstrap(membership);
  }

  /**
   * Returns what a {@link RawNode} starts from. If the index of its snapshot is above 0, first
   * restore the state machine from {@link #loadSnapshot}, and pass that index as applied.
   */
  public RecoveredLog recover() {
    List<EntryId> termRuns = new ArrayList<>();
    List<Entry> configurations = new ArrayList<>();
    long term = -1;
    for (Entry entry : entries) {
      if (entry.term() != term) {
        term = entry.term();
        termRuns.add(entry.id());
      }
      if (entry.type() == EntryType.CONFIGURATION) {
        configurations.add(entry);
      }
    }
    return new RecoveredLog(hardState, snapshot, firstIndex, lastIndex(), termRuns, configurations);
  }

  /**
   * Stores what a Ready asks for. It counts as durable on return. A reset or a compaction also
   * deletes the snapshots that are older than its own.
   *
   * @throws IllegalArgumentException if the entries neither continue nor overlap the log, as when a
   *     Ready was skipped. Nothing is stored then
   */
  public void write(Persist persist) {
    requireNoGap(persist);
    if (persist.reset() != null) {
      entries.clear();
      firstIndex = persist.reset().index() + 1;
      setSnapshot(persist.reset());
    }
    if (!persist.entries().isEmpty()) {
      entries.subList(position(persist.entries().get(0).index()), entries.size()).clear();
      entries.addAll(persist.entries());
    }
    if (persist.hardState() != null) {
      hardState = persist.hardState();
    }
    if (persist.compaction() != null) {
      long firstKept = Math.max(firstIndex, persist.compaction().firstIndex());
      entries.subList(0, position(firstKept)).clear();
      firstIndex = firstKept;
      setSnapshot(persist.compaction().snapshot());
    }
  }

  /**
   * Returns entries from the start of {@code range} on: as many as fit into {@code maxBytes} by
   * {@link Entry#bytes()}, and at least one. The list is empty if the log does not hold the first,
   * which is a valid answer to a fetch.
   */
  public List<Entry> read(IndexRange range, int maxBytes) {
    if (range.first() < firstIndex) {
      return List.of();
    }
    List<Entry> found = new ArrayList<>();
    long bytes = 0;
    for (long index = range.first(); index <= Math.min(range.last(), lastIndex()); index++) {
      Entry entry = entries.get(position(index));
      bytes += entry.bytes();
      if (bytes > maxBytes && !found.isEmpty()) {
        break;
      }
      found.add(entry);
    }
    return List.copyOf(found);
  }

  /**
   * Stores the state machine's bytes as of entry {@code id}. Call it before {@link
   * RawNode#compact}, and for a leader's snapshot before {@link RawNode#onSnapshotReceived}.
   */
  public void saveSnapshot(EntryId id, byte[] state) {
    snapshots.put(id, state.clone());
  }

  /** Returns the bytes that were saved under {@code id}, or null if there are none any more. */
  public byte @Nullable [] loadSnapshot(EntryId id) {
    byte[] state = snapshots.get(id);
    return state == null ? null : state.clone();
  }

  /** Entries are found by position, so a gap would make later reads return the wrong ones. */
  private void requireNoGap(Persist persist) {
    if (persist.entries().isEmpty()) {
      return;
    }
    long index = persist.entries().get(0).index();
    long lowest = persist.reset() == null ? firstIndex : persist.reset().index() + 1;
    long highest = persist.reset() == null ? lastIndex() + 1 : lowest;
    if (index < lowest || index > highest) {
      throw new IllegalArgumentException(
          "entries must start at an index from "
              + lowest
              + " to "
              + highest
              + ", but start at "
              + index
              + "; write every Ready once, in order");
    }
  }

  private void setSnapshot(SnapshotMetadata latest) {
    snapshot = latest;
    snapshots.keySet().removeIf(id -> id.index() < latest.index());
  }

  private long lastIndex() {
    return firstIndex + entries.size() - 1;
  }

  private int position(long index) {
    return (int) (index - firstIndex);
  }
}
