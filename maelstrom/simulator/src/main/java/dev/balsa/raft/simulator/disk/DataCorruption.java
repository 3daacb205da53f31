// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Corrupts the data of the main group's entries and snapshots on one disk, and leaves term, vote
 * and entry identities alone. Each fault is tried on a copy of the disk first, so that the caller
 * can refuse it by its effect.
 */
@NullMarked
public final class DataCorruption {
  /** Shorter data is found by chance in other parts of a segment, such as its footer. */
  private static final int MIN_DATA_BYTES = 4;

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
    boolean isIntact = found != null && found.isIntact() && !disk.isDoubtful();
    isPending &= !isIntact;
    mayBeTorn &= !isIntact;
    return found;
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
    Map<Path, Integer> places = new TreeMap<>();
    for (Path segment : Damage.files(disk.files(), SimulatedDisk.SEGMENT_SUFFIX)) {
      int place = onlyPlaceOf(data, disk.files().bytes(segment));
      if (place >= 0) {
        places.put(segment, place);
      }
    }
    boolean isNew = corrupted.add(entry.id());
    boolean isInjected =
        marks.allows(!places.isEmpty(), Withheld.UNLOCATED_ENTRY)
            && inject(
                files ->
                    places.forEach((file, at) -> files.flipBit(file, (long) at * Byte.SIZE + bit)),
                isAllowed);
    if (isNew && !isInjected) {
      corrupted.remove(entry.id());
    }
    return isInjected;
  }

  /** Negative unless the data occurs exactly once: short data can look like part of a record. */
  private static int onlyPlaceOf(byte[] data, byte[] file) {
    int place = -1;
    for (int at = 0; at + data.length <= file.length; at++) {
      if (file[at] == data[0] && Arrays.equals(file, at, at + data.length, data, 0, data.length)) {
        if (place >= 0) {
          return -1;
        }
        place = at;
      }
    }
    return place;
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
    return inject(
        files -> damage.befall(files, snapshots.get(0), SeededRandom.ofSeed(draw)),
        after -> !after.hasSnapshot() && isAllowed.test(after));
  }

  private boolean inject(Consumer<SimulatedFileSystem> fault, Predicate<DiskContents> isAllowed) {
    SimulatedFileSystem copy = disk.files().copy();
    fault.accept(copy);
    DiskContents after = DiskContents.read(copy, owner.observed(), this::wasNeverDurable);
    if (!marks.allows(after != null, Withheld.UNREADABLE_LOG) || !isAllowed.test(after)) {
      return false;
    }
    fault.accept(disk.files());
    isPending = true;
    return true;
  }
}
