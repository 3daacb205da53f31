// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.log;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.wal.format.GroupState;
import dev.balsa.raft.wal.log.GroupLog.Place;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What is known of one group while a log with unreadable parts is replayed.
 *
 * <p>A gap may hide any record, so after one nothing is certain until a later record states it
 * again:
 *
 * <ul>
 *   <li>term and vote: HARD_STATE or a head;
 *   <li>the last entry: ENTRY, TRUNCATE, RESET or a head;
 *   <li>an earlier entry: it was committed, or the log is shown to hold a later entry of the same
 *       term as it or one of its successors. By the Log Matching Property (Raft, section 5.3) it
 *       cannot have been replaced then.
 * </ul>
 *
 * <p>A method throws {@link IllegalStateException} if its record contradicts what is certain.
 */
@NullMarked
public final class SalvagedGroup {
  /** An entry; {@code data} is kept unless it is a command, and is null if it is corrupt. */
  static final class Stored {
    private final Place place;
    private byte @Nullable [] data;

    /** The gap that made it doubtful. Entries with the same one were in the log together. */
    private int gap;

    /** Whether its data is corrupt, and may never have been durable. */
    private boolean isTorn;

    Stored(Place place, byte @Nullable [] data) {
      this.place = place;
      this.data = data;
    }
  }

  private HardState hardState = HardState.EMPTY;
  private boolean isHardStateCertain;
  private @Nullable SnapshotMetadata snapshot;
  private long first = 1;
  private EntryId last = EntryId.ZERO;
  private boolean isLastCertain;
  private int gaps;

  private final TreeMap<Long, Stored> entries = new TreeMap<>();

  /** Entries that a gap may have replaced. */
  private final TreeMap<Long, Stored> doubtful = new TreeMap<>();

  /** Set by {@link #settle}: the snapshot and the first index that the log goes on with. */
  private Persist.@Nullable Compaction settled;

  public HardState hardState() {
    return hardState;
  }

  public EntryId last() {
    return last;
  }

  public long first() {
    return first;
  }

  /** The last configuration seen, with the id of what held it; null if there is none. */
  public @Nullable SnapshotMetadata configuration() {
    for (TreeMap<Long, Stored> stored : List.of(entries, doubtful)) {
      for (Stored entry : stored.descendingMap().values()) {
        EntryId id = entry.place.id();
        if (entry.place.type() == EntryType.CONFIGURATION
            && entry.data != null
            && (snapshot == null || id.index() > snapshot.index())) {
          return new SnapshotMetadata(id, MembershipCodec.decode(id, entry.data));
        }
      }
    }
    return snapshot;
  }

  void onGap() {
    isHardStateCertain = false;
    isLastCertain = false;
    SortedMap<Long, Stored> uncommitted = entries.tailMap(hardState.commit(), false);
    gaps++;
    uncommitted.values().forEach(entry -> entry.gap = gaps);
    doubtful.putAll(uncommitted);
    uncommitted.clear();
  }

  /** Whether a MOVED record for this index could be in the segment that begins here. */
  boolean mayHaveMoved(long index, long segmentPosition) {
    Stored entry = entries.getOrDefault(index, doubtful.get(index));
    return entry == null
        ? index >= first && (index <= last.index() || !isLastCertain)
        : entry.place.position() < segmentPosition;
  }

  void onState(GroupState state) {
    require(!isLastCertain || last.equals(state.last()), "a head ends the log at " + state.last());
    onHardState(state.hardState());
    onTruncate(state.last());
    onCompact(state.snapshot(), state.firstIndex());
  }

  void onHardState(HardState state) {
    boolean keepsVote = hardState.votedFor() == 0 || hardState.votedFor() == state.votedFor();
    if (state.term() < hardState.term() || (state.term() == hardState.term() && !keepsVote)) {
      throw new IllegalStateException(state + " after " + hardState);
    }
    hardState = state;
    isHardStateCertain = true;
  }

  void onEntry(Stored entry) {
    EntryId id = entry.place.id();
    if (isLastCertain && (id.index() != last.index() + 1 || id.term() < last.term())) {
      throw new IllegalStateException("entry " + id + " after " + last);
    }
    if (!isLastCertain) {
      onTruncate(id);
    }
    last = id;
    entries.put(id.index(), entry);
  }

  void onTorn(long index) {
    Objects.requireNonNull(entries.get(index)).isTorn = true;
  }

  void onMoved(Stored entry) {
    long index = entry.place.id().index();
    confirm(entry.place.id());
    doubtful.remove(index);
    Stored before = entries.get(index);
    if (before != null) {
      require(
          before.place.id().equals(entry.place.id()) && before.place.crc() == entry.place.crc(),
          "a moved entry was another before");
      // It was repaired, and may have been acknowledged since.
      before.isTorn = false;
    }
    if (before == null || entry.data != null) {
      entries.put(index, entry);
    }
  }

  /** A second copy of a configuration replaces corrupt data, if it has the recorded checksum. */
  void onCopy(EntryId id, byte[] data) {
    Stored entry = entries.getOrDefault(id.index(), doubtful.get(id.index()));
    if (entry != null && entry.place.id().equals(id) && entry.place.crc() == Entry.checksum(data)) {
      entry.data = data;
    }
  }

  void onTruncate(EntryId newLast) {
    confirm(newLast);
    entries.tailMap(newLast.index(), false).clear();
    doubtful.tailMap(newLast.index(), true).clear();
    last = newLast;
    isLastCertain = true;
  }

