// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.time.Scheduler;
import dev.balsa.raft.simulator.time.Trace;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Connects one replica's {@link ObservedStateMachine} to the checkers of its simulation. */
@NullMarked
public abstract class MachineObserver<R> {
  final MachineOwner owner;
  final Scheduler scheduler;
  final Trace trace;
  protected final DatabaseFiles files;
  public final long group;

  /** The incarnation of the log for which the database was last opened. */
  long incarnation;

  protected MachineObserver(
      MachineOwner owner, long group, Scheduler scheduler, Trace trace, DatabaseFiles files) {
    this.owner = owner;
    this.group = group;
    this.scheduler = scheduler;
    this.trace = trace;
    this.files = files;
  }

  protected final ObservedStateMachine<R> wrap(StateMachine<R> machine) {
    ObservedStateMachine<R> observed =
        machine instanceof DurableStateMachine<R> durable
            ? new ObservedDurableMachine<>(durable, this)
            : new ObservedStateMachine<>(machine, this);
    if (machine instanceof ApplyHook hook) {
      hook.afterEachCommand(observed::afterCommand);
    }
    owner.hosted().byGroup.put(group, observed);
    return observed;
  }

  /** The index of the last command at or below this one that any replica has applied, or 0. */
  protected abstract long lastCommandUpTo(long index);

  /** Whether a batch is cut between these two commands, to compare the state there. */
  protected boolean comparesBetween(long index, long next) {
    return false;
  }

  /** Compares the state with that of the other replicas at the same index. */
  protected abstract void compare();

  /** The machine has stated a result. A typed one does so right after each entry. */
  protected void onResult(long previousIndex, byte[] command, R result) {}

  /** The machine has thrown, and this is the command that it read last. */
  protected void onFailed(long index, byte[] command) {}

  /** The machine has returned from the batch with this command. */
  protected void onApplied(long index, byte[] command) {}

  /** The machine has returned from a batch, or from a part of one. */
  protected abstract void afterBatch();

  /** The whole state was replaced, and has been compared. Only an undo may take it back. */
  protected void afterReplacement(boolean isUndo) {}

  protected void beforeClose() {}

  protected abstract void violated(Property property, String what);

  /** The user's code has thrown where the host may only log it. */
  protected abstract void onThrown(String call, Throwable failure);

  // ---------------------------------------------------------------- databases

  protected abstract void onOpenFailed(Path directory, Exception failure);

  /** Returns the index that the database had made durable before. */
  protected abstract long onOpened(Path directory, long index);

  /** A flush or an installation has made this command durable. */
  protected void onDurable(long lastCommand) {}

  /** The host learns that this index is durable. */
  protected void onFlushReported(long index) {}

  /** A checkpoint is made in this directory. Returns what to run when it is written. */
  protected Runnable onCheckpoint(Path directory) {
    return () -> {};
  }

  protected void onInstalling(Path checkpoint) {}

  /** The database has imported a snapshot from the heap, which ends with this command. */
  protected void onImported(long lastCommand) {}

  /** The database has applied a batch or installed a checkpoint. */
  protected abstract void onCaughtUp();
}
