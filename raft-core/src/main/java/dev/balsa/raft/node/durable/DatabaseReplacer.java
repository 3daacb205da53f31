// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.DatabaseDisk;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.durable.MachineDirectory.Stage;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the state of an open database: by a received checkpoint, by the snapshot of an in-memory
 * machine, or by what it has last committed. {@link Installer} does the crash-safe file operations.
 *
 * <p><b>Threads.</b> As {@link DurableMachine}.
 */
@NullMarked
public final class DatabaseReplacer {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupHealth health;
  private final DurableStateMachine<?> machine;
  private final MachineDirectory files;
  private final Installer installer;
  private final DatabaseState state;
  private final Checkpoints checkpoints;
  private final StateFence fence;

  /** The index of the last {@link #receiveOwn}. */
  private volatile long ownCopyIndex;

  private volatile @Nullable Exception installFailure;

  DatabaseReplacer(
      HostContext context,
      GroupHealth health,
      DurableStateMachine<?> machine,
      MachineDirectory files,
      Installer installer,
      DatabaseState state,
      Checkpoints checkpoints) {
    this.context = context;
    this.health = health;
    this.machine = machine;
    this.files = files;
    this.installer = installer;
    this.state = state;
    this.checkpoints = checkpoints;
    this.fence = health.stateFence();
  }

  /** Whether an intact checkpoint at this index has been received and not been installed. */
  public boolean isReceived(long index) throws IOException {
    if (!Files.isDirectory(files.of(Stage.READY, index))) {
      return false;
    }
    try {
      // An earlier release may have received it.
      checkpoints.verify(files.of(Stage.READY, index));
      return true;
    } catch (IOException | RuntimeException e) {
      if (Failures.corruption(e) == null) {
        throw e;
      }
      LOG.warn("group {}: the received checkpoint at index {} is corrupt", health.id(), index, e);
      files.deleteReceivedUpTo(index);
      return false;
    }
  }

  /**
   * Stores a checkpoint of this database as if a peer had sent it for that snapshot. For any
   * thread; {@code done} gets null or the failure.
   */
  public void receiveOwn(SnapshotMetadata snapshot, Consumer<@Nullable Exception> done) {
    ownCopyIndex = snapshot.index();
    checkpoints.make(
        new Checkpoints.Listener() {
          @Override
          public void onWritten(Path directory) {
            try {
              checkpoints.verify(directory);
              FileTrees.sync(directory);
              // An earlier attempt may have left one, which no log names yet.
              files.deleteReceivedUpTo(snapshot.index());
              FileTrees.rename(directory, files.of(Stage.READY, snapshot.index()));
              try (SnapshotStore.Sink sink =
                  context.storage.snapshots().create(health.id(), snapshot)) {
                byte[] marker = new Marker(snapshot.index()).bytes();
                sink.write(marker, 0, marker.length);
                sink.commit();
              }
            } catch (IOException | RuntimeException e) {
              checkpoints.delete(directory);
              onFailed(e);
              return;
            }
            done.accept(null);
          }

          @Override
          public void onFailed(Exception cause) {
            done.accept(cause);
          }
        });
  }

  /** Has the snapshot worker delete what was received up to this index. For any thread. */
  public void freeReceivedUpTo(long index) {
    context
        .snapshotsOf(health.id())
        .add(Task.of(() -> state.tidy(() -> files.deleteReceivedUpTo(index))));
  }

  /** Replaces the state by the received checkpoint at this index. May be repeated. */
  public void install(long index) throws IOException {
    try {
      // First, so that a refusal leaves the database as it is.
      state.release().requireFitsCheckpoint(files.of(Stage.READY, index), index);
      if (!installer.isUnfinished()) {
        prepareReplacement();
        long old =
            index == ownCopyIndex ? 0 : Math.max(state.stored(), state.usableIndexAheadOfLog());
        if (old > 0 && Founding.generationOf(index) > Founding.generationOf(old)) {
          // It may hold acknowledged writes that the recovery has given up.
          installer.keepOld("the group was recovered from another replica");
        }
      }
      installer.begin(index);
      finishInstall(index);
    } catch (IOException | RuntimeException e) {
      installFailure = e;
      throw e;
    }
  }

  /** How much more free space a copy of the received checkpoint at this index needs. */
  public long missingBytes(long index) {
    return DatabaseDisk.bytesWithoutWal(files.of(Stage.READY, index))
        + DatabaseDisk.bytesWithoutWal(files.of(Stage.INSTALLING, index))
        - DatabaseDisk.freeBytes(files.data());
  }

  /** Whether {@link #install} has thrown this, as opposed to the snapshot store. */
  public boolean isInstallFailure(Throwable failure) {
    return failure.equals(installFailure);
  }

  private void prepareReplacement() throws IOException {
    checkpoints.releaseAll();
    boolean isSound = !fence.isCorrupt();
    if (isSound && state.isInBatch()) {
      try {
        // Or the machine would commit the rest of that batch into the new database.
        reopen();
      } catch (IOException | RuntimeException e) {
        if (Failures.corruption(e) == null) {
          throw e;
        }
        isSound = false;
      }
    } else if (!health.suspension().isStateIntact()) {
      isSound = false;
    }
    if (state.stored() > 0 || state.indexAheadOfOwnLog() > 0 || !isSound) {
      installer.saveOld(isSound);
    }
  }

  /** Completes an installation that has begun, in this run or before a crash. */
  void finishInstall(long index) throws IOException {
    // The build may have changed since a crash interrupted the installation.
    state.release().requireFitsCheckpoint(files.of(Stage.INSTALLING, index), index);
    checkpoints.releaseAll();
    installer.finish(index);
    state.onReplaced(index);
    freeReceivedUpTo(index);
  }

  /** Replaces the state by a snapshot that an in-memory state machine wrote. */
  public void importSnapshot(InputStream in, long index) throws IOException {
    checkpoints.releaseAll();
    if (fence.reason() != null) {
      prepareReplacement();
    }
    machine.importSnapshot(in, index);
    installer.onReplaced();
    state.onReplaced(index);
  }

  /** Has the machine drop what it has not committed; returns the index that it has then. */
  public long reopen() throws IOException {
    checkpoints.releaseAll();
    state.onReopening();
    long index = machine.reopenAfterFailure();
    if (index < 0 || index > state.given()) {
      throw new IOException(
          "reopenAfterFailure() returned index %s, but the state machine has applied up to %s"
              .formatted(index, state.given()));
    }
    state.onReplaced(index);
    return index;
  }
}
