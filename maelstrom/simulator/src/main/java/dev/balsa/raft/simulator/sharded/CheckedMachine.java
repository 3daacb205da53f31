// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.sim.CrashMode;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Wraps a user's state machine, and shows the shard's checker every entry, result and state. */
@NullMarked
class CheckedMachine<R, M extends TypedMachine<?, R>> implements StateMachine<Applied<R>> {
  final ShardProgram<?, R, ?> process;
  final long shard;
  final M machine;
  final ShardChecker<?, ?, R> checker;

  /** The last entry that the state includes. */
  long applied;

  boolean isClosed;

  private final Function<M, String> checkedState;

  CheckedMachine(ShardProgram<?, R, M> process, long shard, M machine) {
    this.process = process;
    this.shard = shard;
    this.machine = machine;
    this.checker = process.world.checker(shard);
    this.checkedState = process.release.checkedState();
  }

  final ShardChecker.Position position() {
    return new ShardChecker.Position(
        process.id(),
        applied,
        machine instanceof Timed,
        machine instanceof Timed timed ? timed.now().toEpochMilli() : 0,
        machine instanceof Versioned versioned ? versioned.version() : 1);
  }

  /** The release whose schema the state has. Only states of one schema are compared. */
  int schema() {
    return process.release.version();
  }

  final void checkState(String when) {
    try {
      checker.onState(
          position(), process.release.version(), schema(), checkedState.apply(machine), when);
    } catch (RuntimeException | AssertionError e) {
      checker.violated(Property.INVARIANT, position(), when + ": " + Verdict.describe(e));
    }
  }

  @Override
  public void apply(Batch<Applied<R>> batch) {
    machine.apply(new CheckedBatch(batch));
    checkState("after a batch");
  }

  /** Adds the index, which {@link #restore} is not given. */
  @Override
  public Snapshot snapshot() {
    long index = applied;
    Snapshot snapshot = machine.snapshot();
    return new Snapshot() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        new DataOutputStream(out).writeLong(index);
        snapshot.writeTo(out);
      }

      @Override
      public void release() {
        snapshot.release();
      }
    };
  }

  @Override
  public void restore(InputStream in) throws IOException {
    applied = new DataInputStream(in).readLong();
    machine.restore(in);
    checkState("after a restore");
  }

  @Override
  public Optional<MachineControl> machineControl() {
    return machine.machineControl();
  }

  /** A point inside a batch at which the process can die. */
  void afterEntry() {}

  void crash(CrashMode mode) {
    close();
  }

  public void close() {
    if (!isClosed) {
      isClosed = true;
      Release.close(machine);
    }
  }

  private final class CheckedBatch implements Batch<Applied<R>> {
    private final Batch<Applied<R>> batch;

    CheckedBatch(Batch<Applied<R>> batch) {
      this.batch = batch;
    }

    /** A typed machine calls this right after each entry, so its time is still that entry's. */
    @Override
    public void result(int position, Applied<R> result) {
      long previous = applied;
      applied = batch.index(position);
      checker.onEntry(position(), previous, batch.commandNoCopy(position), result);
      batch.result(position, result);
      afterEntry();
    }

    @Override
    public int size() {
      return batch.size();
    }

    @Override
    public long index(int position) {
      return batch.index(position);
    }

    @Override
    public long lastIndex() {
      return batch.lastIndex();
    }

    @Override
    public byte[] command(int position) {
      return batch.command(position);
    }

    @Override
    public boolean isAwaited(int position) {
      return batch.isAwaited(position);
    }
  }
}
