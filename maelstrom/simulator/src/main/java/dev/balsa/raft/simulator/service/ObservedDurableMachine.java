// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.service.DatabaseFiles.Step;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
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
  private final MemberMachine<R> home;
  private final DatabaseFiles files;
  private final List<ObservedCheckpoint> unreleased = new ArrayList<>();
  private boolean isClosedByHost;

  ObservedDurableMachine(DurableStateMachine<R> machine, MemberMachine<R> home) {
    super(machine, home);
    this.machine = machine;
    this.home = home;
    this.files = home.database();
  }

  @Override
  public long open(MachineContext context) throws IOException {
    files.onOpening(context.directory());
    // An overwritten database is right to throw.
    long index =
        files.isCorrupt() ? machine.open(context) : call("open", () -> machine.open(context));
    String how = "opened its database at index " + index + " after " + files.lastCrash();
    shared.trace.note("open", member.id(), how);
    if (index < files.promised()) {
      violated(
          Property.DURABILITY,
          how + ", but flush or install had made index " + files.promised() + " durable");
    }
    shared.checkers.onFlushed(member, 0);
    onReplaced(lastCommandUpTo(index), how);
    compare();
    return index;
  }

  @Override
  public void apply(Batch<R> batch) {
    FileImage before = begin(Step.APPLY);
    super.apply(batch);
    end(Step.APPLY, before);
    files.onCaughtUp();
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
    long index;
    try {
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
    files.onFlushed(files.now(), lastCommandUpTo(index));
    CompletableFuture<Long> reported = new CompletableFuture<>();
    home.owner.later(
        home.chance.logUniform(10_000, 200_000_000),
        () -> {
          shared.trace.note("flushed", member.id(), index, index);
          shared.checkers.onFlushed(member, index);
          reported.complete(index);
        });
    return reported;
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    FileImage before = begin(Step.CHECKPOINT);
    shared.trace.note("checkpoint", member.id(), lastApplied(), lastApplied());
    ObservedCheckpoint checkpoint =
        new ObservedCheckpoint(call("checkpoint", () -> machine.checkpoint(directory)));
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
    FileImage before = begin(Step.INSTALL);
    shared.trace.note("install", member.id(), index, index);
    run("install", () -> machine.install(directory, index));
    end(Step.INSTALL, before);
    files.onFlushed(files.now(), lastCommandUpTo(index));
    files.onCaughtUp();
    shared.checkers.onFlushed(member, index);
    onReplaced(lastCommandUpTo(index), "installed a checkpoint of index " + index);
    compare();
  }

  @Override
  public void close() {
    if (isClosedByHost) {
      violated(Property.BOUNDED_RESOURCES, "closes its state machine twice");
    } else if (!unreleased.isEmpty() && !files.isDead()) {
      violated(
          Property.BOUNDED_RESOURCES, "closes its state machine before it releases a checkpoint");
    }
    isClosedByHost = true;
    closeOnce();
  }

  /** After a crash the host releases nothing, but native resources must not leak. */
  @Override
  void beforeClose() {
    files.beforeClose();
    List.copyOf(unreleased).forEach(ObservedCheckpoint::release);
  }

  @Override
  public int unreleasedCheckpoints() {
    return unreleased.size();
  }

  /** Returns the files if the process is to die in this step, and otherwise null. */
  private @Nullable FileImage begin(Step step) {
    if (files.isDead()) {
      throw new IllegalStateException("the simulated process is dead");
    }
    return files.isFatal(step) ? files.beginFatal(machine) : null;
  }

  private void end(Step step, @Nullable FileImage before) {
    if (before != null) {
      shared.trace.note("crash in", member.id(), step.name());
      files.dieAfter(before);
      home.owner.onPowerFailed();
      throw new IllegalStateException("the simulated process dies in " + step);
    }
  }

  private long lastCommandUpTo(long index) {
    return shared.checkers.machines().lastCommandUpTo(index);
  }

  private void violated(Property property, String what) {
    shared.checkers.verdict().violated(property, member + " " + what);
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
      onThrown(name, e);
      throw new IOException(e);
    }
  }

  private final class ObservedCheckpoint implements Checkpoint {
    private final Checkpoint checkpoint;

    ObservedCheckpoint(Checkpoint checkpoint) {
      this.checkpoint = checkpoint;
    }

    @Override
    public void write() throws IOException {
      run("Checkpoint.write", checkpoint::write);
    }

    @Override
    public void release() {
      if (!unreleased.remove(this)) {
        violated(Property.BOUNDED_RESOURCES, "releases a checkpoint twice");
        return;
      }
      try {
        checkpoint.release();
      } catch (RuntimeException e) {
        onThrown("Checkpoint.release", e);
      }
    }
  }
}
