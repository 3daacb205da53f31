// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.service.HostedMachines.Effect;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * The user's state machine, as the host gets it in both simulations: reports what it applies and
 * restores to a {@link MachineObserver}, and injects faults into its calls.
 */
public class ObservedStateMachine<R> implements StateMachine<R> {
  final MachineObserver<R> observer;
  final HostedMachines hosted;
  private final StateMachine<R> delegate;
  private final FailingCommands failing;

  /** The results that callers on this member wait for, by index. */
  private final TreeMap<Long, R> awaited = new TreeMap<>();

  private long lastApplied;

  /** Unlike {@link #lastApplied}, this does not go back when the state is replaced. */
  private long highestApplied;

  private byte[] lastRead;
  private Origin origin;
  private boolean hasRestored;

  /** What to blame if the state differs; empty once a command has been applied to it. */
  private String suspect = "";

  /** The index at which an injected failure halts the replica, or fails it. */
  long failedIndex;

  boolean wasInterrupted;

  /** Whether the state has a part of a batch that has failed. */
  boolean isDirty;

  /** Whether the host has confirmed that it replaces this state. */
  private boolean isDiscarded;

  /** The part of a batch that is being applied. */
  private Part part;

  private boolean isClosed;

  ObservedStateMachine(StateMachine<R> delegate, MachineObserver<R> observer) {
    this.delegate = delegate;
    this.observer = observer;
    this.hosted = observer.owner.hosted();
    this.failing = hosted.failingCommands.apply(observer.group);
    this.origin = new Origin("started with an empty state", observer.scheduler.now());
  }

  /** The index of the last command that the state contains; 0 if none. */
  public long lastApplied() {
    return lastApplied;
  }

  /** The command that the machine has taken from a batch last, for a report. */
  public String lastCommand() {
    return lastRead == null ? "a snapshot or database" : Payloads.describeEntry(delegate, lastRead);
  }

  /** The user's state machine. */
  public StateMachine<R> delegate() {
    return delegate;
  }

  public MachineObserver<R> observer() {
    return observer;
  }

  /** Whether it has not got past an injected failure. */
  public boolean hasFailed() {
    return failedIndex > lastApplied;
  }

  /** The operator calls {@code replaceState}. Returns what to run if that succeeds. */
  public Runnable onReplaceAsked() {
    Origin before = origin;
    return () -> {
      hosted.effects.add(Effect.REPLACE_STATE);
      isDiscarded = origin.equals(before);
    };
  }

  public boolean isClosed() {
    return isClosed;
  }

  /** Compares the state with that of the other members at the same index. */
  public void compare() {
    observer.compare();
  }

