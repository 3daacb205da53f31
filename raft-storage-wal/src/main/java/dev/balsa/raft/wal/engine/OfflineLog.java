// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.recovery.IntactRecords;
import dev.balsa.raft.wal.recovery.RehearsalFileSystem;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.StateFile;
import dev.balsa.raft.wal.snapshot.ReplacedSnapshots;
import dev.balsa.raft.wal.snapshot.SnapshotFiles;
import dev.balsa.raft.wal.snapshot.SnapshotName;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Everything that can be read from a stopped member's directory, and what cannot. Changes nothing.
 *
 * <p><b>Threads.</b> One, which holds the directory's lock.
 */
@NullMarked
final class OfflineLog implements Closeable {
  private static final int READ_BYTES = 4 << 20;

  final WalConfig config;
  final LogIdentity identity;
  final SortedMap<Long, OfflineGroup> groups = new TreeMap<>();

  /** Of deleted groups, and of readmitted ones, which are in {@link #groups} too. */
  final SortedMap<Long, Tombstone> tombstones = new TreeMap<>();

  /** What the directory once held and no longer does, one sentence each. */
  final List<String> losses = new ArrayList<>();

  /** Whether a group had to start from another snapshot than its log names. */
  boolean hasOtherSnapshot;

  private final SnapshotStore snapshots;
  private final Closeable resource;
  private final SortedMap<Long, List<EntryId>> snapshotFiles = new TreeMap<>();

  /** Set-aside logs that were opened, and the groups that were taken from them. */
  private final List<OfflineLog> formerLogs = new ArrayList<>();

  private final SortedMap<Long, OfflineLog> adopted = new TreeMap<>();

  private OfflineLog(
      WalConfig config, LogIdentity identity, SnapshotStore snapshots, Closeable resource) {
    this.config = config;
    this.identity = identity;
    this.snapshots = snapshots;
    this.resource = resource;
  }

  static OfflineLog open(WalConfig config) throws IOException {
    Wal wal;
    try {
      wal = LogOpener.open(rehearsal(config).withRepair(true), null, false);
    } catch (StateLostException e) {
      return salvage(config);
    } catch (WalException e) {
      if (!e.isDamage()) {
        throw e;
      }
      return salvage(config);
    }
    OfflineLog log = new OfflineLog(config, wal.identity(), wal.snapshots(), wal::close);
    try {
      log.read(wal);
      return log;
    } catch (IOException | RuntimeException e) {
      wal.close();
      throw e;
    }
  }

  private static WalConfig rehearsal(WalConfig config) {
    return config
        .withFileSystem(new RehearsalFileSystem(config.fileSystem()))
        .withSpareExecutor(task -> {});
  }

  private void read(Wal wal) throws IOException {
    listSnapshots();
    for (long id : wal.deletedGroups()) {
      tombstones.put(id, wal.tombstone(id));
    }
    for (long id : wal.storedGroups()) {
      RecoveredLog found = wal.recover(id);
      Tombstone tombstone = wal.tombstone(id);
      if (tombstone != null) {
        tombstones.put(id, tombstone);
      }
      OfflineGroup.Reader reader =
          index -> {
            try {
              return index < found.firstIndex() || index > found.lastIndex()
                  ? List.of()
                  : wal.read(id, new IndexRange(index, found.lastIndex()), READ_BYTES);
            } catch (CorruptDataException e) {
              return List.of();
            }
          };
      add(id, found.hardState(), found.snapshot(), found.lastIndex(), reader);
    }
  }

  private static OfflineLog salvage(WalConfig config) throws IOException {
    IntactRecords salvage = IntactRecords.of(config);
    LogIdentity identity = identity(config, salvage);
    SnapshotFiles snapshots = new SnapshotFiles(rehearsal(config));
    snapshots.open(identity.clusterId());
    OfflineLog log = new OfflineLog(config, identity, snapshots, snapshots::close);
    log.losses.add(
        "the log is corrupt or incomplete, so its last writes may be missing; 'wal verify' shows"
            + " where");
    log.listSnapshots();
    log.tombstones.putAll(salvage.tombstones());
    for (long id : log.snapshotFiles.keySet()) {
      if (!log.tombstones.containsKey(id)) {
        salvage.groups().putIfAbsent(id, new IntactRecords.Group());
      }
    }
    for (Map.Entry<Long, IntactRecords.Group> each : salvage.groups().entrySet()) {
      IntactRecords.Group group = each.getValue();
      OfflineGroup.Reader reader = index -> salvage.read(group, index);
      log.add(each.getKey(), group.hardState(), group.snapshot(), group.lastIndex(), reader);
    }
    return log;
  }

