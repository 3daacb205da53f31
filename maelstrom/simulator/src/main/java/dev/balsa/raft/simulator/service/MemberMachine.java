// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.sim.CrashMode;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One member's state machine through all its runs: created at each start, closed at each crash. */
@NullMarked
public final class MemberMachine<R> {
  /** The member. */
  public interface Owner {
    Observed observed();

    /** Runs the action after a delay, unless the member crashes first. */
    void later(long delayNanos, Runnable action);

    /** The member crashes at the end of the current event. */
    void onPowerFailed();
  }

  final Machines<R> shared;
  final Owner owner;
  final SeededRandom chance;
  private final DatabaseFiles database;
  private @Nullable ObservedStateMachine<R> current;
  private @Nullable Path directory;

  MemberMachine(Machines<R> shared, Owner owner, SeededRandom chance) {
    this.shared = shared;
    this.owner = owner;
    this.chance = chance;
    this.database = new DatabaseFiles(chance);
  }

  /** The state machine for a new run. */
  public ObservedStateMachine<R> create() {
    StateMachine<R> machine = shared.create();
    if (machine instanceof DurableStateMachine<R> durable) {
      useDirectory();
      current = new ObservedDurableMachine<>(durable, this);
    } else {
      current = new ObservedStateMachine<>(machine, this);
    }
    return current;
  }

  /** Gives the host a machine directory, also if this state machine is in memory. */
  public void useDirectory() {
    directory = shared.directory().resolve("member-" + owner.observed().id());
  }

  /** The host's machine directory; null if it needs none. */
  public @Nullable Path directory() {
    return directory;
  }

  public DatabaseFiles database() {
    return database;
  }

  /** Closes the state machine, unless that was done already. */
  public void close() {
    if (current != null) {
      current.closeOnce();
      current = null;
    }
  }

  /** Closes the state machine, and takes from its files what the crash does. */
  public void crash(CrashMode mode) {
    close();
    database.crash(mode);
  }

  /** The member gets another disk while it is down; a database belongs to one log. */
  public void wipe() {
    if (directory != null) {
      FileImage.delete(directory);
      database.onWiped();
    }
  }
}
