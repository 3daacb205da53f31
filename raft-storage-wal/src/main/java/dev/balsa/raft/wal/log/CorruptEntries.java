// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.log;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.log.GroupLog.Place;
import dev.balsa.raft.wal.segment.Findings;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.SegmentTable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries and, with repair on, marks the corrupt ones instead of failing. For any thread.
 *
 * <p>Entries that are no commands are held in memory, so they are never marked.
 */
@NullMarked
public final class CorruptEntries {
  private final boolean repairs;
  private final Groups groups;
  private final SegmentTable segments;
  private final EntryReader reader;

  public CorruptEntries(WalConfig config, Groups groups, SegmentTable segments) {
    this.repairs = config.repair();
    this.groups = groups;
    this.segments = segments;
    this.reader = new EntryReader(segments);
  }

  /** The marked entries of a group, ascending. */
  public List<EntryId> of(long id) {
    synchronized (groups) {
      GroupLog group = groups.get(id);
      return group == null ? List.of() : group.corruptEntries();
    }
  }

  /** Those of them that may be torn. */
  public List<EntryId> tornOf(long id) {
    synchronized (groups) {
      GroupLog group = groups.get(id);
      return group == null ? List.of() : group.tornEntries();
    }
  }

  /**
   * The entries at these places, up to the first corrupt one.
   *
   * @throws CorruptDataException if that is the first
   */
  public List<Entry> read(long id, List<Place> places) throws IOException {
    List<Entry> entries = tryRead(id, places);
    if (entries != null) {
      return entries;
    }
    entries = new ArrayList<>();
    for (Place place : places) {
      Entry entry = readOrMark(id, place);
      if (entry == null) {
        break;
      }
      entries.add(entry);
    }
    if (entries.isEmpty() && isMarked(id, places.get(0))) {
      throw new CorruptDataException(
          "the data of entry " + places.get(0).id() + " of group " + id + " is corrupt", null);
    }
    return entries;
  }

  /** Those of the entries at these places that are intact. */
  List<Entry> readIntact(long id, List<Place> places) throws IOException {
    List<Entry> entries = tryRead(id, places);
    if (entries != null) {
      return entries;
    }
    entries = new ArrayList<>();
    for (Place place : places) {
      Entry entry = readOrMark(id, place);
      if (entry != null) {
        entries.add(entry);
      }
    }
    return entries;
  }

  /** Verifies an entry, if the log still reads it from this position, and marks it if corrupt. */
  public void verify(long id, long index, long position) throws IOException {
    Place place;
    synchronized (groups) {
      GroupLog group = groups.get(id);
      place = group == null ? null : group.place(index);
    }
    if (place != null && place.position() == position) {
      readOrMark(id, place);
    }
  }

  /** Null if repair is on and one of them is corrupt. */
  private @Nullable List<Entry> tryRead(long id, List<Place> places) throws IOException {
    if (!repairs) {
      return reader.read(id, places);
    }
    // A failing sector can take seconds to read, so one that is known is left alone.
    synchronized (groups) {
      for (Place place : places) {
        if (isMarked(id, place)) {
          return null;
        }
      }
    }
    try {
      return reader.read(id, places);
    } catch (FileNotFoundException e) {
      return null;
    } catch (WalException e) {
      if (!e.isDamage()) {
        throw e;
      }
      return null;
    }
  }

  private boolean isMarked(long id, Place place) {
    synchronized (groups) {
      GroupLog group = groups.get(id);
      return group != null && group.isCorrupt(place.id().index());
    }
  }

  /** Null if the entry is corrupt, or no longer at this place. */
  private @Nullable Entry readOrMark(long id, Place place) throws IOException {
    List<Entry> found = tryRead(id, List.of(place));
    if (found != null) {
      return found.isEmpty() ? null : found.get(0);
    }
    long index = place.id().index();
    synchronized (groups) {
      GroupLog group = groups.get(id);
      Segment segment = segments.at(place.position());
      // It may have been repaired, moved or replaced during the read: the new copy is not corrupt.
      if (group == null || segment == null || !place.equals(group.place(index))) {
        return null;
      }
      boolean isNew = !group.isTorn(index) && segments.retireCorrupt(segment);
      Entry kept = group.kept(index);
      if (kept == null && group.markCorrupt(index)) {
        segments.findings().add(Findings.corruptEntry(segment.path(), id, place.id()));
      } else if (kept != null && isNew) {
        segments
            .findings()
            .repairedLocally(
                segment.path()
                    + ": entry "
                    + index
                    + " of group "
                    + id
                    + " is corrupt; it is rewritten from memory");
      }
      return kept;
    }
  }

  /** Those of these entries that are marked and are exactly what the log has acknowledged. */
  List<Entry> replacements(long id, List<Entry> offered) {
    SortedMap<Long, Entry> accepted = new TreeMap<>();
    synchronized (groups) {
      GroupLog group = groups.get(id);
      for (Entry entry : offered) {
        if (group != null && group.isCorrupt(entry.index())) {
          Place place = group.place(entry.index());
          // A peer may hold another entry at this index, or a corrupt copy of its own.
          if (place.id().equals(entry.id())
              && place.type() == entry.type()
              && place.length() == entry.data().length
              && place.crc() == entry.crc()
              && entry.intact()) {
            accepted.put(entry.index(), entry);
          }
        }
      }
    }
    return List.copyOf(accepted.values());
  }
}
