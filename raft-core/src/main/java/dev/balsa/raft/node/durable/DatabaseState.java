// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the indexes that a database must report, and whether it may be flushed, checkpointed or
 * cleaned up.
 *
 * <p><b>Threads.</b> Updated as in {@link DurableMachine}. Any thread may read the indexes and
 * flags.
 */
@NullMarked
final class DatabaseState {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  interface Deletion {
    void run() throws IOException;
  }

  private final HostContext context;
  private final GroupHealth health;
  private final MachineDirectory files;
  private final DirectoryWatch watch;
  private final ReleaseRecord release;

  /** The last entry that the state includes; the database never sees entries of Raft itself. */
  private volatile long applied;

  /** The lowest index that the database may report for the current state. */
  private volatile long stored;

  /** The highest index that it can have been given. */
  private volatile long given;

  /** A batch has begun and not ended. If it threw, the machine may hold a part of it. */
  private volatile boolean isInBatch;

  /** The directory is known not to be another member's. */
  private volatile boolean isOwned;

  private volatile boolean isClosed;
  private boolean hasOpened;
  private long indexAheadOfOwnLog;
  private BooleanSupplier commit = () -> true;

  DatabaseState(
      HostContext context,
      GroupHealth health,
      MachineDirectory files,
      DirectoryWatch watch,
      ReleaseRecord release) {
    this.context = context;
    this.health = health;
    this.files = files;
    this.watch = watch;
    this.release = release;
  }

  ReleaseRecord release() {
    return release;
  }

  long applied() {
    return applied;
  }

  long stored() {
    return stored;
  }

  long given() {
    return given;
  }

  boolean isInBatch() {
    return isInBatch;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Whether work on this machine's files should be abandoned. */
  boolean isStopping() {
    return isClosed || context.state.stopping || health.hasFailed();
  }

  /** See {@link DurableMachine#indexAheadOfOwnLog}. */
  long indexAheadOfOwnLog() {
    return indexAheadOfOwnLog;
  }

  /** See {@link DurableMachine#usableIndexAheadOfLog}. */
  long usableIndexAheadOfLog() {
    return hasOpened && stored == 0 && !health.stateFence().isRaised() ? indexAheadOfOwnLog : 0;
  }

  void commitWith(BooleanSupplier commit) {
    this.commit = commit;
  }

  void onOwned() {
    isOwned = true;
  }

  /** The machine's {@code open} has returned. Its index is not validated yet. */
  void onOpened() {
    hasOpened = true;
  }

  void onAheadOfOwnLog(long index) {
    indexAheadOfOwnLog = index;
  }

  void onClosed() {
    isClosed = true;
  }

  /** Until the machine has reopened its database, that is as unusable as after half a batch. */
  void onReopening() {
    isInBatch = true;
  }

  /** The machine has opened a database that is at this index. */
  void onReplaced(long index) {
    watch.onReplaced();
    isInBatch = false;
    given = index;
    stored = index;
    applied = index;
    release.onReplaced(index);
  }

  void onApplying(StateMachine.Batch<?> batch) {
    watch.maybeCheck();
    isInBatch = true;
    given = batch.lastIndex();
    stored = batch.index(batch.size() - 1);
  }

  void onApplied(long index) {
    isInBatch = false;
    applied = index;
    // Entries of Raft itself do not reach the machine, and show nothing about its build.
    if (stored > 0) {
      release.onApplied(index);
    }
  }

  /** A flush or checkpoint could make a part of a batch durable, or spread a discarded state. */
  void requireSound() throws IOException {
    if (!watch.check()) {
      throw new IOException(files + " is gone");
    }
    if (health.stateFence().isRaised()) {
      throw new IOException("this member's own state is being restored");
    }
    if (isInBatch || !health.suspension().isStateIntact()) {
      throw new IOException("this replica has stopped applying");
    }
    // Left to the machine, a failed commit would look like a failed flush, and the next batch would
    // follow a lost transaction. And a checkpoint without it would split the replicas.
    if (!commit.getAsBoolean()) {
      throw new IOException("the database has failed to commit");
    }
  }

  /** Deletes checkpoints if the directory belongs to this instance, and logs a failure. */
  void tidy(Deletion deletion) {
    try {
      // Once closed, the directory may have another owner, who tidies it when it starts.
      if (isOwned && !isClosed && !context.state.terminated) {
        deletion.run();
      }
    } catch (IOException e) {
      LOG.warn("group {}: cannot delete a checkpoint in {}: {}", health.id(), files, e.toString());
    }
  }
}
