// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.durable.MachineDirectory;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.recovery.StateReplacement;
import dev.balsa.raft.node.repair.StateRepair;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.GroupChange;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops and deletes groups.
 *
 * <p>A stop ends only when no agent has work of the group left, so that a later instance in the
 * same process is alone with the group's log, snapshots and state machine. A deletion then makes a
 * tombstone durable, and only after that removes files.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class GroupRemover {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final LogWorker log;
  private final RunningGroups running;
  private final DeletionRules rules;

  GroupRemover(HostContext context, LogWorker log, RunningGroups running) {
    this.context = context;
    this.log = log;
    this.running = running;
    this.rules = new DeletionRules(context, running);
  }

  void stop(Operation<@Nullable Void> operation) {
    stop(operation, true, () -> operation.succeed(null));
  }

  /** Stops a group that has failed, and has its next start replace the state. */
  void discardState(Operation<@Nullable Void> operation, GroupLoop<?> failed) {
    long id = operation.group;
    if (!failed.equals(running.find(id))) {
      throw Operation.stopped();
    }
    Refusal obstacle = StateReplacement.obstacleAfterFailure(context, failed.status());
    if (obstacle != null) {
      throw new RefusedException(obstacle);
    }
    Operation.Step lookUp =
        () -> {
          EntryId snapshot = Objects.requireNonNull(context.storage.recover(id)).snapshot().id();
          operation.on(
              context.snapshotsOf(id),
              () -> {
                if (failed.checkpoints() == null) {
                  StateRepair.setAside(context, id, snapshot);
                } else {
                  MachineDirectory.markDiscarded(context, id, StateReplacement.REQUESTED);
                }
                operation.succeed(null);
              });
        };
    stop(operation, false, () -> log.changes().between(operation.guard(lookUp)));
  }

  private void stop(Operation<?> operation, boolean transfers, Operation.Step next) {
    GroupLoop<?> group = running.find(operation.group);
    if (group == null) {
      operation.guard(next).run();
      return;
    }
    Runnable drain =
        () ->
            drain(
                operation,
                group,
                () -> {
                  running.remove(group);
                  LOG.info(
                      "member {}: group {} has stopped", context.identity.member(), group.id());
                  group.health().end(context.state.failure());
                  next.run();
                });
    group.post(Task.of(() -> group.host().departures().add(group, transfers, drain)));
  }

  /** Passes through the workers in the order in which they hand a group's work to each other. */
  private void drain(Operation<?> operation, GroupLoop<?> group, Operation.Step next) {
    Operation.Step onLog =
        () -> {
          // Writes that still wait for disk space are dropped, as by a crash. Written later, they
          // would land behind a tombstone or in the log of the next instance.
          group.health().retire();
          operation.on(group.applies(), next);
        };
    Operation.Step onFetches = () -> log.changes().between(operation.guard(onLog));
    Operation.Step onSnapshots =
        () -> {
          group.health().transfers().close();
          operation.on(context.fetches, onFetches);
        };
    operation.on(group.applies(), () -> operation.on(context.snapshotsOf(group.id()), onSnapshots));
  }

  void delete(Operation<@Nullable Void> operation, boolean force) {
    long id = operation.group;
    if (!context.storage.canDelete()) {
      throw new UnsupportedOperationException("deleting groups is not supported by this engine");
    }
    log.changes()
        .between(
            operation.guard(
                () -> {
                  MachineDirectory.requireNotForeign(context, id);
                  if (context.storage.isDeleted(id)) {
                    free(operation);
                    return;
                  }
                  if (!force) {
                    rules.requireRemoved(id);
                  }
                  stop(
                      operation,
                      false,
                      () ->
                          log.changes()
                              .submit(
                                  GroupChange.delete(id), () -> free(operation), operation::fail));
                }));
  }

  private void free(Operation<@Nullable Void> operation) {
    operation.on(
        context.snapshotsOf(operation.group),
        () -> {
          removeFiles(context, operation.group);
          context.directory.setSuperseded(operation.group, false);
          LOG.info("member {}: group {} is deleted", context.identity.member(), operation.group);
          log.releaseSpace(() -> operation.succeed(null));
        });
  }

  /** Refuses to start where the files of a deleted group are in fact another cluster's. */
  void requireOwnLeftovers() throws IOException {
    for (long id : MachineDirectory.leftovers(context)) {
      MachineDirectory.requireNotForeign(context, id);
    }
  }

  /**
   * Finishes the deletions that a crash interrupted. To be called before any operation begins,
   * while every tombstone is durable.
   */
  void removeLeftovers() {
    tidy(
        () -> {
          for (long id : MachineDirectory.leftovers(context)) {
            context.snapshotsOf(id).add(Task.of(() -> tidy(() -> removeFiles(context, id))));
          }
        });
  }

  /** Removes files where a failure costs only disk space. */
  static void tidy(Operation.Step removal) {
    try {
      removal.run();
    } catch (IOException e) {
      LOG.warn("cannot remove the files of a group that does not exist", e);
    }
  }

  /** Removes what a deleted group has outside the log. */
  static void removeFiles(HostContext context, long id) throws IOException {
    context.storage.snapshots().removeAll(id);
    MachineDirectory.deleteIfOwn(context, id);
  }
}