  void onReset(SnapshotMetadata installed) {
    onTruncate(installed.id());
    onCompact(installed, installed.index() + 1);
  }

  void onCompact(SnapshotMetadata taken, long newFirst) {
    confirm(taken.id());
    snapshot = taken;
    first = newFirst;
    entries.headMap(newFirst).clear();
    doubtful.headMap(newFirst).clear();
  }

  /** The log holds this entry now. */
  private void confirm(EntryId held) {
    for (Stored entry : doubtful.headMap(held.index(), true).descendingMap().values()) {
      EntryId id = entry.place.id();
      if (id.term() == held.term()) {
        // Not those of an earlier gap, which may have replaced them.
        SortedMap<Long, Stored> upTo = doubtful.headMap(id.index(), true);
        upTo.values().stream()
            .filter(other -> other.gap == entry.gap)
            .forEach(other -> entries.put(other.place.id().index(), other));
        upTo.values().removeIf(other -> other.gap == entry.gap);
      }
      if (id.term() <= held.term()) {
        return;
      }
    }
  }

  /**
   * Decides what the group goes on with, at the end of the log.
   *
   * @param files the group's finished snapshot files, oldest first
   * @param holdsState whether the snapshot with this id can replace the entries that it covers
   * @return what is uncertain, or null if nothing is
   */
  @Nullable String settle(List<SnapshotMetadata> files, Predicate<EntryId> holdsState) {
    if (!isHardStateCertain) {
      return "no later record repeats its term and vote";
    }
    if (!isLastCertain) {
      return "no later record shows where its log ends";
    }
    SnapshotMetadata base = snapshot;
    // The record of the latest snapshot may be in a gap, and the one before it deleted.
    if (base == null || !files.contains(base) || highestUnusable() > base.index()) {
      for (SnapshotMetadata file : files) {
        if ((base == null || file.index() > base.index()) && isPrefix(file.id())) {
          base = file;
        }
      }
    }
    if (base == null) {
      return "its first configuration is unreadable, and it has no snapshot";
    }
    long unusable = highestUnusable();
    if (unusable > base.index()) {
      return entries.containsKey(unusable)
          ? "the configuration in entry " + unusable + " is corrupt"
          : "entry " + unusable + " is above its snapshot, and its record is lost or unconfirmed";
    }
    long corrupt = highestCorruptUpTo(base.index());
    // Dropping a corrupt entry drops all earlier ones, which may be the group's last intact copies.
    // Without proof that the snapshot replaces them, it stays in the log, marked as corrupt.
    long dropped = corrupt > unusable && holdsState.test(base.id()) ? corrupt : unusable;
    settled = new Persist.Compaction(base, Math.max(first, dropped + 1));
    return null;
  }

  /** Whether the log continues this snapshot. One that was received but never installed may not. */
  private boolean isPrefix(EntryId id) {
    return id.index() <= last.index()
        && (id.index() <= hardState.commit()
            || id.equals(last)
            || hasTerm(id.index(), id.term())
            || hasTerm(id.index() + 1, id.term()));
  }

  private boolean hasTerm(long index, long term) {
    Stored entry = entries.get(index);
    return entry != null && entry.place.id().term() == term;
  }

  /** The highest index that the log cannot go on holding. */
  private long highestUnusable() {
    long at = last.index();
    for (; at >= first; at--) {
      Stored entry = entries.get(at);
      // The core needs every configuration above the snapshot before it can start.
      if (entry == null || (entry.data == null && entry.place.type() == EntryType.CONFIGURATION)) {
        break;
      }
    }
    return at;
  }

  /** The highest index up to this one whose data is corrupt, or 0. */
  private long highestCorruptUpTo(long index) {
    return entries.headMap(index, true).descendingMap().values().stream()
        .filter(entry -> entry.data == null)
        .mapToLong(entry -> entry.place.id().index())
        .findFirst()
        .orElse(0);
  }

  /** The needed entries that are corrupt and not torn, after {@link #settle}. */
  List<Place> corrupt() {
    return entries.tailMap(Objects.requireNonNull(settled).firstIndex()).values().stream()
        .filter(entry -> entry.data == null && !entry.isTorn)
        .map(entry -> entry.place)
        .toList();
  }

  /**
   * Adds the group as the records describe it, after {@link #settle}. What {@code settle} changed
   * is left to a COMPACT record, or the next head would disagree with the segments before it.
   *
   * @return that compaction; null if none is needed
   */
  Persist.@Nullable Compaction restore(long id, Groups groups) {
    Persist.Compaction goal = Objects.requireNonNull(settled);
    SnapshotMetadata recorded = snapshot == null ? goal.snapshot() : snapshot;
    GroupLog group = groups.restore(id, new GroupState(hardState, recorded, first, last));
    entries.headMap(goal.firstIndex()).clear();
    while (!entries.isEmpty()) {
      Stored entry = entries.pollFirstEntry().getValue();
      Place place = entry.place;
      group.move(place.id(), place.position(), place.length(), place.crc());
      if (entry.isTorn) {
        group.markTorn(place.id().index());
      } else if (entry.data == null) {
        group.markCorrupt(place.id().index());
      } else if (place.type() != EntryType.NORMAL) {
        group.keep(new Entry(place.id(), place.type(), entry.data, place.crc()));
      }
    }
    return goal.equals(new Persist.Compaction(recorded, first)) ? null : goal;
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalStateException(problem);
    }
  }
}
