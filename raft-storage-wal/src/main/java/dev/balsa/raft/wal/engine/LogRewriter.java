// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.segment.DirectorySwap;
import dev.balsa.raft.wal.segment.FormerClusters;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.StateFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Copies a log under a new cluster id, with every configuration in it replaced, and swaps the copy
 * in.
 *
 * <p>Each entry keeps its term and index, and none is added. An appended configuration would take
 * an index at which a member with a longer log has a committed entry; and members that catch up
 * would first replay the old configurations, and dial the old addresses.
 */
@NullMarked
final class LogRewriter {
  private static final int MAX_ENTRY_BYTES = 512 << 20;

  /** What becomes of one group's configurations. */
  interface Change {
    Membership apply(long group, Membership old);
  }

  private final OfflineLog source;
  private final long clusterId;
  private final Change change;

  /** Whether the member gives up its votes and what it knows of entries that it no longer has. */
  private final boolean isForced;

  LogRewriter(OfflineLog source, long clusterId, Change change, boolean isForced) {
    this.source = source;
    this.clusterId = clusterId;
    this.change = change;
    this.isForced = isForced;
  }

  /** Builds the copy in the swap's staging directory, durably. */
  void stage(DirectorySwap swap) throws IOException {
    swap.discardStaging();
    try {
      write(stagingConfig(swap.staging()));
    } catch (IOException e) {
      WalException failure =
          new WalException(
              "cannot write the new log in "
                  + swap.staging()
                  + ": "
                  + e.getMessage()
                  + ". The old log is unchanged; the disk needs space for a second copy of it",
              e);
      try {
        swap.discardStaging();
      } catch (IOException also) {
        failure.addSuppressed(also);
      }
      throw failure;
    }
  }

  /** Segments are no longer than the old ones, which may have been chosen for a small disk. */
  private WalConfig stagingConfig(Path staging) throws IOException {
    WalConfig old = source.config;
    int sector = old.sectorBytes();
    long longest = 16L * sector;
    for (String name : old.fileSystem().list(old.directory())) {
      if (Segment.isSegmentName(name)) {
        try (StorageFile file = old.fileSystem().openForReading(old.directory().resolve(name))) {
          longest = Math.max(longest, file.size() / sector * sector);
        }
      }
    }
    return WalConfig.of(staging, old.fileSystem())
        .withSectorBytes(sector)
        .withSegmentBytes((int) Math.min(longest, old.segmentBytes()))
        .withSpareSegments(1)
        .withMaxEntryBytes(MAX_ENTRY_BYTES);
  }

  private void write(WalConfig staging) throws IOException {
    LogIdentity old = source.identity;
    LogOpener.format(staging, clusterId, old.member(), old.bootEpoch());
    try (Wal target = Wal.open(staging)) {
      Map<Long, Tombstone> tombstones = new TreeMap<>(source.tombstones);
      // A readmitted replica waits for the entries that it forgot, which no member has any more.
      tombstones.keySet().removeIf(id -> isForced && source.groups.containsKey(id));
      writeTombstones(target, tombstones);
      for (OfflineGroup group : source.groups.values()) {
        copy(group, target);
      }
      // A change of address must not get around the finding that this directory has lost state.
      if (!isForced
          && staging.fileSystem().exists(source.config.directory().resolve(StateFile.NAME))) {
        target.store(StateFile.stateOf(source.config, old));
      }
    }
    SortedSet<Long> former = FormerClusters.read(source.config);
    former.add(old.clusterId());
    FormerClusters.write(staging, former);
  }

  /** A tombstone is what deleting a group leaves, so each group is created with its last state. */
  static void writeTombstones(Wal wal, Map<Long, Tombstone> tombstones) throws IOException {
    if (tombstones.isEmpty()) {
      return;
    }
    List<GroupChange> creations = new ArrayList<>();
    List<GroupWrite> terms = new ArrayList<>();
    tombstones.forEach(
        (group, tombstone) -> {
          creations.add(
              GroupChange.bootstrap(
                  group, new SnapshotMetadata(tombstone.last(), Membership.NONE)));
          terms.add(
              new GroupWrite(
                  group,
                  new Persist(null, List.of(), new HardState(tombstone.term(), 0, 0), null, true)));
        });
    ((SegmentedWal) wal).finish(wal.submitChanges(creations));
    wal.write(terms);
    ((SegmentedWal) wal)
        .finish(wal.submitChanges(tombstones.keySet().stream().map(GroupChange::delete).toList()));
  }

  private void copy(OfflineGroup group, Wal target) throws IOException {
    long id = group.id();
    SnapshotMetadata snapshot =
        new SnapshotMetadata(group.snapshot().id(), changed(id, group.snapshot().membership()));
    if (snapshot.index() > 0) {
      try (SnapshotStore.Source from = source.snapshotOf(group);
          SnapshotStore.Sink to = target.snapshots().create(id, snapshot)) {
        PositionalInput.of(from).transferTo(to);
        to.commit();
      }
    }
    SnapshotMetadata reset = null;
    if (target.isDeleted(id)) {
      ((SegmentedWal) target).finish(target.submitChanges(List.of(GroupChange.readmit(id))));
      reset = snapshot.index() > 0 ? snapshot : null;
    } else {
      target.bootstrap(id, snapshot);
    }
    HardState state = group.hardState();
    if (isForced) {
      long term = Math.max(state.term(), group.last().term());
      state = new HardState(term, 0, Math.min(state.commit(), group.last().index()));
    }
    write(target, id, reset, List.of(), state);
    group.forEach(
        entries ->
            write(
                target, id, null, entries.stream().map(each -> changed(id, each)).toList(), null));
  }

  private Membership changed(long group, Membership old) {
    return change.apply(group, old).at(old.id()).withFeatureLevel(old.featureLevel());
  }

  private Entry changed(long group, Entry entry) {
    if (entry.type() != EntryType.CONFIGURATION) {
      return entry;
    }
    Membership membership = changed(group, MembershipCodec.decode(entry.id(), entry.data()));
    return Entry.of(entry.id(), entry.type(), MembershipCodec.encode(membership));
  }

  private static void write(
      Wal target,
      long group,
      @Nullable SnapshotMetadata reset,
      List<Entry> entries,
      @Nullable HardState state)
      throws IOException {
    target.write(List.of(new GroupWrite(group, new Persist(reset, entries, state, null, true))));
  }
}
