// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that keeps its state in a database of its own. It restarts from the index stored
 * there, and the log is compacted without writing the state a second time.
 *
 * <p>{@link #apply} must store {@link Batch#lastIndex()} in the same atomic write as the batch's
 * changes. That write need not be synced: after a crash the host applies the lost batches again.
 *
 * <p><b>Threads.</b> One call at a time, from {@link #open} to {@link #close}, but for the methods
 * of a {@link Checkpoint}. The thread may change between calls, and other groups' machines may be
 * called meanwhile. The host calls {@link #close} exactly once, when the group stops, fails or
 * cannot start, so also if {@link #open} threw or was never called.
 *
 * <p><b>Corruption.</b> If any method throws a {@link CorruptDataException}, or an exception that
 * it caused, the host fetches a peer's checkpoint. Until then it calls only {@link
 * #verifyCheckpoint}, {@link #install} and {@link #close}. So those must work although {@link
 * #open} has failed, and {@code install} must discard a batch that was left unfinished.
 *
 * @param <R> what applying a command results in
 */
@NullMarked
public interface DurableStateMachine<R extends @Nullable Object>
    extends StateMachine<R>, Closeable {
  /**
   * Opens or creates the database.
   *
   * @return the index stored in it; 0 for a new one
   */
  long open(MachineContext context) throws IOException;

  /**
   * Makes everything that was applied so far durable. The host compacts the log only up to an index
   * that this has reported. If it fails, reports an impossible index or takes over 60 election
   * timeouts, the host counts a snapshot failure and tries again. That time limit doubles whenever
   * it passes.
   *
   * @return completes, on any thread, with the index that is now durable in the database
   */
  CompletionStage<Long> flush();

  /**
   * Puts the current state into files in {@code directory}, which does not exist yet, for a member
   * that lacks too much of the log. Commands wait for this call, so use hard links, or leave the
   * copying to {@link Checkpoint#write}. The host deletes the directory when it is not needed.
   *
   * <p>The files must hold every applied batch, flushed or not, and must never change afterwards.
   * Subdirectories are allowed, symbolic links are not. A member that receives a checkpoint makes
   * its own too: to find the files that it need not fetch, and to save its old database.
   */
  Checkpoint checkpoint(Path directory) throws IOException;

  /**
   * Replaces the whole state by a checkpoint of another member, and stores {@code index} with it,
   * last. Both must be durable on return. After a crash the host empties {@link
   * MachineContext#directory}, calls {@link #open} and then this again, so the files must not be
   * changed or moved: copy them, or link those that the database never modifies. After a {@link
   * TransientStorageException} the host repeats the call with back-off. Any other exception but
   * corruption fails the group, and the next start installs again.
   */
  void install(Path directory, long index) throws IOException;

  /**
   * Replaces the whole state by a snapshot of the in-memory state machine that this one succeeds,
   * and stores {@code index} with it. Only a service that migrates needs this. Clear the stored
   * index first and store the new one last, both durably; after a crash the host calls this again.
   * The default refuses, which stops the group and changes nothing.
   */
  default void importSnapshot(InputStream snapshot, long index) throws IOException {
    throw new IOException(
        "the snapshot at index "
            + index
            + " was written by an in-memory state machine; run the same kind on every member, or"
            + " implement DurableStateMachine.importSnapshot to migrate");
  }

  /**
   * Checks the files of a checkpoint, this member's or another's, with the database's own means. It
   * must not change them or touch the open database, because it runs on another thread while
   * further batches are applied. The default checks nothing.
   *
   * @throws CorruptDataException if they are corrupt
   */
  default void verifyCheckpoint(Path directory) throws IOException {}

  /**
   * Closes the database, discards what it has not committed, and opens it again, after a {@link
   * TransientStorageException}. The host then applies the entries above the returned index. It may
   * be called again after it has thrown. The default refuses, so the group fails.
   *
   * @return the index stored in the database
   */
  default long reopenAfterFailure() throws IOException {
    throw new IOException(getClass().getName() + " cannot reopen its database; restart the group");
  }

  /**
   * Called before {@link #open} when a new group is founded on existing data, and not at later
   * starts. {@code open} must then make the data its own, durably, and return at least 1. The
   * default refuses a source.
   *
   * @param source the file to copy, which must not be changed; empty if the data is in place
   */
  default void beforeImport(Optional<Path> source) throws IOException {
    if (source.isPresent()) {
      throw new IOException(
          getClass().getName()
              + " cannot import "
              + source.get()
              + "; put the database into its directory, and found the group without a file");
    }
  }

  /** Not called for a durable state machine. */
  @Override
  default Snapshot snapshot() {
    throw new IllegalStateException("a durable state machine makes checkpoints, not snapshots");
  }

  /** Not called for a durable state machine. */
  @Override
  default void restore(InputStream in) throws IOException {
    throw new IOException("a durable state machine installs checkpoints, not snapshots");
  }

  /** The part of making a checkpoint that need not hold up commands. */
  interface Checkpoint {
    /** For a checkpoint whose files are complete already. */
    Checkpoint COMPLETE = new Checkpoint() {};

    /** Writes the remaining files, on another thread, while further batches are applied. */
    default void write() throws IOException {}

    /**
     * Called exactly once, whether or not {@link #write} was, and before the machine is closed or
     * its state replaced.
     */
    default void release() {}
  }
}
