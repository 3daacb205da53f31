// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StorageFinding;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.Payloads;
import dev.balsa.raft.wal.format.RecordType;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.log.CorruptEntries;
import dev.balsa.raft.wal.log.EntryMover;
import dev.balsa.raft.wal.log.GroupLog;
import dev.balsa.raft.wal.log.GroupRecords;
import dev.balsa.raft.wal.log.Groups;
import dev.balsa.raft.wal.log.WriteGuard;
import dev.balsa.raft.wal.log.WriteProgress;
import dev.balsa.raft.wal.recovery.LogScrubber;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.DurableEndWriter;
import dev.balsa.raft.wal.segment.FormerClusters;
import dev.balsa.raft.wal.segment.IoQueue;
import dev.balsa.raft.wal.segment.SegmentTable;
import dev.balsa.raft.wal.segment.SegmentUsage;
import dev.balsa.raft.wal.segment.SegmentWriter;
import dev.balsa.raft.wal.segment.Spares;
import dev.balsa.raft.wal.segment.StateFile;
import dev.balsa.raft.wal.segment.WatchedPath;
import dev.balsa.raft.wal.segment.WriteSpace;
import dev.balsa.raft.wal.snapshot.SnapshotFiles;
import dev.balsa.raft.wal.snapshot.SnapshotScrubber;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link Wal}, on the segment files of one directory.
 *
 * <p><b>Threads.</b> As for {@link Wal}.
 */
@NullMarked
public final class SegmentedWal extends Wal {
  final WalConfig config;

  final AutoCloseable lock;

  final SegmentUsage usage = new SegmentUsage();

  final Groups groups = new Groups(usage);

  final SegmentTable segments = new SegmentTable();

  final Spares spares;

  final IoQueue io = new IoQueue();

  private final WriteGuard guard;

  final SegmentWriter writer;

  final GroupRecords records;

  private final WriteProgress progress;

  final SnapshotFiles snapshots;

  private final CorruptEntries reader;

  private final EntryMover mover;

  private final Scrub scrub;

  private final DurableEndWriter durableEnd;

  private final WatchedPath watchedDirectory;

  private final WatchedPath watchedSegment;

  @SuppressWarnings("NullAway.Init") // LogOpener sets it before it returns the log
  private LogIdentity identity;

  long trimmedBytes;

  /** Whether this start has discarded its last write, as {@link WalConfig} allowed it to. */
  boolean hasDiscardedWrite;

  /** A write has been submitted and has not ended. */
  private boolean underWay;

  final Submission submission = new Stepwise();

  SegmentedWal(WalConfig config, AutoCloseable lock) {
    this.config = config;
    this.lock = lock;
    this.guard = new WriteGuard(config);
    this.watchedDirectory = new WatchedPath(config.fileSystem());
    this.watchedSegment = new WatchedPath(config.fileSystem());
    this.spares = new Spares(config);
    this.writer = new SegmentWriter(config, segments, usage, spares, groups, io);
    this.durableEnd = new DurableEndWriter(config, segments, writer);
    this.records = new GroupRecords(config, writer);
    this.reader = new CorruptEntries(config, groups, segments);
    this.mover = new EntryMover(config, groups, segments, usage, reader, writer, spares);
    this.progress =
        new WriteProgress(config, groups, records, writer, mover, segments, usage, spares, io);
    this.snapshots = new SnapshotFiles(config, spares, segments.findings());
    this.scrub =
        new Scrub(
            new LogScrubber(config, segments, writer, reader), new SnapshotScrubber(snapshots));
  }

  /** Counts the start durably. */
  void boot(SegmentHeader newest) throws IOException {
    spares.onLogBytes(usage.diskBytes());
    writer.urgent(true);
    long bootEpoch = groups.bootEpoch() + 1;
    groups.bootEpoch(bootEpoch);
    writer.batchFor(0).add(RecordType.BOOT, 0, bootEpoch, 0, Payloads.NONE);
    guard.write(this::flush);
    durableEnd.onBoot(bootEpoch);
    checkFilesInPlace();
    MemberId member = new MemberId(newest.memberId(), newest.incarnation());
    long mark = config.bootMarks().getAsLong();
    identity = new LogIdentity(newest.clusterId(), member, bootEpoch, mark);
    writer.urgent(false);
    spares.request();
  }

  @Override
  public LogIdentity identity() {
    return identity;
  }

