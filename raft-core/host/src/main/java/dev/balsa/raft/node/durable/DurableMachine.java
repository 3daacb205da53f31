// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.durable.MachineDirectory.Stage;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes all calls of one {@link DurableStateMachine} except {@code apply}, and tracks the index
 * that its database must report.
 *
 * <p><b>Threads.</b> The group's apply tasks or their slow calls, and before those the thread that
 * starts the group, unless a method says otherwise.
 */
@NullMarked
public final class DurableMachine {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** A completed flush: the log may be compacted up to {@code index}, with this marker. */
  public record Flushed(long index, Marker marker, boolean isPartial) {}

  /** Hears of a checkpoint. */
  interface CheckpointListener {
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
  private final MachineBinding binding;
  private final boolean isImport;

  /** Checkpoints that wait for the snapshot worker. */
  private final Map<Path, DurableStateMachine.Checkpoint> unreleased =
      Collections.synchronizedMap(new TreeMap<>());

  /**
   * Held while a checkpoint is written, so that the database is not closed or replaced under it.
   */
  private final Object writing = new Object();

  private long checkpoints;

  /** The last entry that the state includes; the database never hears of entries of Raft itself. */
  private volatile long applied;

  /** The lowest index that the database may report for the current state. */
  private volatile long stored;

  /** The highest index that it can have been given. */
  private volatile long given;

  /** The directory is known not to be another member's. */
  private volatile boolean isOwned;

  private volatile boolean isClosed;
  private long indexAheadOfOwnLog;
  private boolean hasOpened;

  /** The index of the last {@link #receiveOwn}. */
  private volatile long ownCopyIndex;

  private Optional<Object> directoryKey = Optional.empty();
  private long directoryCheckedNanos;
  private boolean hadData;

  /** A batch has begun and not ended. If it threw, the machine may hold a part of it. */
  private volatile boolean isInBatch;

  private final StateFence fence;
  private final Installer installer;
  private volatile @Nullable Exception installFailure;
  private volatile Consumer<IOException> onTransientFailure = failure -> {};
  private BooleanSupplier commit = () -> true;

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
    this.context = context;
    this.health = health;
    this.machine = machine;
    this.isImport = isImport;
    health.allowSlowCalls();
    this.files = new MachineDirectory(root, health.id());
    this.binding = new MachineBinding(context.identity, health.id(), files, isImport);
    this.fence = health.stateFence();
    this.installer = new Installer(machine, files, fence);
    binding.connect(context.options.strict(), this::onReported);
  }

  /** Sets what is called, on any thread, when the machine reports a failure that can pass. */
  public void onTransientFailure(Consumer<IOException> handler) {
    onTransientFailure = handler;
  }

  /** Sets what commits an open transaction, and returns false if it has lost it. */
  public void commitWith(BooleanSupplier commit) {
    this.commit = commit;
  }

  private void onReported(IOException failure) {
    onFailure(failure, generation());
  }

  /** Acts on a failure outside {@code apply}, of work that began in this generation. */
  private void onFailure(Throwable failure, long generation) {
    if (!maybeDiscard(failure, generation)
        && Failures.isTransient(failure)
        && generation == generation()) {
      onTransientFailure.accept(failure instanceof IOException io ? io : new IOException(failure));
    }
  }

  /**
   * Has the database replaced by a peer's if this failure of it is a corruption, and returns
   * whether it is. For any thread.
   */
  public boolean maybeDiscard(Throwable failure) {
    return maybeDiscard(failure, fence.generation());
  }

  /** The same for work that began in this {@linkplain #generation generation} of the state. */
  boolean maybeDiscard(Throwable failure, long generation) {
    boolean isCorrupt = Failures.corruption(failure) != null;
    if (isCorrupt) {
      fence.discard(new StateFence.Reason(true, Failures.describe(failure)), generation);
    }
    return isCorrupt;
  }

  /** For any thread. */
  long generation() {
    return fence.generation();
  }

  /** Makes it survive a restart that the database is discarded. For the snapshot worker. */
  public void recordDiscard() throws IOException {
    if (!isClosed && !context.state.terminated) {
      installer.recordDiscard();
    }
  }

  /** What an operator can do if no peer can supply the state. For any thread. */
  public String remedyForDiscard() {
    return "the files in %s are kept; restore a backup, or stop this member, delete %s if it exists, and start it to use them as they are"
        .formatted(files, files.discarded());
  }

