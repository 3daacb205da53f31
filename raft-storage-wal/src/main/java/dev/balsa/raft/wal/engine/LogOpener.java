// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.spi.StorageFinding;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.CorruptionErrors;
import dev.balsa.raft.wal.format.Damage;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.format.StoredSnapshot;
import dev.balsa.raft.wal.log.GroupLog;
import dev.balsa.raft.wal.recovery.Recovery;
import dev.balsa.raft.wal.recovery.RehearsalFileSystem;
import dev.balsa.raft.wal.recovery.Salvage;
import dev.balsa.raft.wal.recovery.SegmentChain;
import dev.balsa.raft.wal.recovery.TailShrinker;
import dev.balsa.raft.wal.recovery.TornWrite;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.snapshot.SnapshotFiles;
import dev.balsa.raft.wal.snapshot.SnapshotName;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Formats a directory, and fills a new {@link Wal} from one: strictly, or else with repair. */
@NullMarked
public final class LogOpener {
  private static final String TORN_WRITE_REMEDY =
      "Nothing was changed. Only the last write is broken. It is corrupt, or a power cut has torn it"
          + " under preview 15 or older, or with repair on. Keep this directory, remove the member, and"
          + " let it join again under a new id on an empty directory. A RaftNode can instead start with"
          + " repair on, which asks the other voters for an intact copy; a RawNode cannot. If the other"
          + " members have no quorum, open the log once with WalConfig.withDiscardTornWrite(true), which"
          + " can lose entries if the write was acknowledged";

  private LogOpener() {}

  /** Formats with a given incarnation, for a directory that was started this often before. */
  public static void format(WalConfig config, long clusterId, MemberId member, long bootEpoch)
      throws IOException {
    config.requireConsistent();
    config.fileSystem().createDirectories(config.directory());
    AutoCloseable lock = DataDirectory.lock(config);
    try {
      if (DataDirectory.isFormatted(config)) {
        throw new WalException(
            config.directory()
                + " holds a log already; it is not formatted again. Open it, or choose an empty"
                + " directory");
      }
      formatLocked(config, clusterId, member, bootEpoch);
    } finally {
      DataDirectory.unlock(lock);
    }
  }

  /** Writes the first segment of a directory that has none. The caller holds the lock. */
  static void formatLocked(WalConfig config, long clusterId, MemberId member, long bootEpoch)
      throws IOException {
    SegmentedWal wal = new SegmentedWal(config, () -> {});
    try {
      DataDirectory.removeLeftovers(config);
      wal.writer.startFirst(
          new SegmentHeader(
              config.sectorBytes(),
              clusterId,
              member.id(),
              member.incarnation(),
              1,
              0,
              0,
              0,
              bootEpoch,
              1,
              0));
      wal.io.performAll();
    } finally {
      wal.release();
    }
  }

  /** A rehearsal does not empty corrupt segments: it would hold their entries in memory. */
  public static SegmentedWal open(
      WalConfig config, @Nullable LogIdentity expected, boolean emptiesCorrupt) throws IOException {
    config.requireConsistent();
    if (!Wal.isFormatted(config)) {
      throw new WalException(
          "there is no log in " + config.directory() + ". Format it first, or correct the path");
    }
    AutoCloseable lock = DataDirectory.lock(config);
    boolean opened = false;
    try {
      SegmentedWal wal;
      try {
        wal = openLocked(config, lock, expected, emptiesCorrupt);
      } catch (WalException e) {
        discardOnRequestOrThrow(config, expected, e);
        wal = openLocked(config, lock, expected, emptiesCorrupt);
        wal.hasDiscardedWrite = true;
      }
      opened = true;
      return wal;
    } finally {
      if (!opened) {
        DataDirectory.unlock(lock);
      }
    }
  }

  private static void discardOnRequestOrThrow(
      WalConfig config, @Nullable LogIdentity expected, WalException refusal) throws IOException {
    TornWrite write = refusal.isDamage() && !config.repair() ? TornWrite.find(config) : null;
    if (write == null || !write.isRecent() || identityWithout(write, config, expected) == null) {
      throw refusal;
    }
    if (!config.discardTornWrite()) {
      throw CorruptionErrors.withRemedy(Damage.reason(refusal), TORN_WRITE_REMEDY, refusal);
    }
    write.keep();
    write.warn("it is discarded, and its bytes are kept in " + write.file());
    write.discardIn(config.fileSystem());
  }

  /** Rehearses a start without this write, and changes nothing; null if the log does not open. */
  static @Nullable LogIdentity identityWithout(
      TornWrite write, WalConfig config, @Nullable LogIdentity expected) throws IOException {
    WalConfig rehearsal =
        config
            .withFileSystem(new RehearsalFileSystem(config.fileSystem()))
            .withSpareExecutor(task -> {});
    write.discardIn(rehearsal.fileSystem());
    // The trailer is the only proof that the batch before it was synced. Without it, corruption of
    // that batch would pass for a torn write too.
    TornWrite before = TornWrite.find(rehearsal);
    if (before != null && before.isRecent()) {
      return null;
    }
    try (SegmentedWal without = open(rehearsal, expected, false)) {
      return without.identity();
    } catch (StateLostException | WalException e) {
      return null;
    }
  }

