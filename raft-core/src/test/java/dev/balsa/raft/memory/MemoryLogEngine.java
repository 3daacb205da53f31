// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.memory;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.StorageFinding;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A log engine in memory: what every durable one is compared with, and what tests of the host run
 * on. Everything written counts as durable at once; {@link #reopen} is a restart.
 */
public final class MemoryLogEngine implements LogEngine {
  /** One group's log. Invariant: {@code entries} are consecutive and start at {@code first}. */
  private static final class Group {
    private SnapshotMetadata snapshot;
    private HardState hardState = HardState.EMPTY;
    private long first;
    private final List<Entry> entries = new ArrayList<>();

    /** The indexes whose data is corrupt, and whether a read has found that. */
    private final TreeMap<Long, Boolean> corrupt = new TreeMap<>();

    /** The entries that are possibly torn for as long as they are corrupt. */
    private final List<EntryId> torn = new ArrayList<>();

    Group(SnapshotMetadata snapshot) {
      this.snapshot = snapshot;
      this.first = snapshot.index() + 1;
    }

    long last() {
      return first + entries.size() - 1;
    }

    Group copy() {
      Group copy = new Group(snapshot);
      copy.hardState = hardState;
      copy.first = first;
      copy.entries.addAll(entries);
      return copy;
    }
  }

  /** No two starts have the same one. */
  private static final AtomicLong LATEST_MARK = new AtomicLong();

  private final LogIdentity identity;
  private final Map<Long, Group> groups;
  private final Map<Long, Tombstone> tombstones = new TreeMap<>();
  private final MemorySnapshotStore snapshots;
  private IOException failure;
  private IOException storeFailure;
  private IOException readFailure;
  private boolean full;
  private int recoveries;
  private boolean refusesAllocations;
  private boolean roomToBeFound;
  private boolean closed;
  private volatile Runnable beforeWrite = () -> {};
  private boolean isEndless;
  private final List<StorageFinding> findings = new ArrayList<>();
  private DirectoryState directoryState = DirectoryState.NEW;

  /** An engine that knows no group. */
  public MemoryLogEngine(LogIdentity identity) {
    this(identity, new TreeMap<>(), new MemorySnapshotStore());
  }

  private MemoryLogEngine(
      LogIdentity identity, Map<Long, Group> groups, MemorySnapshotStore snapshots) {
    this.identity = identity;
    this.groups = groups;
    this.snapshots = snapshots;
  }

  /** The engine as it is after a restart: same content, the next boot epoch. This one is closed. */
  public synchronized MemoryLogEngine reopen() {
    closed = true;
    LogIdentity next =
        new LogIdentity(
            identity.clusterId(),
            identity.member(),
            identity.bootEpoch() + 1,
            LATEST_MARK.incrementAndGet());
    return withTombstones(new MemoryLogEngine(next, groups, snapshots));
  }

  /** A copy of the log as it is now, as a backup holds it; without the snapshots. */
  public synchronized MemoryLogEngine copy() {
    Map<Long, Group> copies = new TreeMap<>();
    groups.forEach((id, group) -> copies.put(id, group.copy()));
    return withTombstones(new MemoryLogEngine(identity, copies, new MemorySnapshotStore()));
  }

  private MemoryLogEngine withTombstones(MemoryLogEngine other) {
    other.tombstones.putAll(tombstones);
    other.directoryState = directoryState;
    return other;
  }

  @Override
  public synchronized DirectoryState directoryState() {
    return directoryState;
  }

  @Override
  public synchronized void store(DirectoryState state) throws IOException {
    if (failure != null) {
      throw failure;
    }
    if (storeFailure != null) {
      throw storeFailure;
    }
    directoryState = state;
  }

  /** Lets every later store of the directory's state fail; null for an end to that. */
  public synchronized void failStores(IOException cause) {
    storeFailure = cause;
  }

  /** Lets this and every later write fail, as a broken disk does. */
  public synchronized void failWrites(IOException cause) {
    failure = cause;
  }

  /** Lets this and every later read of entries fail; null for an end to that. */
  public synchronized void failReads(IOException cause) {
    readFailure = cause;
  }

  /** Corrupts the data of an entry, which is marked by the next start, read or scrub. */
  public synchronized void corrupt(long group, long index) {
    groups.get(group).corrupt.put(index, false);
  }

  /** Corrupts an entry as a power cut does that reorders its write. */
  public synchronized void tear(long id, long index) {
    Group group = groups.get(id);
    group.torn.add(group.entries.get((int) (index - group.first)).id());
    corrupt(id, index);
  }

  @Override
  public synchronized List<EntryId> tornEntries(long id) {
    return corruptEntries(id).stream().filter(each -> groups.get(id).torn.contains(each)).toList();
  }

  @Override
  public synchronized List<EntryId> corruptEntries(long id) {
    Group group = groups.get(id);
    return group == null || group.corrupt.isEmpty()
        ? List.of()
        : group.entries.stream()
            .map(Entry::id)
            .filter(entry -> group.corrupt.getOrDefault(entry.index(), false))
            .toList();
  }

  @Override
  public Submission repairEntries(long id, List<Entry> entries) {
    return () -> {
      synchronized (this) {
        Group group = groups.get(id);
        entries.stream()
            .filter(group.entries::contains)
            .map(Entry::index)
            .forEach(group.corrupt::remove);
        return true;
      }
    };
  }

  /** Finds all corrupt entries, and claims to have read as much as it may. */
  @Override
  public synchronized long scrub(long maxBytes) {
    groups.forEach(
        (id, group) -> {
          if (group.corrupt.containsValue(false)) {
            group.corrupt.replaceAll((index, isFound) -> true);
            findings.add(new StorageFinding(StorageFinding.Kind.CORRUPT_ENTRY, id, 0, "corrupt"));
          }
        });
    return isEndless ? maxBytes : 0;
  }

  public synchronized void report(StorageFinding finding) {
    findings.add(finding);
  }

  /** A pass of the scrub never ends, as for a large log. */
  public synchronized void scrubWithoutEnd() {
    isEndless = true;
  }

  @Override
  public synchronized List<StorageFinding> drainFindings() {
    List<StorageFinding> drained = List.copyOf(findings);
    findings.clear();
    return drained;
  }

  /** Runs out of room, as a disk does that others fill as well. */
  public synchronized void fillUp() {
    full = true;
    roomToBeFound = false;
  }

  /** Whether writes have to wait for disk space. */
  public synchronized void refuseAllocations(boolean refuses) {
    refusesAllocations = refuses;
  }

  @Override
  public synchronized boolean allocate(List<GroupWrite> writes) {
    return !refusesAllocations;
  }

  /** There is room again, for whoever looks. */
  public synchronized void makeRoom() {
    roomToBeFound = true;
  }

  @Override
  public synchronized boolean isStorageFull() {
    return full;
  }

  @Override
  public synchronized void retryStorage() {
    full &= !roomToBeFound;
  }

  @Override
  public LogIdentity identity() {
    return identity;
  }

  /** How often {@link #recover} was called. */
  public synchronized int recoveries() {
    return recoveries;
  }

  @Override
  public synchronized RecoveredLog recover(long id) {
    recoveries++;
    Group group = groups.get(id);
    if (group == null) {
      return null;
    }
    group.corrupt.replaceAll((index, isFound) -> true);
    List<EntryId> runs = new ArrayList<>();
    List<Entry> configurations = new ArrayList<>();
    long term = -1;
    for (Entry entry : group.entries) {
      if (entry.term() != term) {
        term = entry.term();
        runs.add(entry.id());
      }
      if (entry.type() == EntryType.CONFIGURATION) {
        configurations.add(entry);
      }
    }
    return new RecoveredLog(
        group.hardState, group.snapshot, group.first, group.last(), runs, configurations);
  }

  @Override
  public synchronized void bootstrap(long group, SnapshotMetadata snapshot) throws IOException {
    requireWritable();
    if (tombstones.containsKey(group) || groups.putIfAbsent(group, new Group(snapshot)) != null) {
      throw new IOException("group " + group + " exists already, or was deleted");
    }
  }

  @Override
  public Submission submitChanges(List<GroupChange> changes) {
    return () -> {
      for (GroupChange change : changes) {
        change(change.group(), change);
      }
      return true;
    };
  }

  private synchronized void change(long id, GroupChange change) throws IOException {
    requireWritable();
    if (change.first() == null) {
      Tombstone left = tombstones.getOrDefault(id, Tombstone.EMPTY);
      Group group = groups.remove(id);
      if (group != null) {
        List<Entry> held = group.entries;
        EntryId last = held.isEmpty() ? group.snapshot.id() : held.get(held.size() - 1).id();
        left = left.after(group.hardState.term(), last);
      }
      tombstones.put(id, left);
    } else if (!change.isReadmission()) {
      bootstrap(id, change.first());
    } else if (isDeleted(id)) {
      Group group = new Group(change.first());
      group.hardState = tombstones.get(id).readmitted();
      groups.put(id, group);
    } else {
      throw new IOException("group " + id + " is not deleted");
    }
  }

  @Override
  public boolean canDelete() {
    return true;
  }

  @Override
  public synchronized Tombstone tombstone(long group) {
    return tombstones.get(group);
  }

  @Override
  public synchronized boolean isDeleted(long group) {
    return tombstones.containsKey(group) && !groups.containsKey(group);
  }

  @Override
  public synchronized Set<Long> deletedGroups() {
    Set<Long> deleted = new TreeSet<>(tombstones.keySet());
    deleted.removeAll(groups.keySet());
    return deleted;
  }

  @Override
  public synchronized Set<Long> storedGroups() {
    return new TreeSet<>(groups.keySet());
  }

  /** Runs {@code hook} on the writing thread before each write, without a lock. */
  public void beforeWrite(Runnable hook) {
    beforeWrite = hook;
  }

  @Override
  public void write(List<GroupWrite> writes) throws IOException {
    beforeWrite.run();
    writeAll(writes);
  }

  private synchronized void writeAll(List<GroupWrite> writes) throws IOException {
    requireWritable();
    for (GroupWrite write : writes) {
      Group group = groups.get(write.group());
      if (group == null) {
        throw new IOException("group " + write.group() + " was never bootstrapped");
      }
      apply(group, write.persist());
    }
  }

  private void requireWritable() throws IOException {
    if (closed) {
      throw new IOException("the engine is closed");
    }
    if (failure != null) {
      throw new IOException("the engine has failed", failure);
    }
  }

  private static void apply(Group group, Persist persist) throws IOException {
    if (persist.reset() != null) {
      group.snapshot = persist.reset();
      group.first = persist.reset().index() + 1;
      group.entries.clear();
      group.corrupt.clear();
    }
    for (Entry entry : persist.entries()) {
      if (entry.index() < group.first || entry.index() > group.last() + 1) {
        throw new IOException(
            "entry " + entry.id() + " after a log from " + group.first + " to " + group.last());
      }
      int position = (int) (entry.index() - group.first);
      group.entries.subList(position, group.entries.size()).clear();
      group.entries.add(entry);
      group.corrupt.tailMap(entry.index()).clear();
    }
    if (persist.hardState() != null) {
      group.hardState = persist.hardState();
    }
    if (persist.compaction() != null) {
      compact(group, persist.compaction());
    }
  }

  private static void compact(Group group, Persist.Compaction compaction) throws IOException {
    if (compaction.firstIndex() > compaction.snapshot().index() + 1
        || compaction.snapshot().index() > group.last()
        || compaction.firstIndex() < group.first) {
      throw new IOException(
          "compaction to " + compaction + " of a log from " + group.first + " to " + group.last());
    }
    group.snapshot = compaction.snapshot();
    group.entries.subList(0, (int) (compaction.firstIndex() - group.first)).clear();
    group.first = compaction.firstIndex();
  }

  @Override
  public synchronized List<Entry> read(long id, IndexRange range, int maxBytes) throws IOException {
    if (readFailure != null) {
      throw readFailure;
    }
    Group group = groups.get(id);
    if (group == null) {
      throw new IOException("group " + id + " was never bootstrapped");
    }
    if (range.first() < group.first) {
      return List.of();
    }
    long last = Math.min(range.last(), group.last());
    List<Entry> result = new ArrayList<>();
    long bytes = 0;
    for (long index = range.first(); index <= last; index++) {
      if (group.corrupt.replace(index, true) != null) {
        if (result.isEmpty()) {
          throw new CorruptDataException("entry " + index + " is corrupt", null);
        }
        break;
      }
      Entry entry = group.entries.get((int) (index - group.first));
      bytes += entry.bytes();
      if (!result.isEmpty() && bytes > maxBytes) {
        break;
      }
      result.add(entry);
    }
    return result;
  }

  @Override
  public MemorySnapshotStore snapshots() {
    return snapshots;
  }

  @Override
  public synchronized void close() {
    closed = true;
  }
}
