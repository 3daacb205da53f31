// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import java.util.function.Predicate;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.durable.Marker;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.ReadBatch;
import dev.balsa.raft.node.request.Refusals;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One group's state machine and everybody who waits for it.
 *
 * <p><b>Threads.</b> The apply worker's alone, but for the constructor and {@link #restoreFrom},
 * which come before it starts, and {@link #hasParkedReads}.
 *
 * <p>Invariant: {@code applied} never falls.
 *
 * @param <R> what applying a command results in
 */
public final class GroupApplier<R> {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final String STOPPED = "the node stopped before the command was applied here";

  private static final String REPLACED = "this member's state is being replaced by a peer's";

  private final HostContext context;
  private final ApplyWorker worker;
  private final GroupHealth health;
  private final StateMachine<R> machine;
  private final TreeMap<Long, List<ReadBatch>> parked = new TreeMap<>();
  private volatile boolean hasParked;
  private GroupHandle group;
  private LongConsumer onApplied;
  private long applied;

  private boolean isReportDue;

  /** Null if the state is in memory. */
  private DurableMachine durable;

  /** The last view of an in-memory state; null if none was taken. */
  private SnapshotView view;

  private long restoredBytes;

  /** Whether the last restore has succeeded. */
  private boolean isLoaded;

  public GroupApplier(
      HostContext context, ApplyWorker worker, GroupHealth health, StateMachine<R> machine) {
    this.context = context;
    this.worker = worker;
    this.health = health;
    this.machine = machine;
  }

  /** The group's half on the loop; to be set once, before anything is applied. */
  public void reportTo(GroupHandle loop, LongConsumer onApplied) {
    this.group = loop;
    this.onApplied = onApplied;
  }

  /** The machine is durable. Called before it starts. */
  public void use(DurableMachine durable) {
    this.durable = durable;
  }

  /** Null if the state is in memory. For any thread. */
  public DurableMachine durable() {
    return durable;
  }

  /** The machine has the state after this index; -1 if none. Called before it starts. */
  public void resumeAt(long index) {
    applied = index;
    if (durable != null) {
      durable.onApplied(index);
    }
  }

  /** Applies committed entries in place of a lost snapshot. Called before it starts. */
  public void replay(List<Entry> entries) {
    requireIntact(entries);
    CommandBatch<R> batch = new CommandBatch<>(entries, null);
    if (batch.size() > 0) {
      if (durable != null) {
        durable.onApplying(batch);
      }
      machine.apply(batch);
    }
  }

  /** Reports the applied index at once: the core does not compact what it has not heard of. */
  public void reportApplied() {
    long index = applied;
    group.post(() -> onApplied.accept(index));
  }

  /** Null unless the machine is typed. For any thread. */
  public MachineControl control() {
    return machine.machineControl().orElse(null);
  }

  public long applied() {
    return applied;
  }

  /**
   * Loads a durable snapshot into the machine. There is none at index 0, where every machine is
   * empty.
   *
   * @throws IOException if it is gone, or not intact
   */
  public void restoreFrom(EntryId snapshot) throws IOException {
    restoreMachine(snapshot);
    applied = snapshot.index();
  }

  private void restoreMachine(EntryId snapshot) throws IOException {
    if (snapshot.index() > 0) {
      try (SnapshotStore.Source source = open(snapshot)) {
        restoredBytes = source.size();
        restoreMachine(snapshot, source);
      }
    }
  }

  private SnapshotStore.Source open(EntryId snapshot) throws IOException {
    SnapshotStore.Source source = context.storage.snapshots().open(health.id(), snapshot);
    if (source == null) {
      throw new CorruptDataException(
          "the snapshot "
              + snapshot
              + " that the log of group "
              + health.id()
              + " begins with is missing; restore the data directory, or remove this member"
              + " from the cluster and add it anew under another id, with an empty one",
          null);
    }
    return durable == null ? Marker.requireState(health.id(), source) : source;
  }

  /** The marker that is stored for this snapshot; null if it holds a state. */
  public Marker markerOf(EntryId snapshot) throws IOException {
    try (SnapshotStore.Source source = open(snapshot)) {
      return Marker.read(source);
    }
  }

  private void restoreMachine(EntryId snapshot, SnapshotStore.Source source) throws IOException {
    try {
      if (durable == null) {
        SnapshotInput.restore(machine, source);
      } else if (Marker.read(source) != null) {
        durable.install(snapshot.index());
      } else {
        SnapshotInput.read(source, in -> durable.importSnapshot(in, snapshot.index()));
      }
    } catch (IOException | RuntimeException e) {
      if (group == null) {
        // At the start this exception goes to the caller, who may rely on its type.
        LOG.error(
            "member {}: group {}: {}: {}",
            member(),
            health.id(),
            restoreFailure(snapshot),
            e.toString());
        e.addSuppressed(new IOException("group " + health.id() + ": " + restoreFailure(snapshot)));
      }
      throw e;
    }
  }

  private static String restoreFailure(EntryId snapshot) {
    return "the state machine could not restore the snapshot at index "
        + snapshot.index()
        + ", term "
        + snapshot.term();
  }

  /** The size of the snapshot that was restored last; 0 if none was. */
  public long restoredBytes() {
    return restoredBytes;
  }

  // ---------------------------------------------------------------- tasks

  /** To apply these entries; {@code awaited} says who waits for which, null if nobody. */
  public Task applying(List<Entry> entries, Proposal<R>[] awaited) {
    return new Task() {
      @Override
      public void run() {
        apply(entries, awaited);
      }

      @Override
      public boolean mayTakeLong() {
        return GroupApplier.this.mayTakeLong(new CommandBatch<>(entries, awaited));
      }
    };
  }

  private boolean mayTakeLong(CommandBatch<R> batch) {
    try {
      return batch.size() > 0 && !health.hasFailed() && !isFenced() && machine.mayTakeLong(batch);
    } catch (Throwable e) {
      // To apply it will fail as well, and that is told. Were this to leave, nobody would end the
      // futures that wait for the batch.
      return false;
    }
  }

  /** Applies these entries; {@code awaited} says who waits for which, null if nobody. */
  void apply(List<Entry> entries, Proposal<R>[] awaited) {
    CommandBatch<R> batch = new CommandBatch<>(entries, awaited);
    if (health.hasFailed()) {
      batch.endUnknown(STOPPED);
      return;
    }
    if (isFenced()) {
      batch.endUnknown(REPLACED);
      return;
    }
    try {
      requireIntact(entries);
      if (batch.size() > 0) {
        if (durable != null) {
          durable.onApplying(batch);
        }
        long before = context.clock.nanoTime();
        machine.apply(batch);
        context.metrics.applyNanos.record(context.clock.nanoTime() - before);
      }
    } catch (Throwable e) {
      if (durable != null && durable.maybeDiscard(e)) {
        batch.endUnknown(REPLACED);
        return;
      }
      health.fail("the state machine could not apply " + batch.describePosition(), e);
      batch.endUnknown(STOPPED);
      return;
    }
    context.metrics.entriesApplied.add(entries.size());
    onAppliedTo(entries.get(entries.size() - 1).index());
    batch.succeed();
    servePark();
  }

  /** Damage in memory or on the way here must not become state that all later reads believe. */
  private static void requireIntact(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (!entry.intact()) {
        throw new IllegalStateException("entry " + entry + " is damaged");
      }
    }
  }

  /** Whether the state must not be used until a restore has replaced it. */
  boolean isFenced() {
    return health.stateFence().isRaised();
  }

  /**
   * Replaces the machine's state, and has the loop call {@code onRestored} with the size.
   *
   * @param recovers gets a failure, on the thread of the call. Returns true if it has raised the
   *     fence and arranged for another restore; otherwise the group fails
   */
  public void restore(
      SnapshotMetadata snapshot, LongConsumer onRestored, Predicate<Throwable> recovers) {
    if (health.hasFailed()) {
      return;
    }
    health.runInstall(() -> load(snapshot.id(), recovers), () -> onLoaded(snapshot, onRestored));
  }

  /** May run beside {@link #report}, so it leaves the applied index alone. */
  private void load(EntryId snapshot, Predicate<Throwable> recovers) {
    isLoaded = false;
    try {
      long before = context.clock.nanoTime();
      restoreMachine(snapshot);
      context.metrics.restoreNanos.record(context.clock.nanoTime() - before);
      isLoaded = true;
    } catch (Throwable e) {
      if (!recovers.test(e)) {
        health.fail(restoreFailure(snapshot), e);
      }
    }
  }

  private void onLoaded(SnapshotMetadata snapshot, LongConsumer onRestored) {
    if (health.hasFailed() || !isLoaded) {
      return;
    }
    health.stateFence().lower();
    context.metrics.snapshotsInstalled.add(1);
    long bytes = restoredBytes;
    group.post(() -> onRestored.accept(bytes));
    onAppliedTo(snapshot.index());
    servePark();
  }

  /** Takes a view of the state, and hands it to the loop with the index it stands for. */
  public void takeSnapshot(BiConsumer<Long, StateMachine.Snapshot> onViewed) {
    if (health.hasFailed()) {
      return;
    }
    try {
      SnapshotView snapshot = new SnapshotView(machine.snapshot());
      view = snapshot;
      long index = applied;
      group.post(
          () -> {
            // What this turn has applied is told only when it ends. A small state could be written
            // before that, and the core does not compact what it has not heard of.
            onApplied.accept(index);
            onViewed.accept(index, snapshot);
          });
    } catch (Throwable e) {
      health.fail("the state machine could not be viewed for a snapshot at index " + applied, e);
    }
  }

  /** Serves these reads once {@code index} is applied. */
  public void read(long index, ReadBatch batch) {
    if (index <= applied && !health.hasFailed() && !isFenced()) {
      serve(batch);
      return;
    }
    parked.computeIfAbsent(index, at -> new ArrayList<>()).add(batch);
    hasParked = true;
  }

  /** Refuses the waiting reads whose time is over by tick {@code now}. */
  public void expireReads(long now, Refusal refusal) {
    parked
        .values()
        .removeIf(
            batches -> {
              batches.removeIf(batch -> !batch.expire(now, read -> refusalOf(read, refusal)));
              return batches.isEmpty();
            });
    hasParked = !parked.isEmpty();
  }

  private Refusal refusalOf(Read<?> read, Refusal refusal) {
    return read.minIndex > 0 && refusal.reason() == Refusal.Reason.TIMED_OUT
        ? Refusals.indexNotReached(context.options, read.minIndex, applied, refusal.leader())
        : refusal;
  }

  /** Serves a read that asks no other member, once the index that it names is applied. */
  public void readLocally(Read<?> read) {
    boolean hadParked = hasParked;
    read(Math.max(read.minIndex, read.leaseIndex), new ReadBatch(new ArrayList<>(List.of(read))));
    if (hasParked && !hadParked) {
      // The loop of an idle group may have no further iteration in which to start the timeout.
      group.post(group::touch);
    }
  }

  /** Nothing will be applied any more. */
  public void stop(Refusal refusal) {
    expireReads(Long.MAX_VALUE, refusal);
    if (view != null) {
      view.release();
    }
    if (durable != null) {
      health.runClose(durable::close);
    }
  }

  // ---------------------------------------------------------------- what follows

  /** Whether reads wait for an index. For any thread. */
  public boolean hasParkedReads() {
    return hasParked;
  }

  private void onAppliedTo(long index) {
    applied = index;
    if (durable != null) {
      durable.onApplied(index);
    }
    if (!isReportDue) {
      isReportDue = true;
      worker.reportLater(this);
    }
  }

  /** Tells the loop how far this is; once for all that was done in a turn. */
  void report() {
    isReportDue = false;
    reportApplied();
  }

  private void servePark() {
    if (!hasParked) {
      return;
    }
    Iterator<Map.Entry<Long, List<ReadBatch>>> all = parked.entrySet().iterator();
    while (all.hasNext()) {
      Map.Entry<Long, List<ReadBatch>> due = all.next();
      if (due.getKey() > applied || isFenced()) {
        break;
      }
      all.remove();
      due.getValue().forEach(this::serve);
    }
    hasParked = !parked.isEmpty();
  }

  void serve(ReadBatch batch) {
    // A batch holds reads of one kind.
    Read<?> first = batch.reads().get(0);
    if (!first.isLocal) {
      (first.leaseIndex > 0 ? context.metrics.leaseReads : context.metrics.readIndexReads)
          .add(batch.reads().size());
    }

    context.metrics.readsServed.add(batch.reads().size());
    batch.serve(applied);
  }

  /** This member, as log lines name it. */
  private String member() {
    return MemberId.text(context.identity.member().id());
  }
}
