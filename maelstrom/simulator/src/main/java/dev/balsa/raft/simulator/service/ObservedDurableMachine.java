// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.node.machine.Transactions;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.service.DatabaseFiles.Step;
import dev.balsa.raft.simulator.service.HostedMachines.Effect;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A user's durable state machine: records what a crash leaves of its files, crashes inside its
 * calls, and checks that it and the host keep their contract.
 */
@NullMarked
final class ObservedDurableMachine<R> extends ObservedStateMachine<R>
    implements DurableStateMachine<R> {
  /** In wall-clock time. */
  private static final long FLUSH_TIMEOUT_SECONDS = 60;

  private final DurableStateMachine<R> machine;
  private final DatabaseFiles files;
  private final List<ObservedCheckpoint> unreleased = new ArrayList<>();
  private boolean isClosedByHost;

  /** How many earlier batches the open transaction has. */
  private long openBatches;

  private boolean hasStorageFailed;

  ObservedDurableMachine(DurableStateMachine<R> machine, MachineObserver<R> observer) {
    super(machine, observer);
    this.machine = machine;
    this.files = observer.files;
  }

  @Override
  public long open(MachineContext context) throws IOException {
    long index;
    try {
      index = machine.open(context);
    } catch (IOException | RuntimeException e) {
      observer.onOpenFailed(context.directory(), e);
      throw e;
    }
    files.onOpening(context.directory());
    observer.incarnation = context.member().incarnation();
    long promised = observer.onOpened(context.directory(), index);
    onOpened(index, promised, files.lastCrash());
    return index;
  }

  private void onOpened(long index, long promised, String cause) {
    String how = "opened its database at index " + index + " after " + cause;
    note("open", how);
    if (index < promised) {
      observer.violated(
          Property.DURABILITY,
          how + ", but flush or install had made index " + promised + " durable");
    }
    onReplaced(
        observer.lastCommandUpTo(index),
        how,
        "opening the database: the stored index does not fit the state, or a part is not stored");
  }

  @Override
  public long reopenAfterFailure() throws IOException {
    requireStorage();
    long index;
    try {
      index = machine.reopenAfterFailure();
    } catch (IOException e) {
      // The default refuses, and the replica then needs a restart.
      if (String.valueOf(e.getMessage()).contains("cannot reopen its database")) {
        failedIndex = Long.MAX_VALUE;
      } else {
        observer.onThrown("reopenAfterFailure", e);
      }
      throw e;
    }
    if (hasStorageFailed) {
      hosted.effects.add(Effect.REOPEN);
    }
    isDirty = true; // it may have dropped a transaction
    onOpened(index, files.promised(), "a failure, without a restart");
    return index;
  }

  private void requireStorage() throws TransientStorageException {
    if (hosted.isStorageFailing) {
      hasStorageFailed = true;
      throw storageFailure();
    }
  }

  private TransientStorageException storageFailure() {
    wasInterrupted = true;
    note("db fails", "after index " + lastApplied());
    return new TransientStorageException("the database's disk is full (injected)", null);
  }

  @Override
  void maybeFailStorage() {
    try {
      if (hosted.losesTransactionAfter > 0 && openBatches >= hosted.losesTransactionAfter) {
        hosted.losesTransactionAfter = 0;
        hosted.effects.add(Effect.LOST_TRANSACTION);
        throw storageFailure();
      }
      requireStorage();
    } catch (TransientStorageException e) {
      isDirty = true;
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void apply(Batch<R> batch) {
    FileImage before = begin(Step.APPLY);
    if (hosted.isStorageFailing) {
      compare(); // the reopened database must arrive at this state
    }
    long openBytes =
        TypedControl.find(this)
            .flatMap(TypedControl::transactions)
            .map(Transactions::uncommittedBytes)
            .orElse(0L);
    openBatches = openBytes > 0 ? openBatches + 1 : 0;
    if (!(machine instanceof TypedMachine)) {
      maybeFailStorage();
    }
    super.apply(batch);
    end(Step.APPLY, before);
    observer.onCaughtUp();
  }

  @Override
  Runnable beginPart() {
    if (!files.isFatal(Step.APPLY)) {
      return super.beginPart();
    }
    files.onNextCall();
    return files::observe;
  }

  /** Waits for the real flush, so that only simulated time decides when the host learns of it. */
  @Override
  public CompletionStage<Long> flush() {
    FileImage before = begin(Step.FLUSH);
    requireClean("flush");
    long index;
    try {
      requireStorage();
      index =
          call(
              "flush",
              () ->
                  machine
                      .flush()
                      .toCompletableFuture()
                      .get(FLUSH_TIMEOUT_SECONDS, TimeUnit.SECONDS));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
    end(Step.FLUSH, before);
    onDurable(index);
    CompletableFuture<Long> reported = new CompletableFuture<>();
    observer.owner.later(
        files.chance.logUniform(10_000, 200_000_000),
        () -> {
          note("flushed", "index " + index);
          observer.onFlushReported(index);
          reported.complete(index);
        });
    return reported;
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    FileImage before = begin(Step.CHECKPOINT);
    requireClean("checkpoint");
    requireStorage();
    note("checkpoint", "index " + lastApplied());
    ObservedCheckpoint checkpoint =
        new ObservedCheckpoint(
            call("checkpoint", () -> machine.checkpoint(directory)),
            observer.onCheckpoint(directory));
    unreleased.add(checkpoint);
    // The checkpoint's receiver must arrive at this state.
    compare();
    end(Step.CHECKPOINT, before);
    return checkpoint;
  }

  @Override
  public void verifyCheckpoint(Path directory) throws IOException {
    run("verifyCheckpoint", () -> machine.verifyCheckpoint(directory));
  }

  @Override
  public void install(Path directory, long index) throws IOException {
    // First: the host records an installation even if it could not checkpoint the old database.
    files.onInstalling();
    observer.onInstalling(directory);
    FileImage before = begin(Step.INSTALL);
    note("install", "index " + index);
    run("install", () -> machine.install(directory, index));
    end(Step.INSTALL, before);
    onDurable(index);
    observer.onCaughtUp();
    observer.onFlushReported(index);
    onReplaced(
        observer.lastCommandUpTo(index),
        "installed a checkpoint of index " + index,
        "installing a checkpoint: install keeps a part of the old state, or the checkpoint lacks one");
  }

  @Override
  public void importSnapshot(InputStream snapshot, long index) throws IOException {
    // It is read first, so that an injected disk fault does not count as the import's failure.
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(snapshot.readAllBytes()));
    long lastCommand = in.readLong(); // ObservedStateMachine.snapshot has put it in front
    note("import", "index " + index);
    run("the import of a snapshot", () -> machine.importSnapshot(in, index));
    onDurable(index);
    observer.onCaughtUp();
    observer.onFlushReported(index);
    observer.onImported(lastCommand);
    onReplaced(
        lastCommand,
        "imported a snapshot of index " + index,
        "an import: it leaves out a part of the old state, or stores it differently from apply");
  }

  private void onDurable(long index) {
    long lastCommand = observer.lastCommandUpTo(index);
    files.onFlushed(files.now(), lastCommand);
    observer.onDurable(lastCommand);
  }

  @Override
  public void close() {
    if (isClosedByHost) {
      observer.violated(Property.BOUNDED_RESOURCES, "closes its state machine twice");
    } else if (!unreleased.isEmpty() && !files.isDead()) {
      observer.violated(
          Property.BOUNDED_RESOURCES, "closes its state machine before it releases a checkpoint");
    }
    isClosedByHost = true;
    closeOnce();
  }

  /** After a crash the host releases nothing, but native resources must not leak. */
  @Override
  void beforeClose() {
    List.copyOf(unreleased).forEach(ObservedCheckpoint::release);
  }

  @Override
  public int unreleasedCheckpoints() {
    return unreleased.size();
  }

  /** Returns the files if the process is to die in this step, and otherwise null. */
  private @Nullable FileImage begin(Step step) {
    if (files.isDead() || !observer.owner.isRunning()) {
      throw new IllegalStateException("the simulated process is dead");
    }
    files.crashIn(hosted.fatalStep);
    return files.isFatal(step) ? files.beginFatal(machine) : null;
  }

  private void end(Step step, @Nullable FileImage before) {
    if (before != null) {
      note("crash in", step.name());
      files.dieAfter(before);
      observer.owner.onPowerFailed();
      throw new IllegalStateException("the simulated process dies in " + step);
    }
  }

  private void note(String what, String detail) {
    observer.trace.note(what, observer.owner.observed().id(), detail);
  }

  private interface Action {
    void run() throws IOException;
  }

  private void run(String name, Action action) throws IOException {
    call(
        name,
        () -> {
          action.run();
          return name;
        });
  }

  /** The files never fail, so an exception is a bug, also where the host would go on. */
  private <T> T call(String name, Callable<T> action) throws IOException {
    try {
      return Objects.requireNonNull(action.call(), name + " returned null");
    } catch (Exception e) {
      observer.onThrown(name, e);
      throw new IOException(e);
    }
  }

  private final class ObservedCheckpoint implements Checkpoint {
    private final Checkpoint checkpoint;
    private final Runnable onWritten;

    ObservedCheckpoint(Checkpoint checkpoint, Runnable onWritten) {
      this.checkpoint = checkpoint;
      this.onWritten = onWritten;
    }

    @Override
    public void write() throws IOException {
      run("Checkpoint.write", checkpoint::write);
      onWritten.run();
    }

    @Override
    public void release() {
      if (!unreleased.remove(this)) {
        observer.violated(Property.BOUNDED_RESOURCES, "releases a checkpoint twice");
        return;
      }
      try {
        checkpoint.release();
      } catch (RuntimeException e) {
        observer.onThrown("Checkpoint.release", e);
      }
    }
  }
}
