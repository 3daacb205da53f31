// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.durable.CheckpointServer;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts on a {@linkplain StateFence discarded} state: stops offering it, records that for a restart,
 * and has the core give up leadership and fetch the leader's.
 *
 * <p><b>Threads.</b> The loop's; the snapshot worker writes the record.
 */
@NullMarked
public final class StateRepair {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupSnapshots snapshots;
  private final SnapshotRepair reports;
  private final StateFence fence;

  /** The generation of the state that was discarded last; -1 if none was. */
  private long handled = -1;

  private boolean isRecordDue;
  private Consumer<@Nullable IOException> onRecorded = failure -> {};

  StateRepair(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupSnapshots snapshots,
      SnapshotRepair reports) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.snapshots = snapshots;
    this.reports = reports;
    this.fence = group.health().stateFence();
  }

  /**
   * Discards a state that is in use, and then calls {@code done} with null or why no restart would
   * know.
   */
  public void discard(StateFence.Reason reason, Consumer<@Nullable IOException> done) {
    onRecorded = done;
    fence.discard(reason);
    onTick();
  }

  boolean isDiscarded() {
    return fence.reason() != null;
  }

  long dueTick() {
    if (isDiscardDue()) {
      return 0;
    }
    return isRecordDue ? GroupPart.EACH_TICK : GroupPart.NEVER;
  }

  private boolean isDiscardDue() {
    return fence.reason() != null && fence.generation() != handled;
  }

  void onTick() {
    long generation = fence.generation();
    StateFence.Reason reason = fence.reason();
    if (reason != null && generation != handled) {
      handled = generation;
      onDiscarded(reason);
    }
    // Until the log has recorded its latest snapshot, a restart would begin with the one before.
    if (isRecordDue && (snapshots.durable() != null || snapshots.isRecorded())) {
      isRecordDue = false;
      EntryId snapshot = core.snapshotMetadata(core.status().snapshotIndex()).id();
      long discarded = handled;
      context.snapshotsOf(group.id()).add(Task.of(() -> record(snapshot, discarded)));
    }
  }

  private void onDiscarded(StateFence.Reason reason) {
    if (context.directory.isSoleVoter(core.status())) {
      group
          .health()
          .fail("its state cannot be replaced", unrepairable(reason, snapshots.durable()));
      return;
    }
    if (reason.isCorrupt()) {
      LOG.error(
          "member {}: group {}: {}; it serves no reads until it has the leader's state",
          context.identity.member(),
          group.id(),
          reason.description());
    }
    CheckpointServer checkpoints = snapshots.checkpoints();
    if (checkpoints != null) {
      checkpoints.onRestoring();
    }
    // A fetched snapshot may have the id of the one that is about to be set aside.
    snapshots.holdFetches();
    isRecordDue = true;
    core.onStateLost();
    reports.onStateLost(reason.description());
  }

  /** Why a sole voter stops. */
  public static CorruptDataException unrepairable(
      StateFence.Reason reason, @Nullable DurableMachine durable) {
    return new CorruptDataException(
        reason.description()
            + ", and there is no other voter to fetch the state from; "
            + remedy(durable),
        null);
  }

  static String remedy(@Nullable DurableMachine durable) {
    return durable == null
        ? "the snapshot is kept with the suffix .corrupt; restore a backup, or stop this member and remove that suffix to use it again"
        : durable.corruption().remedyForDiscard();
  }

  /** Called by the snapshot worker. */
  private void record(EntryId snapshot, long generation) {
    IOException failure = null;
    try {
      DurableMachine durable = snapshots.durable();
      if (durable != null) {
        durable.corruption().recordDiscard();
      } else if (!group.isOut() && generation == fence.generation()) {
        setAside(context, group.id(), snapshot);
      }
    } catch (IOException e) {
      LOG.warn("group {}: a restart would use the discarded state again", group.id(), e);
      failure = e;
    }
    IOException outcome = failure;
    group.post(
        () -> {
          snapshots.resumeFetches();
          Consumer<@Nullable IOException> done = onRecorded;
          onRecorded = any -> {};
          done.accept(outcome);
        });
  }

  /** Keeps the snapshot of an in-memory machine, and keeps a restart from loading it. */
  public static void setAside(HostContext context, long group, EntryId snapshot)
      throws IOException {
    // Without a snapshot, a restart builds the state from the log alone.
    if (snapshot.index() > 0 && !context.storage.snapshots().setAsideIntact(group, snapshot)) {
      LOG.warn(
          "group {}: this log engine cannot keep the snapshot at index {}, and a restart before the replacement ends loads it again",
          group,
          snapshot.index());
    }
  }
}