  /**
   * Finds the first awaited command in a range of indexes that had this result; null if none did.
   */
  public Indexed<R> takeResult(long from, long to, LongPredicate isCommand, R result) {
    for (long index : awaited.subMap(from, true, to, true).keySet()) {
      if (awaited.get(index) == result && isCommand.test(index)) {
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
  public Origin origin() {
    return origin;
  }

  /** The member, as reports print it. */
  public String name() {
    return observer.owner.observed().toString();
  }

  /** Whether it has taken commands over from a snapshot or a database. */
  boolean hasRestored() {
    return hasRestored;
  }

  String suspect() {
    return suspect;
  }

  /** Formatted only when a check fails: every compared state has one. */
  public record Origin(String how, long nanos) {
    @Override
    public String toString() {
      return String.format(Locale.ROOT, "%s, at %.3f ms", how, nanos / 1e6);
    }
  }

  /** The whole state was replaced by the one after this command. */
  final void onReplaced(long lastCommand, String how, String newSuspect) {
    lastApplied = lastCommand;
    lastRead = null;
    hasRestored |= lastCommand > 0;
    origin = new Origin(how, observer.scheduler.now());
    suspect = newSuspect;
    boolean isUndo = isDirty || isDiscarded;
    isDirty = false;
    isDiscarded = false;
    compare();
    observer.afterReplacement(isUndo);
  }

  /** A half-applied command must not be built on, stored or sent. */
  final void requireClean(String call) {
    if (isDirty) {
      observer.violated(
          Property.STATE_MACHINE_SAFETY, "calls " + call + " before it has undone a failed batch");
    }
  }

  /** Throws if the storage is to fail in the middle of a batch. */
  void maybeFailStorage() {}

  /** The machine has run a client's command, and changed its state. */
  final void afterCommand() {
    long index = part.whole.index(part.current);
    if (failing.failsAt(this, index, part.whole.commandNoCopy(part.current))) {
      failedIndex = index;
      wasInterrupted = true;
      isDirty = true;
      observer.trace.note("throws", observer.owner.observed().id(), "at index " + index);
      throw new IllegalStateException("an injected failure of the command at index " + index);
    }
  }

  /** Timers are left out: after a skip they pause for an hour, which no model predicts. */
  private static boolean hasRunCommand(Object result) {
    try {
      if (result instanceof Applied<?> applied && !applied.isDuplicate()) {
        var unused = applied.value();
        return true;
      }
      return false;
    } catch (RejectedException | IllegalStateException noCommand) {
      return false;
    }
  }

  void beforeClose() {}

  /** Part of a batch is about to be applied. Returns what to run whenever the machine uses it. */
  Runnable beginPart() {
    return () -> {};
  }

  @Override
  public boolean acceptsRawCommands() {
    return delegate.acceptsRawCommands();
  }

  @Override
  public Optional<MachineControl> machineControl() {
    return delegate.machineControl();
  }

  /** Closes the user's state machine, unless that was done already. */
  public final void closeOnce() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    AutoCloseable resource = delegate instanceof AutoCloseable closeable ? closeable : null;
    try (resource) {
      observer.beforeClose();
      beforeClose();
    } catch (Exception | AssertionError e) {
      observer.onThrown("close", e);
    }
  }

  @Override
  public void apply(Batch<R> batch) {
    if (hosted.failsNextBatch) {
      hosted.failsNextBatch = false;
      failedIndex = batch.index(0);
      throw new IllegalStateException("the state machine's own storage fails");
    }
    requireClean("apply");
    if (isDiscarded) {
      observer.violated(Property.OUTCOMES, "applies to a state that replaceState has discarded");
    }
    if (!(delegate instanceof TypedMachine)) {
      hosted.spentNanos += batch.size() * hosted.commandNanos;
    }
    int begin = 0;
    while (begin < batch.size()) {
      int end = begin + 1;
      while (end < batch.size()
          && !observer.comparesBetween(batch.index(begin), batch.index(end))) {
        end++;
      }
      apply(batch, begin, end);
      begin = end;
    }
    if (lastApplied > highestApplied) {
      highestApplied = lastApplied;
      hosted.newBatches++;
    }
  }

  private void apply(Batch<R> batch, int begin, int end) {
    if (lastApplied > 0 && observer.comparesBetween(lastApplied, batch.index(begin))) {
      compare();
    }
    for (int i = begin; i < end; i++) {
      if (batch.isAwaited(i)) {
        awaited.put(batch.index(i), null);
      }
    }
    suspect = "";
    part = new Part(batch, begin, end, beginPart());
    try {
      delegate.apply(part);
    } catch (RuntimeException e) {
      e.addSuppressed(new Verdict.Command(lastCommand()));
      observer.onFailed(batch.index(part.current), batch.command(part.current));
      // An automatic skip would hide the user's bug.
      if (!isDirty
          && TypedControl.find(this)
              .map(TypedControl::skipper)
              .filter(SkipControl::hasCommandThrown)
              .isPresent()) {
        observer.onThrown("apply", e);
      }
      throw e;
    }
    for (int i = begin; i < end; i++) {
      observer.onApplied(batch.index(i), failing.logged(batch.index(i), batch.command(i)));
    }
    lastApplied = batch.index(end - 1);
    observer.afterBatch();
  }

  /** Adds the index, which {@link #restore} is not given. */
  @Override
  public Snapshot snapshot() {
    requireClean("snapshot");
    // Each restore of the snapshot must arrive at this state.
    compare();
    long index = lastApplied;
    Snapshot snapshot;
    try {
      snapshot = delegate.snapshot();
    } catch (RuntimeException e) {
      observer.onThrown("snapshot", e);
      throw e;
    }
    return new Snapshot() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        WatchedStream file = new WatchedStream(out);
        DataOutputStream data = new DataOutputStream(file);
        data.writeLong(index);
        try {
          snapshot.writeTo(data);
        } catch (IOException | RuntimeException e) {
          // The host only logs this and goes on, but its log would grow forever.
          if (!file.hasFailed()) {
            observer.onThrown("writing a snapshot", e);
          }
          throw e;
        }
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
    onReplaced(
        index,
        "restored a snapshot of index " + index,
        "a restore: restoreState (or restore) forgets a field, or the snapshot lacks it");
  }

  /** A stretch of a batch. */
  private final class Part implements Batch<R> {
    private final Batch<R> whole;
    private final int begin;
    private final int end;
    private final Runnable crashPoint;

    /** The position in the whole batch of the command that the machine has read last. */
    private int current;

    Part(Batch<R> whole, int begin, int end, Runnable crashPoint) {
      this.whole = whole;
      this.begin = begin;
      this.end = end;
      this.crashPoint = crashPoint;
    }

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
      current = begin + position;
      lastRead = whole.command(current);
      return lastRead;
    }

    @Override
    public boolean isAwaited(int position) {
      return whole.isAwaited(begin + position);
    }

    @Override
    public void result(int position, R result) {
      long previous = lastApplied;
      long index = index(position);
      byte[] entry = whole.commandNoCopy(begin + position);
      if (delegate instanceof TypedMachine) {
        if (!(delegate instanceof ApplyHook) && hasRunCommand(result)) {
          afterCommand();
        }
        if (hosted.commandNanos > 0 && hasRunCommand(result) && !hosted.isCheap.test(entry)) {
          hosted.spentNanos += hosted.commandNanos;
        }
        maybeFailStorage();
        Consumer<String> violated = what -> observer.violated(Property.STATE_MACHINE_SAFETY, what);
        if (failing.onApplied(previous, index, entry, violated)) {
          wasInterrupted = true;
          hosted.effects.add(Effect.SKIP);
        }
      }
      lastApplied = index;
      observer.onResult(previous, entry, result);
      if (delegate instanceof TypedMachine && result instanceof Applied<?> applied) {
        String mismatch = ResultTypes.mismatch(delegate, entry, applied::value);
        if (mismatch != null) {
          observer.violated(Property.OUTCOMES, mismatch);
        }
      }
      awaited.replace(lastApplied, result);
      whole.result(begin + position, result);
    }
  }
}
