// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;

/**
 * The replicated state machine: the user's service. Every member applies the same commands in the
 * same order, so it must be deterministic: no clock, no chance, no identity hash. And again after a
 * restart, those since the last snapshot: so it has no effects on anything but its state.
 *
 * <p><b>Threads.</b> {@link #apply}, {@link #snapshot} and {@link #restore} are called by one
 * thread at a time, the apply worker. A {@link Snapshot} is written by another.
 *
 * <p>By default all groups of a host share that worker, and it ends all their futures. So while one
 * state machine applies or restores, nothing is applied in the other groups, and no request of
 * theirs is answered, not even that its time is over; elections and replication go on. A state
 * machine that may take seconds for a batch, or minutes to be restored, wants an apply pool.
 *
 * <p>With {@code applyThreads} above 1, a group's calls, queries and callbacks still run one at a
 * time and in order, and each sees the writes of those before it. But the thread changes between
 * calls, so do not rely on thread-local state; and different groups run at the same time, so what
 * their state machines share must be thread-safe. A blocked group occupies one thread of the pool.
 *
 * @param <R> what applying a command results in, on the member where it was proposed
 */
public interface StateMachine<R> {
  /**
   * Applies committed commands. An exception stops the node, and no other group of its host: a
   * state machine that cannot apply what is committed must not go on.
   */
  void apply(Batch<R> batch);

  /**
   * Whether to apply this batch may take longer than a heartbeat can wait, some ten milliseconds.
   * Asked right before {@link #apply}, where the thread that does it is the loop's ({@code
   * applyOnLoop}): another one then does it, at the price of two hand-overs.
   */
  default boolean mayTakeLong(Batch<R> batch) {
    return false;
  }

  /**
   * An unchanging view of the state after the last applied batch. Quick, because commands and reads
   * wait for it; {@link Snapshot#writeTo} does the work on another thread, while further batches
   * are applied. So it must not hand out a collection that changes: a copy of one with immutable
   * values will do until that takes too long, and a persistent one after that.
   */
  Snapshot snapshot();

  /**
   * Replaces the whole state by a snapshot's. Not only at a start: a member that lacks too much
   * gets a snapshot of the leader's while it runs. So what is there has to go first. May close the
   * stream.
   *
   * @throws IOException if these bytes are not a snapshot of this machine. The node stops
   */
  void restore(InputStream in) throws IOException;

  /**
   * Present for the typed state machines, which support replicated time and application versions. A
   * state machine that wraps another returns that one's. Called on any thread.
   */
  default Optional<MachineControl> machineControl() {
    return Optional.empty();
  }

  /**
   * Whether this machine may apply bytes that are not the entries of a typed machine; true by
   * default, and false for a typed machine. A wrapper without commands of its own returns the
   * wrapped machine's answer. The node then refuses all bytes that the typed machine cannot decode.
   * Called once when the group starts, on any thread.
   */
  default boolean acceptsRawCommands() {
    return true;
  }

  /** A state to be written out. */
  interface Snapshot {
    /** Writes the state; called once, off the apply thread. May close the stream. */
    void writeTo(OutputStream out) throws IOException;

    /**
     * Frees what this view holds. Called exactly once, on any thread: after {@link #writeTo}, or
     * instead of it if the snapshot is not needed. An exception is logged.
     */
    default void release() {}
  }

  /**
   * A run of committed commands, in log order. Entries that Raft itself needs are not among them.
   *
   * @param <R> the results' type
   */
  interface Batch<R> {
    /** How many commands there are, at least 1. */
    int size();

    /**
     * The log index of the command at {@code position}, from 0; ascending, not always without gaps.
     */
    long index(int position);

    /**
     * The index that the state stands for after this batch, which a {@link DurableStateMachine}
     * stores with it. May be above the last command's, if entries of Raft itself follow.
     */
    default long lastIndex() {
      return index(size() - 1);
    }

    /**
     * The bytes of the command at {@code position}, in a new array with each call. The caller may
     * keep and change it.
     */
    byte[] command(int position);

    /**
     * As {@link #command}, but returns the log's own array instead of a copy. The caller may keep
     * it and must never change it: the same array is cached and sent to other members.
     */
    default byte[] commandNoCopy(int position) {
      return command(position);
    }

    /** Whether somebody on this member waits for the result at {@code position}. */
    boolean isAwaited(int position);

    /** States the result of the command at {@code position}; may be left out, and is then null. */
    void result(int position, R result);
  }
}
