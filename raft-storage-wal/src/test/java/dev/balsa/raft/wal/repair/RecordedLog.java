// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** A log written as a Raft member would write it, with a model of what it has acknowledged. */
final class RecordedLog {
  static final int SECTOR = 512;
  static final long CLUSTER = 0xc1;
  static final Path DIRECTORY = Path.of("/data");

  /** What one group has acknowledged. */
  static final class Group {
    HardState state = HardState.EMPTY;
    SnapshotMetadata snapshot;
    long first = 1;
    final TreeMap<Long, Entry> entries = new TreeMap<>();

    long last() {
      return entries.isEmpty() ? snapshot.index() : entries.lastKey();
    }
  }

  final WalConfig config;
  final TreeMap<Long, Group> groups = new TreeMap<>();
  final TreeMap<Long, Tombstone> tombstones = new TreeMap<>();
  final Membership members;
  Wal wal;
  LogIdentity identity;
  private final Random random = new Random(1);

  RecordedLog(WalConfig config) throws IOException {
    this.config = config;
    wal = Wal.openOrFormat(config, CLUSTER, 1, random);
    identity = wal.identity();
    Member self = Member.of(1, "a:1").bound(identity.member().incarnation());
    members = Membership.bootstrap(List.of(self, Member.of(2, "b:2")));
  }

  static RecordedLog simulated(int segmentBytes) throws IOException {
    return new RecordedLog(
        WalConfig.of(DIRECTORY, new SimulatedFileSystem())
            .withSectorBytes(SECTOR)
            .withSegmentBytes(segmentBytes)
            .withSnapshotChunkBytes(SECTOR)
            .withRepair(true));
  }

  SimulatedFileSystem disk() {
    return (SimulatedFileSystem) config.fileSystem();
  }

  static List<Path> files(SimulatedFileSystem disk, String suffix) {
    return disk.files().stream().filter(file -> file.toString().endsWith(suffix)).toList();
  }

  void create(long id) throws IOException {
    groups.put(id, new Group());
    groups.get(id).snapshot = SnapshotMetadata.bootstrap(members);
    wal.bootstrap(id, groups.get(id).snapshot);
  }

  void delete(long id) throws IOException {
    finish(wal.submitChanges(List.of(GroupChange.delete(id))));
    wal.snapshots().removeAll(id);
    groups.remove(id);
    tombstones.put(id, wal.tombstone(id));
  }

  void vote(long id, long candidate) throws IOException {
    HardState before = groups.get(id).state;
    write(id, List.of(), new HardState(before.term() + 1, candidate, before.commit()), null);
  }

  /** Appends commands; all earlier entries are committed with them if {@code commits}. */
  void append(long id, int count, int bytes, boolean commits) throws IOException {
    Group group = groups.get(id);
    HardState state = group.state;
    put(id, group.last() + 1, count, bytes, commits ? committed(state, group.last()) : null);
  }

  /** A new leader replaces the uncommitted entries. */
  void overwrite(long id, int count) throws IOException {
    HardState before = groups.get(id).state;
    put(id, before.commit() + 1, count, 40, new HardState(before.term() + 1, 0, before.commit()));
  }

  void append(long id, EntryType type) throws IOException {
    Group group = groups.get(id);
    EntryId next = new EntryId(group.state.term(), group.last() + 1);
    byte[] data = type == EntryType.CONFIGURATION ? MembershipCodec.encode(members) : new byte[0];
    write(id, List.of(Entry.of(next, type, data)), null, null);
  }

  void commit(long id) throws IOException {
    write(id, List.of(), committed(groups.get(id).state, groups.get(id).last()), null);
  }

  private static HardState committed(HardState state, long index) {
    return new HardState(state.term(), state.votedFor(), index);
  }

