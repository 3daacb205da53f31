// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.RepairStatus.Kind;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.node.snapshot.SnapshotCheck;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces one group's corrupt or missing snapshot. A running member has the state and takes a new
 * one, with or without the repair option. One that started without its state, or whose fetched
 * snapshot is corrupt, gets the leader's through the core.
 *
 * <p><b>Threads.</b> The loop's; the snapshot worker reads the file.
 */
@NullMarked
final class SnapshotRepair {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** The pause after a read error, in election timeouts. Each attempt logs a warning. */
  private static final int RETRY_TIMEOUTS = 10;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupSnapshots snapshots;
  private final Patience patience;

  /** The leaders that were asked for the lost state. */
  private final Set<Long> asked = new TreeSet<>();

  private boolean isStateLost;
  private boolean isChecking;

  /** Before this tick, {@link #ifIntact} does not read again a snapshot that it could not read. */
  private long retryTick;

  /** Why the state was discarded; null if it was not. */
  private @Nullable String discarded;

  /** A check of the contents was requested during another check. */
  private boolean isRecheckDue;

  /** What is wrong with the snapshot of a running member; null if nothing is. */
  private @Nullable String problem;

  SnapshotRepair(HostContext context, GroupHandle group, GroupCore core, GroupSnapshots snapshots) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.snapshots = snapshots;
    this.patience = new Patience(context);
    this.isStateLost = context.options.repair() && core.isRestoring();
    // A durable state machine can start without reading its marker.
    if (isStateLost || (context.options.repair() && snapshots.checkpoints() != null)) {
      patience.restart();
    }
  }

  long dueTick() {
    return patience.dueTick();
  }

  /** Checks the snapshot at this index, if the log begins with it and it can be taken again. */
  void check(long index, boolean readsAll) {
    SnapshotMetadata current = snapshots.servable();
    if (current == null || current.index() != index) {
      return;
    }
    if (isChecking) {
      isRecheckDue |= readsAll;
      return;
    }
    beginCheck(current.id(), readsAll, () -> {});
  }

  /**
   * Reads all of the snapshot that the log begins with, and runs the action if it is intact and
   * still that snapshot. Does nothing during another check, soon after a read error, or while the
   * member lacks its state.
   */
  void ifIntact(Runnable action) {
    SnapshotMetadata current = snapshots.servable();
    if (current != null && !isChecking && group.ticks() >= retryTick) {
      beginCheck(current.id(), true, action);
    }
  }

  private void beginCheck(EntryId id, boolean readsAll, Runnable ifIntact) {
    isChecking = true;
    context.snapshotsOf(group.id()).add(Task.of(() -> inspect(id, readsAll, ifIntact)));
  }

  /** Called by the snapshot worker. */
  private void inspect(EntryId id, boolean readsAll, Runnable ifIntact) {
    if (group.isOut()) {
      return;
    }
    String found = null;
    Runnable next = this::pause;
    try {
      SnapshotStore store = context.storage.snapshots();
      found = SnapshotCheck.problemOf(store, group.id(), id, readsAll);
      next = found == null ? ifIntact : () -> {};
      if (found != null) {
        store.setAside(group.id(), id);
      }
    } catch (IOException e) {
      LOG.warn("group {}: cannot check or set aside the snapshot {}", group.id(), id, e);
    }
    String result = found;
    Runnable action = next;
    group.post(() -> onChecked(id.index(), result, action));
  }

  private void pause() {
    retryTick = group.ticks() + (long) RETRY_TIMEOUTS * context.options.electionTicks();
  }

  private void onChecked(long index, @Nullable String found, Runnable ifCurrent) {
    isChecking = false;
    long current = core.status().snapshotIndex();
    if (index == current) {
      ifCurrent.run();
    }
    // Otherwise a newer one has replaced it, and it was removed as usual.
    if (found != null && index == current) {
      problem = found;
      snapshots.onUnusable(index);
      report(Phase.REPAIRING, found + "; taking a new one");
      patience.restart();
      group.touch();
    } else if (isRecheckDue) {
      isRecheckDue = false;
      check(current, true);
    }
  }

  /** A fetched snapshot was corrupt and has been set aside, not restored. */
  void onDiscarded(long index, String found) {
    // Otherwise a newer one has replaced it, and is restored next.
    if (!group.isStopped() && core.status().snapshotIndex() <= index) {
      core.onStateLost();
      isStateLost = true;
      report(Phase.REPAIRING, found + "; fetching it again");
      patience.restart();
    }
  }

  /** The state was discarded for this reason, and the core fetches the leader's. */
  void onStateLost(String reason) {
    isStateLost = true;
    discarded = reason;
    asked.clear();
    patience.restart();
    reportLost(core.status());
  }

  void onTick(long now) {
    if (now < patience.dueTick()) {
      return;
    }
    Status status = core.status();
    if (isStateLost && core.isRestoring()) {
      reportLost(status);
      patience.onRound(now, snapshots.isFetching());
    } else if (problem != null && snapshots.isUnusable()) {
      snapshots.takeForRepair();
      if (snapshots.failures() > 0) {
        report(Phase.BLOCKED, problem + ", and a new one cannot be written");
      }
      patience.onRound(now, false);
    } else {
      patience.stop();
      isStateLost = false;
      problem = null;
      discarded = null;
      context.repairs.finish(
          group.id(),
          Kind.SNAPSHOT,
          "the log begins with an intact snapshot at index " + status.snapshotIndex());
      check(status.snapshotIndex(), false);
    }
  }

  private void reportLost(Status status) {
    if (status.leader() != 0 && status.leader() != status.self().id()) {
      asked.add(status.leader());
    }
    String lost =
        Objects.requireNonNullElse(
                discarded, "the state up to index " + status.snapshotIndex() + " is lost")
            + "; ";
    String remedy =
        discarded == null
            ? ""
            : ". If no member has it: " + StateRepair.remedy(snapshots.durable());
    if (!patience.isBlocked()) {
      report(Phase.REPAIRING, lost + "fetching a snapshot from the leader");
    } else if (asked.isEmpty()) {
      report(Phase.BLOCKED, lost + "no member that has it has become leader" + remedy);
    } else {
      report(
          Phase.BLOCKED,
          lost + "no snapshot has come from leaders " + RepairText.members(asked) + remedy);
    }
  }

  private void report(Phase phase, String description) {
    IndexRange covered = new IndexRange(1, Math.max(1, core.status().snapshotIndex()));
    context.repairs.report(
        RepairStatus.of(group.id(), Kind.SNAPSHOT, phase, description)
            .with(List.of(covered), isStateLost ? List.copyOf(asked) : List.of()));
  }
}
