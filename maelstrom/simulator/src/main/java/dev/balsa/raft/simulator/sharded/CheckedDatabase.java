// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.FileImage;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.wal.sim.CrashMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Wraps a durable state machine: crashes inside its calls, and loses or tears unflushed writes. */
@NullMarked
final class CheckedDatabase<R, M extends TypedMachine<?, R>> extends CheckedMachine<R, M>
    implements DurableStateMachine<Applied<R>> {
  /** In real time. */
  private static final long FLUSH_TIMEOUT_SECONDS = 60;

  private final DurableStateMachine<?> database;
  private final DatabaseFiles files;
  private final List<Checkpoint> unreleased = new ArrayList<>();

  CheckedDatabase(
      ShardProgram<?, R, M> process, long shard, M machine, DurableStateMachine<?> database) {
    super(process, shard, machine);
    this.database = database;
    this.files = new DatabaseFiles(process.server.chance());
    process.world.databases().add(files);
  }

  @Override
  public long open(MachineContext context) throws IOException {
    long index;
    try {
      index = database.open(context);
    } catch (IOException e) {
      if (process.server.databases.behind.contains(shard)) {
        // Shards tries again, and then finds no files.
        process.world.marks().on(Excuse.DATABASE_DELETED);
        FileImage.EMPTY.writeTo(context.directory());
      } else {
        process.server.onFailure("cannot open shard " + shard, e);
      }
      throw e;
    }
    files.onOpening(context.directory());
    process.server.databases.directories.put(shard, context.directory());
    process.server.databases.schemas.merge(shard, process.release.version(), Math::max);
    applied = checker.lastEntryUpTo(index);
    files.onFlushed(files.now(), applied);
    long flushed = process.server.databases.flushed.getOrDefault(shard, 0L);
    if (index < flushed) {
      checker.violated(
          Property.DURABILITY,
          position(),
          "the database had flushed index " + flushed + " before the crash");
    }
    checkState("after opening the database");
    return index;
  }

  /** A rollback does not undo a schema step, so the older release then has the newer schema. */
  @Override
  int schema() {
    return process.server.databases.schemas.getOrDefault(shard, process.release.version());
  }

  @Override
  public void apply(Batch<Applied<R>> batch) {
    FileImage before = begin(DatabaseFiles.Step.APPLY);
    super.apply(batch);
    end(before);
    process.server.databases.behind.remove(shard);
  }

  @Override
  void afterEntry() {
    if (files.isFatal(DatabaseFiles.Step.APPLY)) {
      files.observe();
    }
  }

  /** Waits for the real flush, so that only simulated time decides when the host sees it end. */
  @Override
  public CompletionStage<Long> flush() {
    FileImage before = begin(DatabaseFiles.Step.FLUSH);
    long index =
        database
            .flush()
            .toCompletableFuture()
            .orTimeout(FLUSH_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .join();
    end(before);
    onDurable(checker.lastEntryUpTo(index));
    CompletableFuture<Long> reported = new CompletableFuture<>();
    process.server.later(
        process.server.chance().logUniform(10_000, 200_000_000), () -> reported.complete(index));
    return reported;
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    FileImage before = begin(DatabaseFiles.Step.CHECKPOINT);
    Checkpoint checkpoint = database.checkpoint(directory);
    unreleased.add(checkpoint);
    int schema = schema();
    end(before);
    return new Checkpoint() {
      @Override
      public void write() throws IOException {
        checkpoint.write();
        if (schema > process.world.firstVersion) {
          checker.upgradedCheckpoints.add(FileImage.of(directory));
        }
      }

      @Override
      public void release() {
        unreleased.remove(checkpoint);
        checkpoint.release();
      }
    };
  }

  @Override
  public void verifyCheckpoint(Path directory) throws IOException {
    try {
      database.verifyCheckpoint(directory);
    } catch (IOException e) {
      process.server.onFailure("cannot verify a checkpoint of shard " + shard, e);
      throw e;
    }
  }

  @Override
  public void install(Path directory, long index) throws IOException {
    // After a crash the host repeats the installation on an empty database. It has recorded that
    // even if the process has died in the checkpoint of the old one.
    process.server.databases.flushed.remove(shard);
    process.server.databases.schemas.put(shard, schemaOf(directory));
    FileImage before = begin(DatabaseFiles.Step.INSTALL);
    database.install(directory, index);
    end(before);
    applied = checker.lastEntryUpTo(index);
    onDurable(applied);
    process.server.databases.behind.remove(shard);
    checkState("after installing a checkpoint");
  }

  private int schemaOf(Path checkpoint) {
    boolean isUpgraded =
        !checker.upgradedCheckpoints.isEmpty()
            && checker.upgradedCheckpoints.stream()
                .anyMatch(FileImage.of(checkpoint)::hasSameFiles);
    return isUpgraded ? process.world.lastVersion : process.release.version();
  }

  private void onDurable(long index) {
    files.onFlushed(files.now(), index);
    process.server.databases.flushed.put(shard, index);
  }

  /** Returns the files if the process is to die in this step. */
  private @Nullable FileImage begin(DatabaseFiles.Step step) {
    if (!process.isRunning()) {
      throw new IllegalStateException("the simulated process is dead");
    }
    files.crashIn(process.fatalStep);
    return files.isFatal(step) ? files.beginFatal(machine) : null;
  }

  private void end(@Nullable FileImage before) {
    if (before != null) {
      files.dieAfter(before);

      process.server.exit();
      throw new IllegalStateException("the simulated process dies in " + process.fatalStep);
    }
  }

  @Override
  void crash(CrashMode mode) {
    // The host may have deleted the files of a database that it has closed.
    if (!isClosed || files.isDead()) {
      files.beforeClose();
      unreleased.forEach(Checkpoint::release);
      close();
      files.crash(mode);
    }
  }
}