  private void put(long id, long from, int count, int bytes, HardState state) throws IOException {
    long term = (state == null ? groups.get(id).state : state).term();
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] data = new byte[bytes];
      random.nextBytes(data);
      entries.add(Entry.of(new EntryId(term, from + i), EntryType.NORMAL, data));
    }
    write(id, entries, state, null);
  }

  /** Takes a snapshot at the commit index, and keeps so many entries below it. */
  void snapshot(long id, int trailing) throws IOException {
    Group group = groups.get(id);
    if (group.state.commit() == group.snapshot.index()) {
      return;
    }
    group.snapshot = new SnapshotMetadata(group.entries.get(group.state.commit()).id(), members);
    group.first = Math.max(group.first, group.snapshot.index() + 1 - trailing);
    group.entries.headMap(group.first).clear();
    store(id, group.snapshot);
    write(id, List.of(), null, new Persist.Compaction(group.snapshot, group.first));
    wal.snapshots().retainFrom(id, group.snapshot.id());
  }

  /** Takes a snapshot while repair is off, so that no copy of the state follows it. */
  void snapshotWithoutCopy(long id) throws IOException {
    wal.close();
    wal = Wal.open(config.withRepair(false));
    identity = wal.identity();
    snapshot(id, 100);
  }

  /** Installs a leader's snapshot beyond the end of the log. */
  void install(long id) throws IOException {
    Group group = groups.get(id);
    group.snapshot =
        new SnapshotMetadata(new EntryId(group.state.term(), group.last() + 3), members);
    group.first = group.snapshot.index() + 1;
    group.entries.clear();
    group.state = committed(group.state, group.snapshot.index());
    store(id, group.snapshot);
    wal.write(
        List.of(
            new GroupWrite(id, new Persist(group.snapshot, List.of(), group.state, null, true))));
    wal.snapshots().retainFrom(id, group.snapshot.id());
  }

  void store(long id, SnapshotMetadata snapshot) throws IOException {
    try (SnapshotStore.Sink sink = wal.snapshots().create(id, snapshot)) {
      sink.write(new byte[3 * SECTOR]);
      sink.commit();
    }
  }

  private void write(long id, List<Entry> entries, HardState state, Persist.Compaction compaction)
      throws IOException {
    Group group = groups.get(id);
    wal.write(List.of(new GroupWrite(id, new Persist(null, entries, state, compaction, true))));
    group.state = state == null ? group.state : state;
    if (!entries.isEmpty()) {
      group.entries.tailMap(entries.get(0).index()).clear();
      entries.forEach(entry -> group.entries.put(entry.index(), entry));
    }
  }

  void restart() throws IOException {
    wal.close();
    wal = Wal.open(config);
    identity = wal.identity();
  }

  static void finish(LogEngine.Submission submission) throws IOException {
    while (!submission.advance()) {
      assertThat(submission.waitsForRoom()).isFalse();
    }
  }

  /** Asserts that a log holds all that was acknowledged; returns how many entries are marked. */
  int assertHeldBy(Wal opened) throws IOException {
    assertThat(opened.identity().member()).isEqualTo(identity.member());
    assertThat(opened.identity().clusterId()).isEqualTo(CLUSTER);
    assertThat(opened == wal || opened.identity().bootEpoch() > identity.bootEpoch()).isTrue();
    assertThat(opened.storedGroups()).isEqualTo(groups.keySet());
    tombstones.forEach((id, tombstone) -> assertThat(opened.tombstone(id)).isEqualTo(tombstone));
    int marked = 0;
    for (long id : groups.keySet()) {
      Group group = groups.get(id);
      RecoveredLog log = opened.recover(id);
      assertThat(log.hardState()).isEqualTo(group.state);
      assertThat(log.snapshot()).isEqualTo(group.snapshot);
      assertThat(log.lastIndex()).isEqualTo(group.last());
      assertThat(log.firstIndex()).isLessThanOrEqualTo(group.snapshot.index() + 1);
      List<EntryId> corrupt = opened.corruptEntries(id);
      marked += corrupt.size();
      for (Entry entry : group.entries.tailMap(log.firstIndex()).values()) {
        if (!corrupt.contains(entry.id())) {
          IndexRange one = new IndexRange(entry.index(), entry.index());
          assertThat(opened.read(id, one, 1)).isEqualTo(List.of(entry));
        }
      }
    }
    return marked;
  }

  /** Does what a host does: supplies the marked entries, and lets the log finish the repair. */
  void repair(Wal opened) throws IOException {
    do {
      for (long id : groups.keySet()) {
        List<Entry> copies =
            opened.corruptEntries(id).stream()
                .map(entry -> groups.get(id).entries.get(entry.index()))
                .toList();
        finish(opened.repairEntries(id, copies));
      }
      for (var work = opened.reclaim(false); work != null; work = opened.reclaim(false)) {
        finish(work);
      }
    } while (groups.keySet().stream().anyMatch(id -> !opened.corruptEntries(id).isEmpty()));
    assertThat(opened.hasRepairWork()).isFalse();
  }

  /** Asserts that a start without repair finds everything, and that the files are intact. */
  void assertIntact(WalConfig where) throws IOException {
    try (Wal strict = Wal.open(where.withRepair(false))) {
      assertThat(assertHeldBy(strict)).isZero();
    }
    assertThat(new LogInspector(where).inspect().damage()).isEmpty();
  }

  /** The segment and the offset at which this entry's data is. */
  Map.Entry<Path, Integer> find(long id, long index) {
    byte[] data = groups.get(id).entries.get(index).data();
    for (Path file : files(disk(), ".wal")) {
      byte[] bytes = disk().bytes(file);
      for (int at = 0; at + data.length <= bytes.length; at++) {
        if (Arrays.equals(bytes, at, at + data.length, data, 0, data.length)) {
          return Map.entry(file, at);
        }
      }
    }
    throw new AssertionError("entry " + index + " is in no segment");
  }

  void corrupt(Fault fault, long id, long index) {
    Map.Entry<Path, Integer> place = find(id, index);
    fault.apply(disk(), place.getKey(), place.getValue());
  }
}
