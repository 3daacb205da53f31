// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Corrupts the data of the main group's entries and snapshots on one disk, and leaves term, vote
 * and entry identities alone. The caller can refuse a fault by its effect. That effect is
 * predicted, and not tried on the log: a log that wrongly gave up would otherwise never get the
 * fault.
 */
@NullMarked
public final class DataCorruption {
  /** Shorter data is found by chance in other parts of a segment, such as its footer. */
  private static final int MIN_DATA_BYTES = 4;

  /** Longer than any number in a record. */
  private static final int MIN_UNIQUE_BYTES = 16;

  private final SimulatedDisk disk;
  private final DiskOwner owner;
  private final Marks marks;

  /** Whether something may still be corrupt. If not, the disk need not be read. */
  private boolean isPending;

  /** The same for an entry that a power cut has torn, which excuses no failure. */
  private boolean mayBeTorn;

  /** The entries that were corrupted after they were durable, although they may look torn. */
  private final Set<EntryId> corrupted = new TreeSet<>();

  DataCorruption(SimulatedDisk disk, DiskOwner owner, Marks marks) {
    this.disk = disk;
    this.owner = owner;
    this.marks = marks;
  }

  /** Whether something may be corrupt or torn; does not read the disk. */
  public boolean isPending() {
    return isPending || mayBeTorn;
  }

  boolean mayBeCorrupt() {
    return isPending;
  }

  void onReordered() {
    mayBeTorn = true;
  }

  private boolean wasNeverDurable(EntryId torn) {
    return !disk.isDoubtful() && !corrupted.contains(torn);
  }

  void setPending(boolean pending) {
    isPending = pending;
  }

  /** What a start would find now; null if it would find no log, or one that has lost its state. */
  public @Nullable DiskContents contents() {
    MemberLog acknowledged = owner.observed().acknowledged();
    if (acknowledged == null) {
      return null;
    }
    if (!isPending()) {
      return new DiskContents(acknowledged, List.of(), List.of(), true);
    }
    DiskContents found =
        DiskContents.read(disk.files().copy(), owner.observed(), this::wasNeverDurable);
    if (found != null && !disk.isDoubtful()) {
      found = withCoveredEntries(found, acknowledged);
    }
    boolean isIntact = found != null && found.isIntact() && !disk.isDoubtful();
    isPending &= !isIntact;
    mayBeTorn &= !isIntact;
    return found;
  }

  /**
   * A start drops a corrupt entry that an intact snapshot covers. Until that start, the entry is
   * still corrupt on the disk, and must not count as a copy when the snapshot is corrupted too.
   */
  private DiskContents withCoveredEntries(DiskContents found, MemberLog acknowledged) {
    List<EntryId> dropped =
        corrupted.stream()
            .filter(id -> id.index() >= acknowledged.firstIndex())
            .filter(id -> id.index() < found.log().firstIndex())
            .toList();
    if (dropped.isEmpty()) {
      return found;
    }
    boolean isSameLog =
        acknowledged.lastIndex() == found.log().lastIndex()
            && acknowledged.snapshot().equals(found.log().snapshot());
    return new DiskContents(
        isSameLog ? acknowledged : found.log(),
        Stream.concat(dropped.stream(), found.corrupt().stream()).toList(),
        found.unfinished(),
        found.hasSnapshot());
  }

  /** A last batch with corrupt data and a corrupt trailer looks like a torn write. */
  boolean hasCorruptEntries() {
    DiskContents found = isPending() ? contents() : null;
    return found != null && !found.corrupt().isEmpty();
  }

  /** Flips a bit in each stored copy of this entry's data. Returns whether it did. */
  public boolean corruptEntry(Entry entry, SeededRandom chance, Predicate<DiskContents> isAllowed) {
    byte[] data = entry.data();
    if (!marks.allows(data.length >= MIN_DATA_BYTES, Withheld.UNLOCATED_ENTRY)
        || !marks.allows(!disk.isDoubtful(), Withheld.SECOND_DISK_FAULT)) {
      return false;
    }
    int bit = chance.below(data.length * Byte.SIZE);
    List<Place> places = Place.allOf(data, disk.files());
    DiskContents before =
        marks.allows(areCopiesOf(entry, places), Withheld.UNLOCATED_ENTRY) ? readable() : null;
    if (before == null
        || !marks.allows(!before.corrupt().contains(entry.id()), Withheld.SECOND_DISK_FAULT)
        || !isAllowed.test(before.withCorrupt(entry.id()))) {
      return false;
    }
    places.forEach(place -> place.flipBit(disk.files(), bit));
    corrupted.add(entry.id());
    isPending = true;
    return true;
  }

  /**
   * A repair leaves copies of an entry in several segments. A match that is another entry, or part
   * of a record, would make the predicted effect wrong.
   */
  private boolean areCopiesOf(Entry entry, List<Place> places) {
    if (places.size() <= 1) {
      return !places.isEmpty();
    }
    MemberLog log = owner.observed().acknowledged();
    String data = new String(entry.data(), ISO_8859_1);
    return data.length() >= MIN_UNIQUE_BYTES
        && places.stream().map(Place::segment).distinct().count() == places.size()
        && LongStream.rangeClosed(log.firstIndex(), log.lastIndex())
            .filter(index -> index != entry.id().index())
            .noneMatch(index -> new String(log.entry(index).data(), ISO_8859_1).contains(data));
  }

  /** Corrupts or removes the snapshot that the log begins with. Returns whether it did. */
  public boolean corruptSnapshot(
      Damage damage, SeededRandom chance, Predicate<DiskContents> isAllowed) {
    String prefix = HexFormat.of().toHexDigits(Observed.GROUP) + "-";
    List<Path> snapshots =
        Damage.files(disk.files(), Damage.SNAPSHOT_SUFFIX).stream()
            .filter(file -> file.getFileName().toString().startsWith(prefix))
            .toList();
    // Of several, another one than the log's could be needed later.
    if (snapshots.isEmpty() || !marks.allows(snapshots.size() == 1, Withheld.SEVERAL_SNAPSHOTS)) {
      return false;
    }
    long draw = chance.nextLong();
    DiskContents before = readable();
    if (before == null
        || before.log().snapshot().index() == 0
        || !isAllowed.test(before.withoutSnapshot())) {
      return false;
    }
    damage.befall(disk.files(), snapshots.get(0), SeededRandom.ofSeed(draw));
    isPending = true;
    return true;
  }

  /** As {@link #contents}, and counts the fault as withheld if there are none. */
  private @Nullable DiskContents readable() {
    DiskContents found = contents();
    return marks.allows(found != null, Withheld.UNREADABLE_LOG) ? found : null;
  }
}
