// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.sim.CrashMode;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One member's state machine in a {@code Simulation}, through all its runs: created at each start,
 * checked while it runs, closed at each crash.
 */
@NullMarked
public final class MemberMachine<R> extends MachineObserver<R> {
  private final Machines<R> shared;
  private @Nullable ObservedStateMachine<R> current;
  private @Nullable Path directory;

  /** The highest index that the database of each incarnation has reported as durable. */
  private final Map<Long, Long> flushed = new TreeMap<>();

  MemberMachine(Machines<R> shared, MachineOwner owner, SeededRandom chance) {
    super(owner, Observed.GROUP, shared.scheduler, shared.trace, new DatabaseFiles(chance));
    this.shared = shared;
  }

  /** The state machine for a new run. */
  public ObservedStateMachine<R> create() {
    current = wrap(shared.create());
    if (current instanceof DurableStateMachine) {
      useDirectory();
    }
    if (TypedControl.find(current).filter(TypedControl::usesTime).isPresent()) {
      // The leader proposes time entries.
      shared.checkers.operations().allowOtherProposers();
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
    return files;
  }

  /** Closes the state machine, unless that was done already. */
  public void close() {
    if (current != null) {
      current.closeOnce();
    }
  }

  /** Closes the state machine, and takes from its files what the crash does. */
  public void crash(CrashMode mode) {
    close();
    files.crash(mode);
  }

  /** The member gets another disk while it is down; a database belongs to one log. */
  public void wipe() {
    if (directory != null) {
      FileImage.delete(directory);
      files.onWiped();
    }
  }

  // ---------------------------------------------------------------- checks

  private ObservedStateMachine<R> machine() {
    return Objects.requireNonNull(current);
  }

  @Override
  protected long lastCommandUpTo(long index) {
    return shared.checkers.machines().lastCommandUpTo(index);
  }

  /** Members cut the log into batches differently, so all are cut at the same multiples. */
  @Override
  protected boolean comparesBetween(long index, long next) {
    return index / shared.digestEvery != next / shared.digestEvery;
  }

  @Override
  protected void compare() {
    StateMachine<R> state = machine().delegate();
    byte[] digest = shared.service.stateDigest(state);
    String text = shared.service.describeState(state);
    if (digest == null && text == null && state instanceof DurableStateMachine) {
      violated(
          Property.NO_FAILURE,
          "is a DurableStateMachine, which has no snapshot to compare members by; simulate a"
              + " Service that overrides describeState or stateDigest");
      return;
    }
    shared
        .states
        .compare(
            machine(), owner.observed().toString(), shared.service.stateFormat(state), digest, text)
        .map(how -> how + shared.service.stateAdvice())
        .ifPresent(how -> shared.checkers.verdict().violated(Property.STATE_MACHINE_SAFETY, how));
  }

  @Override
  protected void onResult(long previousIndex, byte[] command, R result) {
    shared.service.onResult(machine(), command, result);
  }

  @Override
  protected void onFailed(long index, byte[] command) {
    shared.service.onFailed(index, command);
  }

  @Override
  protected void onApplied(long index, byte[] command) {
    shared.checkers.onApplied(owner.observed(), index, command);
  }

  @Override
  protected void afterBatch() {
    try {
      shared.service.checkInvariants(machine().delegate());
    } catch (RuntimeException | AssertionError e) {
      violated(
          Property.INVARIANT,
          "after index %s: %s\n  it last applied %s\n  %s %s"
              .formatted(
                  machine().lastApplied(),
                  Verdict.describe(e),
                  machine().lastCommand(),
                  owner.observed(),
                  machine().origin()));
    }
  }

  @Override
  protected void afterReplacement(boolean isUndo) {
    if (isUndo) {
      shared.checkers.machines().onUndo(owner.observed());
    }
    shared.checkers.onRestored(owner.observed(), machine().lastApplied());
    afterBatch();
  }

  @Override
  protected void beforeClose() {
    files.beforeClose();
  }

  @Override
  protected void violated(Property property, String what) {
    shared.checkers.verdict().violated(property, owner.observed() + " " + what);
  }

  @Override
  protected void onThrown(String call, Throwable failure) {
    violated(Property.NO_FAILURE, "failed in " + call + ": " + Verdict.describe(failure));
  }

  @Override
  protected void onOpenFailed(Path data, Exception failure) {
    files.onOpening(data);
    files.onOpenFailed(failure);
    // An overwritten database is right to throw.
    if (!files.isCorrupt()) {
      onThrown("open", failure);
    }
  }

  @Override
  protected long onOpened(Path data, long index) {
    // To the checkers, a log that returns is a new directory, but the host brings its database
    // back.
    onFlushReported(Math.min(index, flushed.getOrDefault(incarnation, 0L)));
    return files.promised();
  }

  @Override
  protected void onFlushReported(long index) {
    flushed.merge(incarnation, index, Math::max);
    shared.checkers.onFlushed(owner.observed(), index);
  }

  @Override
  protected void onImported(long lastCommand) {
    shared.service.onImported(machine(), lastCommand);
  }

  @Override
  protected void onCaughtUp() {
    files.onCaughtUp();
  }
}
