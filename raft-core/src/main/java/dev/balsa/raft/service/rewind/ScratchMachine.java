// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.replay.ReplaySupervisor;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.apply.CommandBatch;
import dev.balsa.raft.node.durable.Failures;
import dev.balsa.raft.node.durable.FileTrees;
import dev.balsa.raft.node.sched.LogText;
import dev.balsa.raft.node.snapshot.SnapshotOutput;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.spi.StateMachine;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs a state machine without a host, in a private directory that {@link #close} deletes. States
 * pass through files there, so the heap never holds a second copy.
 *
 * <p><b>Threads.</b> One at a time, but for the methods of {@link MachineContext}.
 */
@NullMarked
final class ScratchMachine implements MachineContext, Closeable {
  private static final String OUTSIDE =
      "the state machine has opened an existing database, which a rewind would overwrite; keep the database in MachineContext.directory(), or give this run an empty one";

  private final StateMachine<?> machine;
  private final CommittedLog log;
  private final Path root;
  private long loadedIndex;
  private volatile boolean isOpen;
  private volatile @Nullable IOException reported;

  /** The machine's own code has thrown, and not its storage. */
  static final class ApplyException extends IOException {
    private static final long serialVersionUID = 1;

    ApplyException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** The directory is beside the output, whose disk the operator has chosen. */
  ScratchMachine(StateMachine<?> machine, CommittedLog log, Path output) throws IOException {
    this.machine = machine;
    this.log = log;
    this.root =
        Files.createTempDirectory(FileTrees.parent(output), output.getFileName() + ".scratch-");
  }

  static void requireUsable(StateMachine<?> machine, CommittedLog log) throws IOException {
    // It may be a running member's, such as a Spring bean, whose state would be replaced.
    if (!TypedControl.find(machine).map(TypedControl::settingsControl).orElseThrow().isNewGroup()) {
      throw new IllegalStateException("this state machine has already run; rewind with a new one");
    }
    // A recovery commits the whole log without a quorum, so other members may have other entries.
    if (log.isRecovering()) {
      throw new IOException(
          "this member was stopped during a recovery; use another member's directory, or a copy from before the recovery");
    }
  }

  /** A path for the caller's own use, which {@link #close} deletes. */
  Path file(String name) {
    return root.resolve(name);
  }

  /** Replaces the whole state, also that of an earlier replay. */
  BackupPart load(Backup backup) throws IOException {
    log.progress.accept("loading the backup");
    BackupPart base = backup.part(log.group);
    Path files = Files.createDirectory(root.resolve("base"));
    FileSink unpack =
        (name, size, data) -> {
          Files.createDirectories(FileTrees.parent(files.resolve(name)));
          Files.copy(data, files.resolve(name));
        };
    backup.read(part -> part.equals(base) ? unpack : FileSink.NONE);
    if (machine instanceof DurableStateMachine<?> database) {
      install(database, base, files);
    } else if (base.isDurable()) {
      throw BaseBackup.unsuitable(
          backup
              + " holds a database, but this state machine is on the heap; use the code that ran the commands");
    } else {
      try (InputStream in = Files.newInputStream(files.resolve(BackupPart.SNAPSHOT))) {
        machine.restore(in);
      }
    }
    FileTrees.delete(files);
    loadedIndex = base.index();
    // A member that was left out of a skip may have taken the backup.
    SkipId wrong = log.firstWronglyApplied(loadedIndex);
    if (wrong != null) {
      throw BaseBackup.unsuitable(
          "the backup includes index %s, which the group has skipped; name an older backup, or another member's"
              .formatted(wrong.index()));
    }
    return base;
  }

  private void install(DurableStateMachine<?> database, BackupPart base, Path files)
      throws IOException {
    if (!isOpen) {
      Files.createDirectory(directory());
      // The directory is empty, so a database with data is elsewhere, and may be a member's.
      if (database.open(this) != 0) {
        throw new IOException(OUTSIDE);
      }
      isOpen = true;
    }
    if (base.isDurable()) {
      database.install(files, base.index());
    } else {
      try (InputStream in = Files.newInputStream(files.resolve(BackupPart.SNAPSHOT))) {
        database.importSnapshot(in, base.index());
      }
    }
  }

  void supervise(ReplaySupervisor supervisor) {
    ((ReplaySupervisor.Subject) TypedControl.find(machine).orElseThrow()).supervise(supervisor);
  }

  /** Applies the entries after the loaded backup. The remedy is for an {@link ApplyException}. */
  void replay(long last, String remedy) throws IOException {
    log.progress.accept("replaying %s entries".formatted(Math.max(0, last - loadedIndex)));
    CommittedLog.Cursor cursor = log.read(loadedIndex + 1, last, "replayed");
    while (cursor.hasNext()) {
      apply(machine, cursor.next().stream().map(log::asApplied).toList(), remedy);
      requireNoFailure();
    }
  }

  private static <R> void apply(StateMachine<R> machine, List<Entry> entries, String remedy)
      throws IOException {
    CommandBatch<R> batch = new CommandBatch<>(entries, null);
    try {
      if (batch.size() > 0) {
        machine.apply(batch);
      }
    } catch (RuntimeException e) {
      if (e.getCause() instanceof ReplaySupervisor.Failure failure) {
        throw failure.unwrap();
      }
      Throwable cause = LogText.escape(e);
      String message = LogText.messageOrType(cause) + "; ";
      throw Failures.isTransient(e)
          ? new IOException(message + "check the disk of the output and its free space", cause)
          : new ApplyException(message + remedy, cause);
    }
  }

  /** Stores the state, and returns its files by their names in a backup. */
  Map<String, Path> save() throws IOException {
    Path files = root.resolve("result");
    if (machine instanceof DurableStateMachine<?> database) {
      DurableStateMachine.Checkpoint checkpoint = database.checkpoint(files);
      try {
        checkpoint.write();
      } finally {
        checkpoint.release();
      }
      database.verifyCheckpoint(files);
    } else {
      writeSnapshot(Files.createDirectory(files).resolve(BackupPart.SNAPSHOT));
    }
    requireNoFailure();
    return FileTrees.files(files);
  }

  /**
   * The size of a snapshot, if a derived codec writes the state, and otherwise 0. Unlike the bytes,
   * it does not depend on the order of a hash table.
   */
  long derivedStateBytes() throws IOException {
    if (TypedControl.find(machine).map(TypedControl::checks).orElseThrow().derivedFormat() == 0) {
      return 0;
    }
    Path file = root.resolve("measured");
    writeSnapshot(file);
    long bytes = Files.size(file);
    Files.delete(file);
    return bytes;
  }

  private void writeSnapshot(Path file) throws IOException {
    StateMachine.Snapshot view = machine.snapshot();
    try (OutputStream out = Files.newOutputStream(file)) {
      SnapshotOutput.write(view, out, () -> false);
    } finally {
      view.release();
    }
  }

  /** A database that has reported a failure may have lost writes. */
  private void requireNoFailure() throws IOException {
    IOException failure = reported;
    if (failure != null) {
      throw failure;
    }
  }

  @Override
  public long clusterId() {
    return log.identity.clusterId();
  }

  @Override
  public long group() {
    return log.group;
  }

  @Override
  public MemberId member() {
    return log.identity.member();
  }

  @Override
  public Path directory() {
    return root.resolve("data");
  }

  @Override
  public Path temporaryDirectory() {
    return root;
  }

  @Override
  public void reportFailure(IOException failure) {
    if (Failures.isTransient(failure) || Failures.corruption(failure) != null) {
      reported = failure;
    }
  }

  /** Stops {@code open} before it writes to a member's database. The backup's ids are checked. */
  @Override
  public void checkOwner(@Nullable String stored) {
    if (!isOpen && stored != null && !stored.isEmpty()) {
      throw new IllegalStateException(OUTSIDE);
    }
  }

  @Override
  public void close() throws IOException {
    if (machine instanceof DurableStateMachine<?> database) {
      Failures.closeQuietly(log.group, database);
    }
    FileTrees.delete(root);
  }
}