  @Override
  public Set<Long> formerClusterIds() throws IOException {
    return FormerClusters.read(config);
  }

  @Override
  public long trimmedBytes() {
    return trimmedBytes;
  }

  /**
   * How long all segments are together, in bytes: what the log takes on the disk but for spares.
   */
  long diskBytes() {
    return usage.diskBytes();
  }

  /** How much of {@link #diskBytes} is taken by entries that a group still holds, in bytes. */
  long neededBytes() {
    return usage.neededShare();
  }

  @Override
  public long freeBytes() {
    return spares.freeBytes();
  }

  @Override
  public int segmentCount() {
    return segments.size();
  }

  @Override
  public boolean isStorageFull() {
    return spares.isFull() || progress.noRoom() != null;
  }

  @Override
  public void retryStorage() {
    spares.request();
  }

  @Override
  public boolean isStorageLow() {
    return spares.isLow();
  }

  @Override
  public void reserveSnapshotSpace(long bytes) {
    spares.reserveForSnapshot(bytes);
  }

  @Override
  public boolean allocate(List<GroupWrite> writes) throws IOException {
    guard.requireWritable();
    requireIdle();
    WriteSpace space =
        new WriteSpace(
            config, writer.bytesLeft(), writer.header().headBytes(), spares.nextBytes(), writes);
    if (space.segments() == 0 && space.oversizeBytes() == 0) {
      return true;
    }
    spares.pin(true);
    boolean isProvided = spares.provide(space.segments(), space.oversizeBytes());
    spares.pin(isProvided);
    return isProvided;
  }

  @Override
  public @Nullable Submission reclaim(boolean releaseUnused) throws IOException {
    guard.requireWritable();
    requireIdle();
    if (snapshots.removeLeftover()) {
      // An empty slice, so that the host lets writes pass and calls again.
      return submit(List.of());
    }
    spares.pin(true);
    underWay = progress.beginReclaim(releaseUnused);
    spares.pin(underWay);
    return underWay ? submission : null;
  }

  @Override
  public boolean hasReclaimWork() {
    return segments.canRemoveOldest(usage, spares, config);
  }

  @Override
  public int entryBytes(long group, long index) {
    synchronized (groups) {
      GroupLog found = groups.get(group);
      return found == null ? -1 : found.entryBytes(index);
    }
  }

  @Override
  public int maxEntryBytes() {
    return config.maxEntryBytes();
  }

  @Override
  public @Nullable RecoveredLog recover(long group) throws IOException {
    GroupLog found = groups.get(group);
    return found == null ? null : found.recovered();
  }

  @Override
  public void bootstrap(long group, SnapshotMetadata snapshot) throws IOException {
    GroupChange change = GroupChange.bootstrap(group, snapshot);
    requirePossible(List.of(change));
    spares.pin(true);
    guard.write(
        () -> {
          records.add(change, groups);
          flush();
        });
    spares.pin(false);
  }

  private void requirePossible(List<GroupChange> changes) throws WalException {
    guard.requireWritable();
    requireIdle();
    for (GroupChange change : changes) {
      long group = change.group();
      if (change.first() != null && groups.get(group) != null) {
        throw new WalException("group " + group + " exists already in " + config.directory());
      }
      // A replica that began anew would have forgotten its votes.
      if (change.first() != null && change.isReadmission() != groups.isDeleted(group)) {
        String was = change.isReadmission() ? " was never deleted in " : " was deleted in ";
        throw new WalException("group " + group + was + config.directory());
      }
    }
  }

  @Override
  public Submission submitChanges(List<GroupChange> changes) throws IOException {
    requirePossible(changes);
    underWay = true;
    spares.pin(true);
    guard.write(() -> progress.beginChanges(changes));
    return submission;
  }

  @Override
  public boolean canDelete() {
    return true;
  }

  @Override
  public Tombstone tombstone(long group) {
    return groups.tombstone(group);
  }

  @Override
  public boolean isDeleted(long group) {
    return groups.isDeleted(group);
  }

  @Override
  public Set<Long> deletedGroups() {
    return groups.deleted().keySet();
  }

  @Override
  public Set<Long> storedGroups() {
    return groups.ids();
  }

  @Override
  public void write(List<GroupWrite> writes) throws IOException {
    finish(submit(writes));
  }

