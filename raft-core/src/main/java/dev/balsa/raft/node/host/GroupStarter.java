// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.node.GroupDeletedException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.apply.ApplyWorker;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.durable.MachineDirectory;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.loop.HostLoop;
import dev.balsa.raft.node.peers.PeerGate;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.trace.TraceSink;
import java.io.IOException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts groups. The log worker looks the group up, the snapshot worker restores its state machine,
 * and only then is a new group recorded in the log, so a failed creation leaves nothing behind.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class GroupStarter {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final LongFunction<TraceSink> traces;
  private final LogWorker log;
  private final ApplyWorker applyWorker;
  private final PeerGate gate;
  private final RunningGroups running;
  private final StoredLevels storedLevels;

  private enum Use {
    /** A start was asked for and has not reached the machine yet. */
    QUEUED,
    /** A group that starts or runs has it, and will close it. */
    OWNED
  }

  private final Map<StateMachine<?>, Use> machines =
      Collections.synchronizedMap(new IdentityHashMap<>());

  GroupStarter(
      HostContext context,
      LongFunction<TraceSink> traces,
      LogWorker log,
      ApplyWorker applyWorker,
      PeerGate gate,
      RunningGroups running) {
    this.context = context;
    this.traces = traces;
    this.log = log;
    this.applyWorker = applyWorker;
    this.gate = gate;
    this.running = running;
    this.storedLevels = new StoredLevels(context, id -> running.find(id) != null);
  }

  /** To be called before a start; run the result if that fails. */
  Runnable closerOf(long id, StateMachine<?> machine) {
    // A second start may name a machine that is in use, which must stay open.
    if (machines.putIfAbsent(machine, Use.QUEUED) != null) {
      return () -> {};
    }
    return () -> {
      if (machines.remove(machine, Use.QUEUED)) {
        MachineStart.closeUnopened(id, machine);
      }
    };
  }

  /** Does all steps on the caller's thread; only before the host has started. */
  <R> GroupLoop<R> startNow(long id, StateMachine<R> machine, GroupStart.Origin given)
      throws IOException {
    running.requireAbsent(id);
    GroupStart.Origin origin = originOf(id, machine, given);
    Found found = lookUp(id, origin, false);
    storedLevels.beforeStart(found.log);
    Built<R> built = build(id, machine, origin, found);
    GroupLoop<R> group = built.group;
    try {
      if (found.creation != null) {
        context.storage.bootstrap(id, built.first);
      }
    } catch (Throwable e) {
      discard(built);
      throw e;
    }
    running.add(group);
    return group;
  }

  <R> void start(
      Operation<GroupLoop<R>> operation,
      StateMachine<R> machine,
      GroupStart.Origin given,
      boolean mayReadmit) {
    running.requireAbsent(operation.group);
    log.changes()
        .between(
            operation.guard(
                () -> {
                  requireNotStopping();
                  GroupStart.Origin origin = originOf(operation.group, machine, given);
                  Found found = lookUp(operation.group, origin, mayReadmit);
                  storedLevels.beforeStart(found.log);
                  if (found.creation != null
                      && origin.isImmediate()
                      && !(machine instanceof DurableStateMachine)) {
                    // There is nothing to restore, so it need not wait behind another group's
                    // snapshot.
                    restore(operation, machine, origin, found);
                  } else {
                    operation.on(
                        context.snapshotsOf(operation.group),
                        () -> restore(operation, machine, origin, found));
                  }
                }));
  }

  private GroupStart.Origin originOf(long id, StateMachine<?> machine, GroupStart.Origin given)
      throws IOException {
    MemberId self = context.identity.member();
    // The database has outlived its log, which proves that this member had another one.
    if (machine instanceof DurableStateMachine
        && context.directory.mayRepair()
        && !given.hasState()
        && MachineDirectory.isOfFormerIncarnation(context, id)
        && context.storage.recover(id) == null
        && context.storage.tombstone(id) == null
        && context.directory.obstacle(Map.of(id, given.membership(id, self))) == null) {
      context.directory.replace(List.of(id));
    }
    return context.directory.state().formerGroups().contains(id)
        ? GroupStart.former(given, self)
        : given;
  }

  /** The workers may have been drained for the last time. */
  private void requireNotStopping() {
    if (context.state.stopping) {
      throw Operation.stopped();
    }
  }

  /** A group's log, and the change that creates it unless it is stored already. */
  private record Found(RecoveredLog log, @Nullable GroupChange creation) {}

  private Found lookUp(long id, GroupStart.Origin origin, boolean mayReadmit) throws IOException {
    if (running.isEmpty()) {
      RestoredGroups.requireSuitable(context, id);
    }
    RecoveredLog stored = context.storage.recover(id);
    if (stored != null) {
      origin
          .source()
          .ifPresent(file -> LOG.info("group {} exists, so {} is not imported", id, file));
      return new Found(stored, null);
    }
    Tombstone tombstone = context.storage.tombstone(id);
    // Begun anew, the replica could vote twice in a term, or for a log that lacks committed
    // entries.
    if (tombstone != null && !mayReadmit) {
      throw new GroupDeletedException(id);
    }
    SnapshotMetadata first =
        SnapshotMetadata.bootstrap(origin.membership(id, context.identity.member()));
    if (tombstone == null) {
      return new Found(RecoveredLog.fresh(first), GroupChange.bootstrap(id, first));
    }
    return new Found(
        new RecoveredLog(tombstone.readmitted(), first, 1, 0, List.of(), List.of()),
        GroupChange.readmit(id));
  }

  private <R> void restore(
      Operation<GroupLoop<R>> operation,
      StateMachine<R> machine,
      GroupStart.Origin origin,
      Found found)
      throws IOException {
    requireNotStopping();
    GroupChange creation = found.creation;
    if (creation != null && creation.isReadmission()) {
      // The deletion may have failed to remove them.
      GroupRemover.removeFiles(context, operation.group);
      context.directory.setSuperseded(operation.group, false);
    }
    Built<R> built = build(operation.group, machine, origin, found);
    GroupLoop<R> group = built.group;
    if (creation == null) {
      run(operation, group);
      return;
    }
    log.changes()
        .submit(
            origin.hasState() ? GroupChange.bootstrap(operation.group, built.first) : creation,
            () -> run(operation, group),
            cause -> {
              // Closing a database may take long, and this is the log worker. But a stopping host
              // may run no further step.
              boolean isLastStep = context.state.stopping;
              if (isLastStep) {
                discard(built);
              }
              operation.on(
                  context.snapshotsOf(operation.group),
                  () -> {
                    if (!isLastStep) {
                      discard(built);
                    }
                    // Otherwise the group may be in the log after all.
                    if (cause instanceof RefusedException && !context.state.stopping) {
                      built.removeFiles.run();
                    }
                    operation.fail(cause);
                  });
            });
  }

  private <R> void run(Operation<GroupLoop<R>> operation, GroupLoop<R> group) {
    running.add(group);
    operation.succeed(group);
  }

  /** A group that does not run yet, and the snapshot that its log begins with. */
  private record Built<R>(
      GroupLoop<R> group, MachineStart<R> state, SnapshotMetadata first, Runnable removeFiles) {}

  private <R> Built<R> build(
      long id, StateMachine<R> machine, GroupStart.Origin origin, Found found) throws IOException {
    machines.put(machine, Use.OWNED);
    MachineStart<R> state = new MachineStart<>(context, applyWorker, id, machine);
    CompletableFuture<?> _ =
        state.health.terminated().whenComplete((none, cause) -> machines.remove(machine));
    Runnable removeFiles = fileRemoverOf(id, machine, origin, found);
    HostLoop loop = running.reserve();
    try {
      RecoveredLog begun =
          found.creation != null && origin.hasState()
              ? RecoveredLog.fresh(
                  state.importState(found.log.snapshot().membership(), origin.source()))
              : found.log;
      GroupLoop<R> group = GroupStart.start(context, loop, gate, id, state, origin, begun, traces);
      return new Built<>(group, state, begun.snapshot(), removeFiles);
    } catch (Throwable e) {
      running.vacate(loop, id);
      state.abandon();
      removeFiles.run();
      throw e;
    }
  }

  /** Removes what a failed creation has written, but no database that was there before. */
  private Runnable fileRemoverOf(
      long id, StateMachine<?> machine, GroupStart.Origin origin, Found found) {
    boolean isNew = found.creation != null;
    boolean makesDirectory =
        isNew && machine instanceof DurableStateMachine && !MachineDirectory.exists(context, id);
    return () ->
        GroupRemover.tidy(
            () -> {
              if (isNew && origin.hasState()) {
                context.storage.snapshots().removeAll(id);
              }
              if (makesDirectory) {
                MachineDirectory.delete(context, id);
              }
            });
  }

  private void discard(Built<?> built) {
    GroupLoop<?> group = built.group;
    running.vacate(group.host(), group.id());
    built.state.abandon();
    group.post(Task.of(group::release));
  }
}