  private static LogIdentity identity(WalConfig config, IntactRecords salvage) throws IOException {
    SegmentHeader header = salvage.header();
    if (header != null) {
      MemberId member = new MemberId(header.memberId(), header.incarnation());
      return new LogIdentity(header.clusterId(), member, salvage.bootEpoch());
    }
    StateFile stored = StateFile.readIfIntact(config);
    if (stored == null) {
      throw new WalException(
          "no file in "
              + config.directory()
              + " says whose log this is, so nothing can be read. Use another member's directory, or"
              + " a backup");
    }
    SortedMap<Long, Long> starts = stored.state().bootMarks();
    return new LogIdentity(
        stored.clusterId(), stored.member(), starts.isEmpty() ? 0 : starts.lastKey());
  }

  private void listSnapshots() throws IOException {
    Path directory = config.directory().resolve(DataDirectory.SNAPSHOTS);
    for (String name :
        ReplacedSnapshots.finishedFiles(config.fileSystem().list(directory)).keySet()) {
      SnapshotName file = SnapshotName.parse(name);
      if (file != null) {
        snapshotFiles.computeIfAbsent(file.group(), any -> new ArrayList<>()).add(file.id());
      }
    }
  }

  /** Adds a group, starting from the snapshot from which its log can be read furthest. */
  private void add(
      long id,
      HardState hardState,
      @Nullable SnapshotMetadata recorded,
      long lastIndex,
      OfflineGroup.Reader reader)
      throws IOException {
    OfflineGroup best = null;
    if (recorded != null && (recorded.index() == 0 || readable(id, recorded.id()) != null)) {
      best = OfflineGroup.scan(id, hardState, recorded, reader);
    }
    if (best == null || best.last().index() < lastIndex || !losses.isEmpty()) {
      if (best == null) {
        Membership members = recorded == null ? Membership.NONE : recorded.membership();
        SnapshotMetadata empty = SnapshotMetadata.bootstrap(members.at(EntryId.ZERO));
        best = OfflineGroup.scan(id, hardState, empty, reader);
      }
      for (EntryId file : snapshotFiles.getOrDefault(id, List.of())) {
        SnapshotMetadata snapshot = readable(id, file);
        if (snapshot != null) {
          OfflineGroup other = OfflineGroup.scan(id, hardState, snapshot, reader);
          best = other.last().compareTo(best.last()) > 0 ? other : best;
        }
      }
    }
    groups.put(id, best);
    hasOtherSnapshot |= !best.snapshot().equals(recorded);
    long kept = best.last().index();
    if (kept < lastIndex) {
      losses.add(
          "group "
              + id
              + " loses "
              + (kept == 0 ? "ALL its data, " : "")
              + "entries "
              + (kept + 1)
              + " to "
              + lastIndex
              + ", of which those up to "
              + hardState.commit()
              + " were known to be committed");
    }
  }

  /** Null if this snapshot is missing or corrupt. */
  private @Nullable SnapshotMetadata readable(long group, EntryId id) throws IOException {
    try (SnapshotStore.Source source = snapshots.open(group, id)) {
      return source == null ? null : source.snapshot();
    } catch (CorruptDataException e) {
      return null;
    } catch (WalException e) {
      if (!e.isDamage()) {
        throw e;
      }
      return null;
    }
  }

  /**
   * Takes those of these groups from a former log that reach further there, and closes it later.
   */
  void adoptFurther(OfflineLog former, Set<Long> wanted) {
    formerLogs.add(former);
    // Files from before a forced recovery may hold entries that it gave up.
    if (!Reconfigurations.isSameHistory(former.identity.clusterId(), identity.clusterId())) {
      return;
    }
    losses.addAll(former.losses);
    for (OfflineGroup group : former.groups.values()) {
      OfflineGroup own = groups.get(group.id());
      if (wanted.contains(group.id()) && (own == null || !own.last().isAtLeast(group.last()))) {
        groups.put(group.id(), group);
        adopted.put(group.id(), former);
      }
    }
  }

  /** The snapshot that a group starts from, which must have an index above 0. */
  SnapshotStore.Source snapshotOf(OfflineGroup group) throws IOException {
    SnapshotStore store = adopted.getOrDefault(group.id(), this).snapshots;
    return Objects.requireNonNull(store.open(group.id(), group.snapshot().id()));
  }

  @Override
  public void close() throws IOException {
    for (OfflineLog former : formerLogs) {
      former.close();
    }
    resource.close();
  }
}
