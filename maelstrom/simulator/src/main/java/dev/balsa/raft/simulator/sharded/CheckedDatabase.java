// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.check.Property;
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
      HostProcess<?, R, M> process, long shard, M machine, DurableStateMachine<?> database) {
    super(process, shard, machine);
    this.database = database;
    this.files = new DatabaseFiles(process.server.random);
    process.world.expect(Event.DATABASE_CRASH);
    process.world.expect(Event.TORN_DATABASE_WRITE);
  }

  @Override
  public long open(MachineContext context) throws IOException {
    long index;
    try {
      index = database.open(context);
    } catch (IOException e) {
      process.onFailure("cannot open shard " + shard, e);
      throw e;
    }
    files.onOpening(context.directory());
    applied = checker.lastEntryUpTo(index);
    files.onFlushed(files.now(), applied);
    long flushed = process.server.flushed.getOrDefault(shard, 0L);
    if (index < flushed) {
      checker.violated(
          Property.DURABILITY,
          position(),
          "the database had flushed index " + flushed + " before the crash");
    }
    checkState("after opening the database");
    return index;
  }

  @Override
  public void apply(Batch<Applied<R>> batch) {
    FileImage before = begin(DatabaseFiles.Step.APPLY);
    super.apply(batch);
    end(before);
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
    process.later(
        process.server.random.logUniform(10_000, 200_000_000), () -> reported.complete(index));
    return reported;
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    FileImage before = begin(DatabaseFiles.Step.CHECKPOINT);
    Checkpoint checkpoint = database.checkpoint(directory);
    unreleased.add(checkpoint);
    end(before);
    return new Checkpoint() {
      @Override
      public void write() throws IOException {
        checkpoint.write();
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
      process.onFailure("cannot verify a checkpoint of shard " + shard, e);
      throw e;
    }
  }

  @Override
  public void install(Path directory, long index) throws IOException {
    // After a crash the host repeats the installation on an empty database. It has recorded that
    // even if the process has died in the checkpoint of the old one.
    process.server.flushed.remove(shard);
    FileImage before = begin(DatabaseFiles.Step.INSTALL);
    database.install(directory, index);
    end(before);
    applied = checker.lastEntryUpTo(index);
    onDurable(applied);
    checkState("after installing a checkpoint");
  }

  private void onDurable(long index) {
    files.onFlushed(files.now(), index);
    process.server.flushed.put(shard, index);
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
      process.world.count(Event.DATABASE_CRASH, process.id());
      process.exit();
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
      if (files.hasTorn()) {
        process.world.count(Event.TORN_DATABASE_WRITE, process.id());
      }
    }
  }
}
