// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Durable log and hard state of many groups, in one stream.
 *
 * <p><b>Threads.</b> {@link #bootstrap}, {@link #recover}, {@link #write}, {@link #submit} and what
 * it returns, {@link #isStorageFull}, {@link #retryStorage}, the other methods that manage disk
 * space and {@link #close} are called by one thread at a time, the log worker's. {@link #read} and
 * {@link #entryBytes} may be called by another thread at any time.
 *
 * <p><b>Errors.</b> An {@link IOException} from {@code write} is final: the engine accepts no
 * further write, because after a failed fsync nobody knows what is on the disk. The node stops.
 */
public interface LogEngine extends AutoCloseable {
  /** Whose log this is. */
  LogIdentity identity();

  /**
   * The cluster ids that this log had before offline recoveries gave it new ones. The host accepts
   * this member's databases from those clusters, and binds them to the current id. For any thread.
   */
  default Set<Long> formerClusterIds() throws IOException {
    return Set.of();
  }

  /** The largest payload that an entry may have, in bytes. */
  default int maxEntryBytes() {
    return Integer.MAX_VALUE;
  }

  /**
   * What this group left behind, or null if the engine has never heard of it. Called whenever the
   * group starts, before anything is written to it. Null for a deleted group too. An engine that
   * {@link #canDelete} is also asked about groups that do not run, before a deletion.
   */
  RecoveredLog recover(long group) throws IOException;

  /**
   * Starts a group with its first snapshot, which has index 0 for a new cluster. Durable on return.
   *
   * @throws IOException if the group exists already, or was deleted
   */
  void bootstrap(long group, SnapshotMetadata snapshot) throws IOException;

  /**
   * Writes all of these, in order, with one write and at most one sync. On return everything is
   * durable; if no write among them {@linkplain dev.balsa.raft.model.Persist#mustSync() must be
   * synced}, it may be durable only with a later one.
   *
   * @throws IOException if anything of it may not be durable. The engine is then closed for writing
   */
  void write(List<GroupWrite> writes) throws IOException;

  /**
   * Begins what {@link #write} does, to be done step by step: whoever drives the engine can do
   * something else between two steps, and a simulation let the power fail there. What is read
   * meanwhile is what was durable before, or some of what has become durable since.
   *
   * <p>One at a time: until it has ended, nothing else is written and no group begins. The list is
   * not to be changed meanwhile. An engine that has no steps does everything in the first one.
   *
   * @throws IOException as {@code write} does
   */
  default Submission submit(List<GroupWrite> writes) throws IOException {
    return () -> {
      write(writes);
      return true;
    };
  }

  /**
   * Begins to create and delete groups, each at most once in the list, with one sync for all. It is
   * advanced like a {@linkplain #submit write}; after a crash each change is there whole or not at
   * all. The default calls {@link #bootstrap} for each.
   *
   * @throws IOException as {@link #write} does, or if a group to create exists or was deleted
   * @throws UnsupportedOperationException for a deletion or readmission, unless {@link #canDelete}
   */
  default Submission submitChanges(List<GroupChange> changes) throws IOException {
    if (changes.stream().anyMatch(change -> change.first() == null || change.isReadmission())) {
      throw new UnsupportedOperationException("deleting groups is not supported by this engine");
    }
    return () -> {
      for (GroupChange change : changes) {
        bootstrap(change.group(), change.first());
      }
      return true;
    };
  }

  /** Whether this engine deletes groups and keeps their tombstones. For any thread. */
  default boolean canDelete() {
    return false;
  }

  /** The tombstone of a deleted or readmitted group; null for any other. For any thread. */
  default @Nullable Tombstone tombstone(long group) {
    return null;
  }

  /** Whether this group has a tombstone and was not readmitted. For any thread. */
  default boolean isDeleted(long group) {
    return false;
  }

  /** A copy of the ids of the {@linkplain #isDeleted deleted} groups, ascending. For any thread. */
  default Set<Long> deletedGroups() {
    return Set.of();
  }

  /**
   * A copy of the ids of the groups that have a log here, ascending. For any thread.
   *
   * @throws UnsupportedOperationException by default
   */
  default Set<Long> storedGroups() {
    throw new UnsupportedOperationException("listing groups is not supported by this engine");
  }

  /** A write under way. */
  @FunctionalInterface
  interface Submission {
    /**
     * Takes the next step, and waits until it is done: as a rule one write to a file, or one sync.
     *
     * @return whether the write has ended: then everything is durable, as {@link #write} says, and
     *     this is not called again
     * @throws IOException if anything may not be durable. The engine is then closed for writing
     */
    boolean advance() throws IOException;

    /**
     * Whether the last step found no room on the disk and has changed nothing. Then {@link
     * #isStorageFull} holds too, and {@code advance} may be called again as long as it takes: the
     * write goes on when there is room.
     */
    default boolean waitsForRoom() {
      return false;
    }
  }

  /**
   * Entries of a durable range, from its first index on: as many as {@code maxBytes} allow, by
   * {@link Entry#bytes()}, and at least one. None if the log does not hold the first any more, for
   * it may have been cut or compacted since it was asked for.
   *
   * @throws IOException if one cannot be read, or is not intact; never returns altered data. A
   *     {@link java.nio.file.FileSystemException} if a file could not even be opened, for want of a
   *     file handle, say: then the host tries again
   */
  List<Entry> read(long group, IndexRange range, int maxBytes) throws IOException;

  /**
   * The size of one durable entry by {@link Entry#bytes()}, or -1 if the log does not hold it. The
   * host asks when a group starts, for the entries below its snapshot. The default reads the entry.
   */
  default int entryBytes(long group, long index) throws IOException {
    List<Entry> found = read(group, new IndexRange(index, index), 1);
    return found.isEmpty() ? -1 : found.get(0).bytes();
  }

  /**
   * Whether room is running out: what is under way can still be written, and little more. The host
   * then takes no further commands. Asked by the log worker after each write.
   */
  default boolean isStorageFull() {
    return false;
  }

  /**
   * Looks for room again, after {@link #isStorageFull}: called by the log worker now and then as
   * long as there is none. Whether some was found, {@code isStorageFull} tells, if not at once.
   */
  default void retryStorage() {}

  /**
   * Whether storage will be full soon unless the log is compacted. The host then takes snapshots
   * early and keeps no trailing entries. Asked after each write, so it must be cheap.
   */
  default boolean isStorageLow() {
    return false;
  }

  /**
   * Asks the engine to leave this many bytes of the disk free for the next snapshot: it should
   * report {@link #isStorageFull} rather than grow the log into them. Called after each write; 0 if
   * the host takes no automatic snapshots.
   */
  default void reserveSnapshotSpace(long bytes) {}

  /**
   * Allocates the disk space for these writes, which are submitted next if the result is true.
   *
   * <p>After false the host holds them back, and all later ones, and asks again from time to time.
   * Meanwhile it submits their compactions alone, without calling this method: those are what frees
   * space, so an engine should always keep enough for them.
   *
   * @throws IOException as {@link #write} does
   */
  default boolean allocate(List<GroupWrite> writes) throws IOException {
    return true;
  }

  /**
   * Begins one bounded slice of the work that frees disk space after a compaction, such as copying
   * the few live entries out of an old file. The host advances it like a write, and calls again
   * between writes until the result is null.
   *
   * @param releaseUnused whether to also delete files that are only kept for reuse
   * @return null if there is nothing left to do
   * @throws IOException as {@link #write} does
   */
  default @Nullable Submission reclaim(boolean releaseUnused) throws IOException {
    return null;
  }

  /**
   * Whether files that are no longer needed wait for {@link #reclaim}; false by default. The host
   * asks when it starts, and on the writing thread after each submission.
   */
  default boolean hasReclaimWork() {
    return false;
  }

  /**
   * This group's entries whose term and index are known and whose data is corrupt, ascending. Only
   * an engine {@linkplain LogDirectory#withRepair opened for repair} has any. Its {@link #read}
   * marks what it finds, ends before a marked entry, and throws {@link CorruptDataException} if
   * that is the first. Repair, truncation, reset and compaction clear marks. For any thread.
   */
  default List<EntryId> corruptEntries(long group) {
    return List.of();
  }

  /**
   * Those of the {@link #corruptEntries} that may never have been durable, ascending: commands of
   * the last write before a crash, which the {@linkplain #recordDurableEnd recorded end} does not
   * cover. If no voter has an intact copy of one, the group drops it and all later entries. The
   * default reports none, so that nothing is dropped. For any thread.
   */
  default List<EntryId> tornEntries(long group) {
    return List.of();
  }

  /**
   * How often this engine has dropped a write that was in doubt: once if it discarded one when it
   * opened, and once for each truncation of {@link #tornEntries}. For any thread.
   */
  default long tornWritesDropped() {
    return 0;
  }

  /**
   * Begins to store intact copies of {@linkplain #corruptEntries corrupt entries}. It is advanced
   * like a {@linkplain #submit write}; their marks are cleared when it ends. An entry is ignored
   * unless it is marked and has the stored term, type, length and checksum.
   *
   * @throws IOException as {@link #write} does
   */
  default Submission repairEntries(long group, List<Entry> entries) throws IOException {
    return () -> true;
  }

  /**
   * Whether {@link #reclaim} has work to do on corrupt files: moving what is needed out of them and
   * setting them aside. It can become true when the log opens and after any read, scrub or write.
   * Cheap; for any thread.
   */
  default boolean hasRepairWork() {
    return false;
  }

  /**
   * Verifies the next part of the log and the snapshots, and starts over at their end. Corruption
   * is marked and {@linkplain #drainFindings reported}, not thrown. For one thread at a time, which
   * need not be the log worker's.
   *
   * @param maxBytes how much to read; exceeded by at most one batch or snapshot chunk
   * @return the bytes read; less than {@code maxBytes} at the end of a pass, and 0 unless the
   *     engine was opened for repair
   * @throws IOException if a file could not be opened; the caller may try again
   */
  default long scrub(long maxBytes) throws IOException {
    return 0;
  }

  /**
   * Asks the engine to record, apart from the log, how far the log is durable now, so that a later
   * start can distinguish a lost end from a shorter log. The log worker calls it soon after writes
   * pause, and about once a second while they do not. It must neither wait for the disk nor throw.
   */
  default void recordDurableEnd() {}

  /** Whether {@link #recordDurableEnd} does anything. If not, the host sets no timer for it. */
  default boolean canRecordDurableEnd() {
    return false;
  }

  /**
   * Checks that the next start would find the files that this engine has open. The log worker calls
   * it before its work, at most every 100 ms, and every 5 s while idle.
   *
   * @return whether to call it again; by default false
   * @throws IOException if they were deleted or replaced, which stops the host
   */
  default boolean checkFilesInPlace() throws IOException {
    return false;
  }

  /**
   * Removes and returns what was found or repaired since the last call, or while opening, oldest
   * first. The engine has logged each, and keeps a bounded number. Cheap; for any thread.
   */
  default List<StorageFinding> drainFindings() {
    return List.of();
  }

  /**
   * What was last {@linkplain #store stored} for this incarnation, or {@link DirectoryState#NEW}.
   * The default is null, and a host refuses to start on such an engine. Called when the host is
   * built.
   */
  default @Nullable DirectoryState directoryState() throws IOException {
    return null;
  }

  /**
   * Replaces the {@link #directoryState}, atomically and durably. Called by any thread, one call at
   * a time, also during a write. A failure does not close the engine for writing.
   */
  default void store(DirectoryState state) throws IOException {
    throw new UnsupportedOperationException("a directory state is not supported by this engine");
  }

  /** The snapshots that belong to this log. */
  SnapshotStore snapshots();

  @Override
  void close() throws IOException;
}
