// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.ReadBatch;
import dev.balsa.raft.node.request.Refusals;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs a group's reads on its state machine, and parks those whose index is not applied yet.
 *
 * <p><b>Threads.</b> The group's apply tasks, unless a method says otherwise.
 */
@NullMarked
public final class ReadServer {
  private static final String NOT_COMMITTED =
      "this replica's database has failed to commit; retry, or use another member";

  private final HostContext context;
  private final GroupHandle group;
  private final GroupHealth health;
  private final GroupMachine<?> machine;
  private final @Nullable OpenTransaction transaction;

  /** The time that reads see, in milliseconds since the epoch. */
  private final LongSupplier readClock;

  private final Supplier<@Nullable Refusal> readObstacle;
  private final Supplier<@Nullable Refusal> localObstacle;
  private final TreeMap<Long, List<ReadBatch>> parked = new TreeMap<>();
  private volatile boolean hasParked;

  ReadServer(
      HostContext context,
      GroupHandle group,
      GroupMachine<?> machine,
      @Nullable OpenTransaction transaction,
      LongSupplier readClock) {
    this.context = context;
    this.group = group;
    this.health = group.health();
    this.machine = machine;
    this.transaction = transaction;
    this.readClock = readClock;
    this.readObstacle = () -> health.refusal(health.condition().refusing(Use.READ), 0);
    // A read that has waited for a restore runs before the core learns that it has ended.
    this.localObstacle =
        () ->
            health.refusal(
                health.condition().with(Limit.RESTORING, false).refusing(Use.LOCAL_READ), 0);
  }

  long applied() {
    return machine.applied();
  }

  /** Serves these reads once {@code index} is applied. */
  public void read(long index, ReadBatch batch) {
    if (health.suspension().isSuspended()
        || (index <= machine.applied() && !health.hasFailed() && !machine.isFenced())) {
      serve(batch);
      return;
    }
    parked.computeIfAbsent(index, at -> new ArrayList<>()).add(batch);
    hasParked = true;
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

  /** Whether reads wait for an index. For any thread. */
  public boolean hasParkedReads() {
    return hasParked;
  }

  /** Refuses the waiting reads whose time is over by tick {@code now}. */
  public void expireReads(long now, Refusal refusal) {
    refuseParked(read -> read.deadline <= now, refusal);
  }

  /** Refuses the linearizable reads that wait for their index. */
  public void refuseLinearizableReads(Refusal refusal) {
    refuseParked(read -> !read.isLocal, refusal);
  }

  private void refuseParked(Predicate<Read<?>> filter, Refusal refusal) {
    parked
        .values()
        .removeIf(
            batches -> {
              batches.removeIf(batch -> !batch.refuseIf(filter, read -> refusalOf(read, refusal)));
              return batches.isEmpty();
            });
    hasParked = !parked.isEmpty();
  }

  private Refusal refusalOf(Read<?> read, Refusal refusal) {
    return read.minIndex > 0 && refusal.reason() == Refusal.Reason.TIMED_OUT
        ? Refusals.indexNotReached(
            context.options, read.minIndex, machine.applied(), refusal.leader())
        : refusal;
  }

  void servePark() {
    if (!hasParked) {
      return;
    }
    Iterator<Map.Entry<Long, List<ReadBatch>>> all = parked.entrySet().iterator();
    while (all.hasNext()) {
      Map.Entry<Long, List<ReadBatch>> due = all.next();
      if (due.getKey() > machine.applied() || machine.isFenced()) {
        break;
      }
      all.remove();
      due.getValue().forEach(this::serve);
    }
    hasParked = !parked.isEmpty();
  }

  /** Runs the reads, or refuses them if the replica's condition has changed while they waited. */
  void serve(ReadBatch batch) {
    // A batch holds reads of one kind.
    Read<?> first = batch.reads().get(0);
    Supplier<@Nullable Refusal> obstacle = first.isLocal ? localObstacle : readObstacle;
    Refusal refusal = obstacle.get();
    if (refusal != null) {
      batch.serve(machine.applied(), () -> refusal);
      return;
    }
    if (batch.needsState() && !commitForReads()) {
      batch.serve(machine.applied(), ReadServer::notCommitted);
      return;
    }
    if (!first.isLocal) {
      (first.leaseIndex > 0 ? context.metrics.leaseReads : context.metrics.readIndexReads)
          .add(batch.reads().size());
    }

    context.metrics.readsServed.add(batch.reads().size());
    Supplier<@Nullable Refusal> beforeEach =
        () -> {
          health.activity().step(context.clock.nanoTime());
          return obstacle.get();
        };
    runReads(() -> batch.serve(machine.applied(), beforeEach, this::blame));
  }

  /**
   * The failure for the caller of a query that has thrown. It is a refusal, which clients retry, if
   * the database has a passing fault. The exception cannot show that, because its text may quote
   * the caller's input.
   */
  Throwable blame(Throwable thrown) {
    // A database that suspects a full disk asks for a commit, which reports the fault if it fails.
    var _ = commitForReads();
    return health.suspension().isReported()
        ? new RefusedException(health.suspension().refusal())
        : thrown;
  }

  /** Runs queries outside a batch of reads. Returns null, or why they could not run. */
  @Nullable Refusal runQueries(Runnable queries) {
    if (!commitForReads()) {
      return notCommitted();
    }
    runReads(queries);
    return null;
  }

  private boolean commitForReads() {
    // A query may use the database's files or another connection, which show only commits.
    // The commit for an earlier batch of reads may have failed, and lost answered commands.
    return transaction == null
        || ((health.databaseNotes().readsOpenTransaction || transaction.commit())
            && !machine.isFenced()
            && !health.hasFailed());
  }

  private static Refusal notCommitted() {
    return new Refusal(Refusal.Reason.RESTORING, 0, NOT_COMMITTED);
  }

  private void runReads(Runnable reads) {
    HostedMachine control = machine.control();
    health.activity().enter(context.clock.nanoTime(), /* reportsSteps= */ true);
    try {
      if (control == null) {
        reads.run();
      } else {
        control.runReads(readClock.getAsLong(), reads);
      }
    } finally {
      health.activity().leave();
    }
  }
}