  void finish(Submission submission) throws IOException {
    // A host on the pure core never calls reclaim, so nothing may be left for it.
    progress.liftRemovalLimit();
    boolean done = false;
    while (!done) {
      done = submission.advance();
      if (submission.waitsForRoom()) {
        // Who has no steps cannot wait for room.
        guard.write(
            () -> {
              throw progress.noRoom();
            });
      }
    }
  }

  @Override
  public Submission submit(List<GroupWrite> writes) throws IOException {
    guard.requireWritable();
    requireIdle();
    underWay = true;
    spares.pin(true);
    progress.begin(writes);
    return submission;
  }

  /** The write under way. */
  private final class Stepwise implements Submission {
    @Override
    public boolean advance() throws IOException {
      guard.requireWritable();
      guard.write(() -> underWay = !progress.advance());
      if (!underWay) {
        spares.pin(false);
      }
      return !underWay;
    }

    @Override
    public boolean waitsForRoom() {
      return underWay && progress.noRoom() != null;
    }
  }

  private void requireIdle() {
    if (underWay) {
      throw new IllegalStateException("the write before this one has not ended");
    }
  }

  /** Makes everything durable that was added. */
  private void flush() throws IOException {
    writer.flush();
    io.performAll();
  }

  @Override
  public List<Entry> read(long group, IndexRange range, int maxBytes) throws IOException {
    List<GroupLog.Place> places;
    synchronized (groups) {
      GroupLog found = groups.get(group);
      if (found == null) {
        throw new WalException("group " + group + " is not in " + config.directory());
      }
      places = found.places(range, maxBytes, writer.durablePosition());
    }
    return reader.read(group, places);
  }

  @Override
  public List<EntryId> corruptEntries(long group) {
    return reader.of(group);
  }

  @Override
  public List<EntryId> tornEntries(long group) {
    return reader.tornOf(group);
  }

  @Override
  public long tornWritesDropped() {
    return records.tornTruncations() + (hasDiscardedWrite ? 1 : 0);
  }

  @Override
  public Submission repairEntries(long group, List<Entry> entries) throws IOException {
    guard.requireWritable();
    requireIdle();
    underWay = true;
    spares.pin(true);
    guard.write(() -> progress.beginRepair(group, entries));
    return submission;
  }

  @Override
  public boolean hasRepairWork() {
    return mover.hasRepairWork();
  }

  @Override
  public long scrub(long maxBytes) throws IOException {
    return config.repair() && maxBytes > 0 && !segments.newest().isGone()
        ? scrub.step(maxBytes)
        : 0;
  }

  @Override
  public void recordDurableEnd() {
    durableEnd.request();
  }

  @Override
  public boolean checkFilesInPlace() throws IOException {
    try {
      return watchedDirectory.check(config.directory())
          && watchedSegment.check(segments.newest().path());
    } catch (WalException e) {
      // The path may lead to another log now, which the close must not write to.
      durableEnd.stop();
      guard.fail(e);
      throw e;
    }
  }

  @Override
  public boolean canRecordDurableEnd() {
    return true;
  }

  @Override
  public List<StorageFinding> drainFindings() {
    return segments.findings().drain();
  }

  @Override
  public DirectoryState directoryState() throws IOException {
    return StateFile.stateOf(config, identity);
  }

  @Override
  public void store(DirectoryState state) throws IOException {
    if (guard.isClosed()) {
      throw new WalException("the log in " + config.directory() + " is closed");
    }
    StateFile.of(identity, state).write(config);
  }

  @Override
  public SnapshotStore snapshots() {
    return snapshots;
  }

  @Override
  public void close() throws IOException {
    if (guard.isClosed()) {
      return;
    }
    try {
      if (!guard.hasFailed() && !underWay) {
        spares.pin(true);
        writer.urgent(true);
        guard.write(this::writeWaitingHardStates);
        durableEnd.onCleanStop();
      }
    } finally {
      release();
    }
  }

  private void writeWaitingHardStates() throws IOException {
    for (Map.Entry<Long, GroupLog> group : groups.all().entrySet()) {
      if (group.getValue().hardStateWaits()) {
        records.add(group.getKey(), group.getValue(), Persist.NOTHING, true);
      }
    }
    progress.planClose();
    flush();
  }

  void closeFiles() throws IOException {
    guard.close();
    durableEnd.stop();
    spares.close();
    writer.close();
    segments.close();
    snapshots.close();
  }

  void release() throws IOException {
    try {
      closeFiles();
    } finally {
      DataDirectory.unlock(lock);
    }
  }
}
