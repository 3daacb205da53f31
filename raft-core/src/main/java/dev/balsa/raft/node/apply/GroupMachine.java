// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Suspension;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.durable.Marker;
import dev.balsa.raft.node.machine.EntrySkipper;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.machine.MachineView;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One group's opened state machine, and the index up to which it has applied the log. It exists
 * before the group has a loop, so that the start can load it.
 *
 * <p><b>Threads.</b> The one that starts the group, then its apply tasks, unless a method says
 * otherwise.
 *
 * <p>Invariant: {@code applied} falls only while the replica is {@linkplain Suspension suspended},
 * and no read is served until it is back.
 *
 * @param <R> what applying a command results in
 */
@NullMarked
public final class GroupMachine<R> {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  final ApplyWorker worker;
  final StateMachine<R> stateMachine;
  final MachineLoader loader;
  final SkipLedger ledger;

  /** The last index that the core has handed out. */
  long given;

  private final HostContext context;
  private final GroupHealth health;
  private final @Nullable DurableMachine durable;
  private long applied;
  private long highestApplied;

  public GroupMachine(
      HostContext context,
      ApplyWorker worker,
      GroupHealth health,
      StateMachine<R> stateMachine,
      @Nullable DurableMachine durable) {
    this.context = context;
    this.worker = worker;
    this.health = health;
    this.stateMachine = stateMachine;
    this.durable = durable;
    this.loader = new MachineLoader(context, health, stateMachine, durable);
    this.ledger = new SkipLedger(context, health.id());
  }

  long applied() {
    return applied;
  }

  public MachineView view() {
    return new MachineView(stateMachine, this::applied);
  }

  /** The highest that {@link #applied} has been. */
  long highestApplied() {
    return highestApplied;
  }

  void onAppliedTo(long index) {
    applied = index;
    highestApplied = Math.max(highestApplied, index);
    if (durable != null) {
      durable.onApplied(index);
    }
  }

  /**
   * Loads a durable snapshot into the machine, before the group starts. There is none at index 0,
   * where every machine is empty.
   *
   * @throws IOException if it is gone, or not intact
   */
  public void restoreFrom(EntryId snapshot) throws IOException {
    try {
      loader.load(snapshot);
    } catch (IOException | RuntimeException e) {
      // This exception goes to the caller, who may rely on its type.
      LOG.error(
          "member {}: group {}: {}: {}",
          MemberId.text(context.identity.member().id()),
          health.id(),
          restoreFailure(snapshot),
          e.toString());
      e.addSuppressed(new IOException("group " + health.id() + ": " + restoreFailure(snapshot)));
      throw e;
    }
    resumeAt(snapshot.index());
  }

  /** Null if the state is in memory. For any thread. */
  public @Nullable DurableMachine durable() {
    return durable;
  }

  /** Null unless the machine is typed. For any thread. */
  public @Nullable HostedMachine control() {
    return HostedMachine.find(stateMachine).orElse(null);
  }

  /** For any thread. */
  public boolean acceptsRawCommands() {
    return stateMachine.acceptsRawCommands();
  }

  /** Null unless the machine is typed. For any thread. */
  public @Nullable EntrySkipper skipper() {
    return HostedMachine.find(stateMachine).map(HostedMachine::skipper).orElse(null);
  }

  /** Whether the state must not be used until a restore has replaced it. */
  boolean isFenced() {
    return health.stateFence().isRaised();
  }

  /** The marker that is stored for this snapshot; null if it holds a state. */
  public @Nullable Marker markerOf(EntryId snapshot) throws IOException {
    return loader.markerOf(snapshot);
  }

  /** The size of the snapshot that was restored last; 0 if none was. */
  public long restoredBytes() {
    return loader.loadedBytes;
  }

  /** The machine has the state after this index; -1 if none. Called before it starts. */
  public void resumeAt(long index) {
    highestApplied = index;
    given = index;
    forgetAppliedEntries();
    onAppliedTo(index);
  }

  /** The state is not the one that they led to, so they need not have the same effect again. */
  void forgetAppliedEntries() {
    EntrySkipper skipper = skipper();
    if (skipper != null) {
      skipper.compareReplays(0, 0);
    }
  }

  /** Applies committed entries in place of a lost snapshot. Called before it starts. */
  public void replay(List<Entry> entries) throws CorruptDataException {
    requireIntact(entries);
    if (ledger.concerns(entries) && entries.stream().anyMatch(ledger::isPromised)) {
      throw new CorruptDataException("it is not known whether the group skipped an entry", null);
    }
    CommandBatch<R> batch = new CommandBatch<>(ledger.replaceSkipped(entries, skipper()), null);
    if (batch.size() > 0) {
      if (durable != null) {
        durable.onApplying(batch);
      }
      stateMachine.apply(batch);
    }
  }

  /** Damage in memory or on the way here must not become state that all later reads believe. */
  static void requireIntact(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (!entry.intact()) {
        throw new IllegalStateException("entry " + entry + " is damaged");
      }
    }
  }

  static String restoreFailure(EntryId snapshot) {
    return "the state machine could not restore the snapshot at index "
        + snapshot.index()
        + ", term "
        + snapshot.term();
  }
}
