// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.DatabaseDisk;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StorageFaults;
import dev.balsa.raft.node.context.TransferSpace;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.DurableStateMachine;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes, verifies and releases the checkpoints of a database.
 *
 * <p><b>Threads.</b> A checkpoint begins in an apply task, between two batches, and the snapshot
 * worker writes it. Any thread but the loop may call the methods, unless one says otherwise.
 */
@NullMarked
final class Checkpoints {
  /** Receives the progress of a checkpoint. */
  interface Listener {
    /** On the apply worker: the checkpoint has the state after this index. */
    default void onBegun(long index) {}

    /** On the snapshot worker. The listener deletes the directory. */
    void onWritten(Path directory);

    /** On either worker. */
    void onFailed(Exception cause);
  }

  private final HostContext context;
  private final GroupHealth health;
  private final DurableStateMachine<?> machine;
  private final MachineDirectory files;
  private final DatabaseState state;
  private final CorruptionHandler corruption;

  /** Checkpoints that wait for the snapshot worker. */
  private final Map<Path, DurableStateMachine.Checkpoint> unreleased =
      Collections.synchronizedMap(new TreeMap<>());

  /**
   * Held while a checkpoint is written, so that the database is not closed or replaced under it.
   */
  private final Object writing = new Object();

  private long count;

  /** The free space that was not enough for the last checkpoint; -1 if that did not fail so. */
  private volatile long insufficientBytes = -1;

  Checkpoints(
      HostContext context,
      GroupHealth health,
      DurableStateMachine<?> machine,
      MachineDirectory files,
      DatabaseState state,
      CorruptionHandler corruption) {
    this.context = context;
    this.health = health;
    this.machine = machine;
    this.files = files;
    this.state = state;
    this.corruption = corruption;
  }

  /** Makes a checkpoint between two batches. For any thread. */
  void make(Listener listener) {
    health
        .applies()
        .add(
            new Task() {
              @Override
              public void run() {
                health.runSlow(() -> begin(listener), () -> {});
              }

              @Override
              public boolean mayTakeLong() {
                return true;
              }
            });
  }

  private void begin(Listener listener) {
    if (state.isStopping()) {
      return;
    }
    // Each attempt fills the disk for a moment, and fails the commands beside it.
    if (insufficientBytes >= 0
        && DatabaseDisk.freeBytes(files.data()) <= insufficientBytes
        && missingBytes() > 0) {
      listener.onFailed(shortage());
      return;
    }
    insufficientBytes = -1;
    Path directory = files.checkpoints().resolve(Long.toString(++count));
    try {
      state.requireSound();
      FileTrees.create(files.checkpoints());
      DurableStateMachine.Checkpoint checkpoint =
          Objects.requireNonNull(machine.checkpoint(directory), "checkpoint() returned null");
      unreleased.put(directory, checkpoint);
      listener.onBegun(state.applied());
      String release = state.release().lineAt(state.applied());
      context.snapshotsOf(health.id()).add(Task.of(() -> write(directory, release, listener)));
    } catch (Exception e) {
      corruption.onFailure(e);
      abandon(directory, listener, e);
    } catch (Error e) {
      health.fail("the state machine could not make a checkpoint at index " + state.applied(), e);
    }
  }

  private void write(Path directory, @Nullable String release, Listener listener) {
    long generation = corruption.generation();
    try {
      synchronized (writing) {
        if (state.isStopping()) {
          return;
        }
        DurableStateMachine.Checkpoint checkpoint = unreleased.remove(directory);
        if (checkpoint == null) {
          throw new IOException("the state was replaced before its checkpoint was written");
        }
        try {
          checkpoint.write();
        } finally {
          checkpoint.release();
        }
      }
      // A peer would take a missing directory for an empty state.
      if (!Files.isDirectory(directory)) {
        throw new IOException("checkpoint() did not create " + directory);
      }
      if (release != null) {
        MachineDirectory.write(directory.resolve(ReleaseRecord.FILE), release);
      }
    } catch (Exception e) {
      corruption.maybeDiscard(e, generation);
      abandon(directory, listener, e);
      return;
    } catch (Error e) {
      health.fail("the state machine could not write a checkpoint", e);
      return;
    }
    context.metrics.checkpointsMade.add(1);
    listener.onWritten(directory);
  }

  private void abandon(Path directory, Listener listener, Exception cause) {
    boolean isFull = StorageFaults.isDiskFull(cause, files.data()); // before space is freed
    delete(directory);
    listener.onFailed(isFull ? explainFullDisk(cause) : cause);
  }

  /** Called after the unfinished checkpoint has been deleted. */
  private Exception explainFullDisk(Exception cause) {
    insufficientBytes = DatabaseDisk.freeBytes(files.data());
    Exception shortage = shortage();
    shortage.initCause(cause);
    return shortage;
  }

  private long missingBytes() {
    return DatabaseDisk.bytesWithoutWal(files.data()) - DatabaseDisk.freeBytes(files.data());
  }

  private Exception shortage() {
    long missing = missingBytes();
    return new TransferSpace.Shortage(
        missing,
        "No space left in %s: %s; free disk space"
            .formatted(files, TransferSpace.describe(missing, "make")));
  }

  /** Has the machine check a checkpoint. */
  void verify(Path checkpoint) throws IOException {
    // The check may use what closing the machine frees.
    synchronized (writing) {
      if (state.isStopping()) {
        throw new InterruptedIOException("the group stops");
      }
      try {
        machine.verifyCheckpoint(checkpoint);
      } catch (Error e) {
        health.fail("the state machine could not verify a checkpoint", e);
        throw new IOException(e);
      }
    }
  }

  /** Deletes a checkpoint that was made here. */
  void delete(Path checkpoint) {
    state.tidy(() -> FileTrees.delete(checkpoint));
  }

  /** A checkpoint may read the database, so none may outlast it. Waits for one being written. */
  void releaseAll() {
    synchronized (writing) {
      for (DurableStateMachine.Checkpoint checkpoint : unreleased.values()) {
        Failures.closeQuietly(health.id(), checkpoint::release);
      }
      unreleased.clear();
    }
  }

  /** Waits for a checkpoint that is being written or verified, and keeps others from starting. */
  void runExclusively(Runnable action) {
    synchronized (writing) {
      action.run();
    }
  }
}
