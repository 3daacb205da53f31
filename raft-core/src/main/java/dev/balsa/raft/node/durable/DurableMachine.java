// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.DatabaseDisk;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StorageFaults;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * One group's {@link DurableStateMachine}, from its opening to its closing. Every call of the
 * machine except {@code apply} is made by this class or by one of its parts: {@link
 * DatabaseOpener}, {@link DatabaseReplacer}, {@link DatabaseFlush} and {@link Checkpoints}. They
 * share a {@link DatabaseState}, and report failures to a {@link CorruptionHandler}.
 *
 * <p><b>Threads.</b> The group's apply tasks or their slow calls, and before those the thread that
 * starts the group, unless a method says otherwise. Any thread may get a part.
 */
@NullMarked
public final class DurableMachine {
  private final GroupHealth health;
  private final DatabaseDisk disk;
  private final DurableStateMachine<?> machine;
  private final MachineDirectory files;
  private final DatabaseState state;
  private final CorruptionHandler corruption;
  private final Checkpoints checkpoints;
  private final DatabaseFlush flush;
  private final DatabaseReplacer replacer;
  private final DatabaseOpener opener;

  /**
   * Does not open the machine yet.
   *
   * @param isImport whether a new group is being founded on the data in it
   */
  public DurableMachine(
      HostContext context, GroupHealth health, DurableStateMachine<?> machine, boolean isImport) {
    Path root = context.machineRoot;
    if (root == null) {
      throw new IllegalArgumentException(
          "a DurableStateMachine needs a directory; call machineDirectory(...) on the builder");
    }
    this.health = health;
    this.disk = context.databaseDisk;
    this.machine = machine;
    health.allowSlowCalls();
    files = new MachineDirectory(root, health.id());
    Installer installer = new Installer(machine, files, health.stateFence());
    DirectoryWatch watch = new DirectoryWatch(context, health, files, installer);
    ReleaseRecord release = new ReleaseRecord(context, health.id(), machine, files);
    state = new DatabaseState(context, health, files, watch, release);
    corruption = new CorruptionHandler(context, files, installer, state, health.stateFence());
    checkpoints = new Checkpoints(context, health, machine, files, state, corruption);
    flush = new DatabaseFlush(health, machine, state, corruption);
    replacer = new DatabaseReplacer(context, health, machine, files, installer, state, checkpoints);
    opener =
        new DatabaseOpener(
            context,
            health,
            machine,
            files,
            installer,
            watch,
            state,
            corruption,
            replacer,
            isImport);
  }

  public CorruptionHandler corruption() {
    return corruption;
  }

  public DatabaseReplacer replacer() {
    return replacer;
  }

  Checkpoints checkpoints() {
    return checkpoints;
  }

  DatabaseFlush flush() {
    return flush;
  }

  MachineDirectory files() {
    return files;
  }

  /**
   * Opens the database, and finishes an installation that a crash interrupted.
   *
   * @param lastIndex the highest index that the database may have
   * @param isJoining whether the member joins a group that exists, and has no log of it yet
   */
  public void open(long lastIndex, boolean isJoining) throws IOException {
    disk.add(files.data(), health.databaseNotes());
    try {
      opener.open(lastIndex, isJoining);
    } catch (TransientStorageException e) {
      throw lacksSpace(e)
          ? new TransientStorageException(
              e.getMessage() + "; the disk is full, so free space and start again", e)
          : e;
    }
  }

  /** The lowest index that the database may report for the current state. For any thread. */
  public long storedIndex() {
    return state.stored();
  }

  /**
   * The database's index if {@link #open} failed because the log has lost entries that the database
   * has applied; otherwise 0.
   */
  public long indexAheadOfOwnLog() {
    return state.indexAheadOfOwnLog();
  }

  /**
   * The same, while that database is open and has been neither discarded nor replaced. For any
   * thread.
   */
  public long usableIndexAheadOfLog() {
    return state.usableIndexAheadOfLog();
  }

  /** Whether the failure comes from a full disk. For any thread but the loop. */
  public boolean lacksSpace(Throwable failure) {
    return StorageFaults.isDiskFull(failure, files.data());
  }

  /**
   * Whether to try a failed write again. A command that lacks space may have been answered, so no
   * skip may follow. For any thread but the loop.
   */
  public boolean isWorthRetrying(Throwable failure) {
    return Failures.isTransient(failure) || lacksSpace(failure);
  }

  /** Whether a file of this size can be written and synced beside the database now. */
  public boolean canWrite(long bytes) {
    return DatabaseDisk.canWrite(files.data(), bytes);
  }

  /** Whether work on this machine's files should be abandoned. For any thread. */
  boolean isStopping() {
    return state.isStopping();
  }

  /** Sets what commits an open transaction, and returns false if it has lost it. */
  public void commitWith(BooleanSupplier commit) {
    state.commitWith(commit);
  }

  /** The machine is about to apply a batch that is not empty. */
  public void onApplying(StateMachine.Batch<?> batch) {
    state.onApplying(batch);
  }

  public void onApplied(long index) {
    state.onApplied(index);
  }

  /** Releases the checkpoints and closes the machine, once. Waits for one that is being written. */
  public void close() {
    if (state.isClosed()) {
      return;
    }
    disk.remove(files.data(), health.databaseNotes());
    checkpoints.runExclusively(
        () -> {
          state.tidy(files::deleteCheckpoints);
          state.onClosed();
          checkpoints.releaseAll();
          Failures.closeQuietly(health.id(), machine);
        });
  }
}