  /** Has the machine check a checkpoint. Not for the loop. */
  void verify(Path checkpoint) throws IOException {
    // The check may use what closing the machine frees.
    synchronized (writing) {
      if (isStopping()) {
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

  /** Has the machine drop what it has not committed; returns the index that it has then. */
  public long reopen() throws IOException {
    releaseCheckpoints();
    // Until it succeeds the database may be closed.
    isInBatch = true;
    long index = machine.reopenAfterFailure();
    if (index < 0 || index > given) {
      throw new IOException(
          "reopenAfterFailure() returned index %s, but the state machine has applied up to %s"
              .formatted(index, given));
    }
    onReplaced(index);
    return index;
  }

  /** A flush or checkpoint could make a part of a batch durable, or spread a discarded state. */
  private void requireSound() throws IOException {
    if (!checkDirectory()) {
      throw new IOException(files + " is gone");
    }
    if (fence.isRaised()) {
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

  /**
   * Fails the group and returns false if its directory is gone. A database can flush to deleted
   * files, and the log would then drop the only copy of their entries.
   */
  private boolean checkDirectory() {
    directoryCheckedNanos = context.clock.nanoTime();
    try {
      if ((directoryKey.isPresent() && !directoryKey.equals(files.key())) || isDatabaseGone()) {
        health.fail(
            "its machine directory is gone",
            new IOException(
                files
                    + " was deleted, replaced or unmounted while the database was open. Put it back, or start without it to fetch the state from a peer"));
        return false;
      }
    } catch (IOException e) {
      LOG.debug("group {}: cannot look up {}", health.id(), files, e);
    }
    return true;
  }

  /** Not by its key: a machine may replace this directory, and may have failed while it did. */
  private boolean isDatabaseGone() throws IOException {
    return hadData
        && Files.notExists(files.data())
        && !fence.isRaised()
        && !installer.isUnfinished();
  }

  MachineDirectory files() {
    return files;
  }

  /** The lowest index that the database may report for the current state. For any thread. */
  public long storedIndex() {
    return stored;
  }

  /** Whether work on this machine's files should be abandoned. For any thread. */
  boolean isStopping() {
    return isClosed || context.state.stopping || health.hasFailed();
  }

  /**
   * Opens the database, and finishes an installation that a crash interrupted.
   *
   * @param lastIndex the highest index that the database may have
   */
  public void open(long lastIndex) throws IOException {
    maybeBringBack();
    maybeSetAside(lastIndex);
    binding.checkDirectory(context.storage.formerClusterIds());
    isOwned = true;
    NavigableSet<Long> interrupted = files.indexes(Stage.INSTALLING);
    if (!interrupted.isEmpty()) {
      requireWithinLog(interrupted.last(), lastIndex);
      // A half-replaced database may not open, and nothing in it is needed.
      FileTrees.delete(files.data());
    }
    FileTrees.delete(files.checkpoints());
    FileTrees.create(files.data());
    try {
      long index = machine.open(binding);
      hasOpened = true;
      requireWithinLog(index, lastIndex);
      binding.bind(index);
      directoryKey = files.key();
      directoryCheckedNanos = context.clock.nanoTime();
      onReplaced(index);
      if (!interrupted.isEmpty()) {
        finishInstall(interrupted.last());
      } else if (index > 0) {
        // Only now: if the database is empty or does not open, the saved one may be the only copy.
        installer.deleteLeftover();
      }
    } catch (IOException | RuntimeException e) {
      // Without the identity file nothing proves that the files are this log's to replace.
      if (isImport || !binding.isRecorded() || !maybeDiscard(e)) {
        throw e;
      }
    }
    if (isImport) {
      installer.forgetDiscard();
    } else {
      installer.restoreDiscard();
    }
    if (isImport) {
      // They are another cluster's states, at indexes that this one will use as well.
      files.deleteReceivedUpTo(Long.MAX_VALUE);
    }
  }

  /** A log that was only missing, on a volume that was not mounted, gets its database back. */
  private void maybeBringBack() throws IOException {
    boolean isDisplaced =
        !isImport
            && (!MachineDirectory.exists(context, health.id()) || binding.isOfFormerIncarnation());
    Path own = isDisplaced ? files.findSetAside(binding.identity()) : null;
    if (own != null) {
      files.bringBack(own);
      LOG.warn(
          "group {}: the log has returned, so its database {} is used again", health.id(), own);
    }
  }

  /**
   * The database of a lost log may be ahead of the new one, and is fetched again from the leader.
   */
  private void maybeSetAside(long lastIndex) throws IOException {
    DirectoryState directory = context.directory.state();
    if (isImport || !directory.isReplacement() || !MachineDirectory.exists(context, health.id())) {
      return;
    }
    boolean isUnlabeled =
        lastIndex == 0
            && directory.formerGroups().contains(health.id())
            && files.identity() == null;
    if (isUnlabeled || binding.isOfFormerIncarnation()) {
      LOG.warn(
          "group {}: the database of the lost log is set aside as {}; keep it until this member is a voter again, since it is used again if that log returns",
          health.id(),
          files.setAside());
    }
  }

  /**
   * The database's index if {@link #open} failed because the log has lost entries that the database
   * has applied; otherwise 0.
   */
  public long indexAheadOfOwnLog() {
    return indexAheadOfOwnLog;
  }

  /**
   * The same, while that database is open and has been neither discarded nor replaced. For any
   * thread.
   */
  public long usableIndexAheadOfLog() {
    return hasOpened && stored == 0 && !fence.isRaised() ? indexAheadOfOwnLog : 0;
  }

  /**
   * Stores a checkpoint of this database as if a peer had sent it for that snapshot. For any
   * thread; {@code done} gets null or the failure.
   */
  public void receiveOwn(SnapshotMetadata snapshot, Consumer<@Nullable Exception> done) {
    ownCopyIndex = snapshot.index();
    checkpoint(
        new CheckpointListener() {
          @Override
          public void onWritten(Path directory) {
            try {
              verify(directory);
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
              discard(directory);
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

  /** The entries that led to such a state are gone, and with them this member's promises. */
  private void requireWithinLog(long index, long lastIndex) {
    if (index < 0) {
      throw new IllegalStateException(
          "group " + health.id() + ": open() returned " + index + "; return 0 for a new database");
    }
    if (index > lastIndex) {
      indexAheadOfOwnLog = binding.isRecorded() && !isImport ? index : 0;
      if (indexAheadOfOwnLog == 0
          && context.directory.state().formerGroups().contains(health.id())) {
        throw new IllegalStateException(
            "the database of group "
                + health.id()
                + " is at index "
                + index
                + ", but this member's log was lost, and Balsa cannot set aside a database outside "
                + files
                + "; move it away and start the member again");
      }
      throw new IllegalStateException(
          "the database of group "
              + health.id()
              + " is at index "
              + index
              + ", beyond the end of the log at index "
              + lastIndex
              + remedyForShortLog(lastIndex));
    }
  }

  private String remedyForShortLog(long lastIndex) {
    if (binding.isOfFormerCluster()) {
      return "; the log was recovered offline without entries that the database has applied. To"
          + " keep them, move the log directory away and start this member alone with"
          + " bootstrapFromState(...). If the cluster has other voters, move "
          + files
          + " and the log directory away instead, and join it again";
    }
    return lastIndex == 0
        ? "; give the log directory that belongs to it, or found a new cluster on this"
            + " data with bootstrapFromState(...)"
        : "; the log has lost entries or is an older copy. Restore it, or remove this"
            + " member and add it again under a new id with empty directories. A sole voter"
            + " needs an empty log directory and bootstrapFromState(...) instead";
  }

  /** Whether an intact checkpoint at this index has been received and not been installed. */
  public boolean isReceived(long index) throws IOException {
    if (!Files.isDirectory(files.of(Stage.READY, index))) {
      return false;
    }
    try {
      // An earlier release may have received it.
      verify(files.of(Stage.READY, index));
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

  /** Replaces the state by the received checkpoint at this index. May be repeated. */
  public void install(long index) throws IOException {
    try {
      if (!installer.isUnfinished()) {
        prepareReplacement();
        long old = index == ownCopyIndex ? 0 : Math.max(stored, usableIndexAheadOfLog());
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

  /** Whether {@link #install} has thrown this, as opposed to the snapshot store. */
  public boolean isInstallFailure(Throwable failure) {
    return failure.equals(installFailure);
  }

  private void prepareReplacement() throws IOException {
    releaseCheckpoints();
    boolean isSound = !fence.isCorrupt();
    if (isSound && isInBatch) {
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
    if (stored > 0 || indexAheadOfOwnLog > 0 || !isSound) {
      installer.saveOld(isSound);
    }
  }

  private void finishInstall(long index) throws IOException {
    releaseCheckpoints();
    installer.finish(index);
    onReplaced(index);
    freeReceivedUpTo(index);
  }

  /** Replaces the state by a snapshot that an in-memory state machine wrote. */
  public void importSnapshot(InputStream in, long index) throws IOException {
    releaseCheckpoints();
    if (fence.reason() != null) {
      prepareReplacement();
    }
    machine.importSnapshot(in, index);
    installer.onReplaced();
    onReplaced(index);
  }

  private void onReplaced(long index) {
    hadData = Files.exists(files.data());
    isInBatch = false;
    given = index;
    stored = index;
    applied = index;
  }

  /** The machine is about to apply a batch that is not empty. */
  public void onApplying(StateMachine.Batch<?> batch) {
    if (context.clock.nanoTime() - directoryCheckedNanos >= TimeUnit.SECONDS.toNanos(1)) {
      checkDirectory();
    }
    isInBatch = true;
    given = batch.lastIndex();
    stored = batch.index(batch.size() - 1);
  }

  public void onApplied(long index) {
    isInBatch = false;
    applied = index;
  }

  /** Has the snapshot worker delete what was received up to this index. For any thread. */
  public void freeReceivedUpTo(long index) {
    context
        .snapshotsOf(health.id())
        .add(Task.of(() -> tidy(() -> files.deleteReceivedUpTo(index))));
  }

  /** Deletes a checkpoint that was made here. Not for the loop. */
  void discard(Path checkpoint) {
    tidy(() -> FileTrees.delete(checkpoint));
  }

  private interface Deletion {
    void run() throws IOException;
  }

  private void tidy(Deletion deletion) {
    try {
      // Once closed, the directory may have another owner, who tidies it when it starts.
      if (isOwned && !isClosed && !context.state.terminated) {
        deletion.run();
      }
    } catch (IOException e) {
      LOG.warn("group {}: cannot delete a checkpoint in {}: {}", health.id(), files, e.toString());
    }
  }

  /**
   * Ends an apply task with a flush of the database, and completes {@code result} on any thread.
   */
  public void flush(CompletableFuture<Flushed> result) {
    health.runSlow(() -> beginFlush(result), () -> {});
  }

  private void beginFlush(CompletableFuture<Flushed> result) {
    long index = applied;
    long needed = stored;
    long generation = generation();
    try {
      requireSound();
      Objects.requireNonNull(machine.flush(), "flush() returned null")
          .whenComplete(
              (durable, failure) -> {
                if (failure != null) {
                  onFailure(failure, generation);
                  result.completeExceptionally(failure);
                } else if (durable == null || durable < 0 || durable > given) {
                  // Its index cannot be trusted, and entries that it lacks would be deleted.
                  result.completeExceptionally(impossibleIndex(durable));
                } else if (durable < needed) {
                  result.complete(new Flushed(durable, new Marker(durable), true));
                } else {
                  result.complete(new Flushed(index, new Marker(needed), false));
                }
              });
    } catch (Exception e) {
      onFailure(e, generation);
      result.completeExceptionally(e);
    } catch (Error e) {
      health.fail("the state machine could not flush at index " + index, e);
    }
  }

  private IOException impossibleIndex(@Nullable Long durable) {
    return new IOException(
        "flush() reported index "
            + durable
            + ", but the state machine has applied up to "
            + given
            + "; report the Batch.lastIndex() that is durable in the database");
  }

  /** Makes a checkpoint between two batches. For any thread. */
  void checkpoint(CheckpointListener listener) {
    health
        .applies()
        .add(
            new Task() {
              @Override
              public void run() {
                health.runSlow(() -> beginCheckpoint(listener), () -> {});
              }

              @Override
              public boolean mayTakeLong() {
                return true;
              }
            });
  }

  private void beginCheckpoint(CheckpointListener listener) {
    if (isStopping()) {
      return;
    }
    Path directory = files.checkpoints().resolve(Long.toString(++checkpoints));
    try {
      requireSound();
      FileTrees.create(files.checkpoints());
      DurableStateMachine.Checkpoint checkpoint =
          Objects.requireNonNull(machine.checkpoint(directory), "checkpoint() returned null");
      unreleased.put(directory, checkpoint);
      listener.onBegun(applied);
      context.snapshotsOf(health.id()).add(Task.of(() -> writeCheckpoint(directory, listener)));
    } catch (Exception e) {
      onFailure(e, generation());
      discard(directory);
      listener.onFailed(e);
    } catch (Error e) {
      health.fail("the state machine could not make a checkpoint at index " + applied, e);
    }
  }

  private void writeCheckpoint(Path directory, CheckpointListener listener) {
    long generation = generation();
    try {
      synchronized (writing) {
        if (isStopping()) {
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
    } catch (Exception e) {
      maybeDiscard(e, generation);
      discard(directory);
      listener.onFailed(e);
      return;
    } catch (Error e) {
      health.fail("the state machine could not write a checkpoint", e);
      return;
    }
    context.metrics.checkpointsMade.add(1);
    listener.onWritten(directory);
  }

  /** Releases the checkpoints and closes the machine, once. Waits for one that is being written. */
  public void close() {
    if (isClosed) {
      return;
    }
    synchronized (writing) {
      tidy(() -> FileTrees.delete(files.checkpoints()));
      isClosed = true;
      releaseCheckpoints();
      closeQuietly(health.id(), machine);
    }
  }

  /** A checkpoint may read the database, so none may outlast it. Waits for one being written. */
  private void releaseCheckpoints() {
    synchronized (writing) {
      for (DurableStateMachine.Checkpoint checkpoint : unreleased.values()) {
        closeQuietly(health.id(), checkpoint::release);
      }
      unreleased.clear();
    }
  }

  /** Logs what closing throws. */
  public static void closeQuietly(long group, Closeable resource) {
    try {
      resource.close();
    } catch (Throwable e) {
      // The log has every entry that was not flushed.
      LOG.warn("group {}: the state machine could not be closed", group, e);
    }
  }
}
