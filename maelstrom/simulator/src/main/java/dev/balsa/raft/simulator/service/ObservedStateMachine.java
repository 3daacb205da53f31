// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The user's state machine, with what it applies and comes to be reported to the checkers.
 *
 * <p>States can only be compared at the same index, and members cut the log into batches
 * differently; so a batch is cut at every index that is a multiple of {@code digestEvery}.
 */
public class ObservedStateMachine<R> implements StateMachine<R> {
  final Observed member;
  final Machines<R> shared;
  private final StateMachine<R> delegate;

  /** The results that callers on this member wait for, by index. */
  private final TreeMap<Long, R> awaited = new TreeMap<>();

  private long lastApplied;
  private Origin origin;
  private boolean failsNext;
  private boolean hasFailed;
  private boolean isClosed;

  ObservedStateMachine(StateMachine<R> delegate, MemberMachine<R> home) {
    this.delegate = delegate;
    this.member = home.owner.observed();
    this.shared = home.shared;
    this.origin = new Origin("started with an empty state", shared.scheduler.now());
    if (delegate.machineControl().filter(MachineControl::usesTime).isPresent()) {
      // The leader proposes time entries.
      shared.checkers.operations().allowOtherProposers();
    }
  }

  /** The index of the last command that the state contains; 0 if none. */
  public long lastApplied() {
    return lastApplied;
  }

  /** The user's state machine. */
  public StateMachine<R> delegate() {
    return delegate;
  }

  /** Lets the next batch fail before the user's state machine sees it, or takes that back. */
  public void failNext(boolean fails) {
    failsNext = fails;
  }

  /** Whether it has thrown because it was told to. */
  public boolean hasFailed() {
    return hasFailed;
  }

  /** Compares the state with that of the other members at the same index. */
  public void compare() {
    shared.states.compare(this);
  }

  /**
   * Finds the first awaited command in a range of indexes that had this result; null if none did.
   */
  public Indexed<R> takeResult(long from, long to, byte[] command, R result) {
    for (long index : awaited.subMap(from, true, to, true).keySet()) {
      if (awaited.get(index) == result && shared.checkers.machines().isCommand(index, command)) {
        awaited.remove(index);
        return new Indexed<>(index, result);
      }
    }
    return null;
  }

  /** How many checkpoints the host has yet to release. */
  public int unreleasedCheckpoints() {
    return 0;
  }

  /** The last start or restore, for a report. */
  Origin origin() {
    return origin;
  }

  /** Formatted only when a check fails: every compared state has one. */
  record Origin(String how, long nanos) {
    @Override
    public String toString() {
      return String.format(Locale.ROOT, "%s, at %.3f ms", how, nanos / 1e6);
    }
  }

  /** The whole state was replaced by the one after this command. */
  void onReplaced(long lastCommand, String how) {
    lastApplied = lastCommand;
    origin = new Origin(how, shared.scheduler.now());
    shared.checkers.onRestored(member, lastCommand);
    checkInvariants();
  }

  private void checkInvariants() {
    try {
      shared.service.checkInvariants(delegate);
    } catch (RuntimeException | AssertionError e) {
      shared
          .checkers
          .verdict()
          .violated(
              Property.INVARIANT,
              member
                  + " after index "
                  + lastApplied
                  + ": "
                  + Verdict.describe(e)
                  + "\n  "
                  + member
                  + " "
                  + origin());
    }
  }

  /** The user's code threw where the host would only log it. */
  void onThrown(String call, Throwable failure) {
    shared
        .checkers
        .verdict()
        .violated(
            Property.NO_FAILURE, member + " failed in " + call + ": " + Verdict.describe(failure));
  }

  void beforeClose() {}

  /** Part of a batch is about to be applied. Returns what to run whenever the machine uses it. */
  Runnable beginPart() {
    return () -> {};
  }

  @Override
  public Optional<MachineControl> machineControl() {
    return delegate.machineControl();
  }

  final void closeOnce() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    AutoCloseable resource = delegate instanceof AutoCloseable closeable ? closeable : null;
    try (resource) {
      beforeClose();
    } catch (Exception | AssertionError e) {
      onThrown("close", e);
    }
  }

  @Override
  public void apply(Batch<R> batch) {
    if (failsNext) {
      failsNext = false;
      hasFailed = true;
      throw new IllegalStateException("the state machine's own storage fails");
    }
    int begin = 0;
    while (begin < batch.size()) {
      int end = begin + 1;
      // Between two commands may lie entries that only Raft needs, and one of them the multiple.
      while (end < batch.size()
          && batch.index(end) / shared.digestEvery == batch.index(begin) / shared.digestEvery) {
        end++;
      }
      apply(batch, begin, end);
      begin = end;
    }
  }

  private void apply(Batch<R> batch, int begin, int end) {
    boolean isNewStretch =
        batch.index(begin) / shared.digestEvery != lastApplied / shared.digestEvery;
    if (isNewStretch && lastApplied > 0) {
      compare();
    }
    for (int i = begin; i < end; i++) {
      if (batch.isAwaited(i)) {
        awaited.put(batch.index(i), null);
      }
    }
    delegate.apply(new Part<>(batch, begin, end, awaited, beginPart()));
    for (int i = begin; i < end; i++) {
      shared.checkers.onApplied(member, batch.index(i), batch.command(i));
    }
    lastApplied = batch.index(end - 1);
    checkInvariants();
  }

  @Override
  public Snapshot snapshot() {
    long index = lastApplied;
    Snapshot snapshot = delegate.snapshot();
    return new Snapshot() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        DataOutputStream data = new DataOutputStream(out);
        data.writeLong(index);
        snapshot.writeTo(data);
        data.flush();
      }

      @Override
      public void release() {
        snapshot.release();
      }
    };
  }

  @Override
  public void restore(InputStream in) throws IOException {
    long index = new DataInputStream(in).readLong();
    delegate.restore(in);
    onReplaced(index, "restored a snapshot of index " + index);
  }

  /** A stretch of a batch. */
  private record Part<R>(
      Batch<R> whole, int begin, int end, Map<Long, R> awaited, Runnable crashPoint)
      implements Batch<R> {
    @Override
    public int size() {
      return end - begin;
    }

    @Override
    public long index(int position) {
      crashPoint.run();
      return whole.index(begin + position);
    }

    @Override
    public long lastIndex() {
      crashPoint.run();
      return end == whole.size() ? whole.lastIndex() : whole.index(end - 1);
    }

    @Override
    public byte[] command(int position) {
      crashPoint.run();
      return whole.command(begin + position);
    }

    @Override
    public boolean isAwaited(int position) {
      return whole.isAwaited(begin + position);
    }

    @Override
    public void result(int position, R result) {
      awaited.replace(index(position), result);
      whole.result(begin + position, result);
    }
  }
}