  private static SegmentedWal openLocked(
      WalConfig config, AutoCloseable lock, @Nullable LogIdentity expected, boolean emptiesCorrupt)
      throws IOException {
    SegmentedWal wal = new SegmentedWal(config, lock);
    boolean opened = false;
    try {
      if (!recoverAll(wal, expected, true)) {
        wal.closeFiles();
        long trimmed = wal.trimmedBytes;
        wal = new SegmentedWal(config, lock);
        wal.trimmedBytes = trimmed;
        recoverAll(wal, expected, false);
      }
      opened = true;
      return wal;
    } catch (WalException e) {
      if (!config.repair() || !e.isDamage()) {
        throw e;
      }
      wal.closeFiles();
      TornWrite write = TornWrite.find(config);
      if (write != null && write.isUnfinished()) {
        write.keep();
        write.warn("it is removed as unfinished, and its bytes are kept in " + write.file());
        write.removeTrailerIn(config.fileSystem());
        wal = openLocked(config, lock, expected, emptiesCorrupt);
        opened = true;
        return wal;
      }
      List<StorageFinding> repaired = wal.drainFindings();
      long trimmed = wal.trimmedBytes;
      wal = new SegmentedWal(config, lock);
      wal.trimmedBytes = trimmed;
      repaired.forEach(wal.segments.findings()::add);
      if (write != null && write.isInDoubt()) {
        // Before the start writes anything else, which would hide that the batch was the last.
        write.keep();
        write.warn("its bytes are kept in " + write.file());
      }
      salvage(wal, e, expected);
      if (emptiesCorrupt) {
        emptyCorruptSegments(wal);
      }
      opened = true;
      return wal;
    } finally {
      if (!opened) {
        wal.closeFiles();
      }
    }
  }

  /** Returns false if it has shortened the last segment instead, and has to be done again. */
  private static boolean recoverAll(
      SegmentedWal wal, @Nullable LogIdentity expected, boolean mayShrink) throws IOException {
    Recovery recovery = new Recovery(wal.config, wal.segments, wal.usage, wal.groups);
    List<Segment> found = SegmentChain.read(wal.config);
    SegmentHeader newest = found.get(found.size() - 1).header();
    DataDirectory.requireIdentity(wal.config, newest, expected);
    DataDirectory.warnIfShared(wal.config);
    DataDirectory.removeLeftovers(wal.config);
    recovery.recover(found, wal.writer);
    wal.trimmedBytes += recovery.trimmedBytes();
    openSnapshots(wal, newest);
    if (mayShrink
        && TailShrinker.maybeShrink(
            wal.config,
            wal.spares,
            wal.usage.diskBytes(),
            wal.writer.header(),
            wal.writer.offset(),
            () -> {
              wal.writer.close();
              wal.segments.close();
            })) {
      return false;
    }
    wal.boot(newest);
    return true;
  }

  /** Opens a log that was refused as corrupt. */
  private static void salvage(
      SegmentedWal wal, WalException refusal, @Nullable LogIdentity expected) throws IOException {
    Salvage salvage = analyze(wal.config, refusal, expected);
    DataDirectory.removeLeftovers(wal.config);
    salvage.apply(wal.segments, wal.usage, wal.groups, wal.writer, wal.records);
    openSnapshots(wal, salvage.newest());
    wal.boot(salvage.newest());
  }

  /** Reads a log that was refused as corrupt, and changes nothing. */
  public static Salvage analyze(
      WalConfig config, WalException refusal, @Nullable LogIdentity expected) throws IOException {
    return Salvage.analyze(
        config, SnapshotName.list(config), file -> holdsState(config, file), refusal, expected);
  }

  /**
   * Whether a snapshot is intact, and is not only the marker of a durable state machine, whose
   * database may be lost. Reads all of the file.
   */
  private static boolean holdsState(WalConfig config, StoredSnapshot file) {
    // With repair off, this store reports no corruption. The log's own store will.
    SnapshotFiles store =
        new SnapshotFiles(
            config.withRepair(false).withFileSystem(new RehearsalFileSystem(config.fileSystem())));
    try {
      store.open(file.clusterId());
      try (SnapshotStore.Source source = store.open(file.group(), file.snapshot().id())) {
        return source != null && CommandReplay.markedIndex(PositionalInput.of(source)) < 0;
      }
    } catch (IOException e) {
      return false;
    }
  }

  private static void emptyCorruptSegments(SegmentedWal wal) throws IOException {
    // On a nearly full disk the rest is left to the host, whose writes can wait for space.
    long enoughBytes = 3L * wal.spares.segmentBytes() + wal.config.batchBytes();
    while (wal.hasRepairWork() && wal.spares.freeBytes() > enoughBytes) {
      if (wal.reclaim(false) != null) {
        wal.finish(wal.submission);
      }
    }
  }

  private static void openSnapshots(SegmentedWal wal, SegmentHeader newest) throws IOException {
    wal.snapshots.open(newest);
    wal.snapshots.removeDeleted(wal.groups::isDeleted);
    wal.snapshots.findLeftovers(group -> snapshotIndex(wal, group));
  }

  /** The index of the snapshot that a group's log begins with; 0 for an unknown group. */
  private static long snapshotIndex(SegmentedWal wal, long group) {
    GroupLog found = wal.groups.get(group);
    return found == null ? 0 : found.state().snapshot().index();
  }
}
