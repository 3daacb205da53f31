// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RepairRequest;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.node.snapshot.SnapshotInstall;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.CorruptDataException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * One group's part in repair, as its loop sees it: it repairs its own entries and snapshot, and
 * serves entries to peers that repair theirs.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class GroupRepair implements GroupPart {
  private final EntryRepair entries;
  private final SnapshotRepair snapshot;
  private final StateRepair state;
  private final EntryServer server;

  /** To be created before the core gets any input. */
  public GroupRepair(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupSnapshots snapshots,
      SnapshotInstall install,
      LogWorker log) {
    this.snapshot = new SnapshotRepair(context, group, core, snapshots);
    this.entries = new EntryRepair(context, group, core, snapshots, snapshot, log);
    this.state = new StateRepair(context, group, core, snapshots, snapshot);
    install.onCorrupt(snapshot::onDiscarded);
    this.server = new EntryServer(context, group, core, snapshots, entries::refresh);
  }

  /** Refuses to start a group that needs a corrupt entry and has no other member. */
  public static void requireRepairable(HostContext context, long group, GroupCore core)
      throws CorruptDataException {
    List<EntryId> corrupt = context.storage.corruptEntries(group);
    core.setCorruptEntries(corrupt, false);
    core.setTornEntries(context.storage.tornEntries(group), true);
    Status status = core.status();
    // A joiner that has not reached its first configuration knows no peer, but has a leader.
    if (core.firstCorruptIndex() != 0
        && !core.isRefoundingBeforeCorrupt()
        && core.membershipBeforeTorn() == null
        && context.directory.isSoleVoter(status)
        && EntryRepair.peersOf(status).isEmpty()) {
      throw EntryRepair.unrepairable(group, corrupt);
    }
  }

  public StateRepair state() {
    return state;
  }

  /** Whether nothing is being repaired, so that the group may sleep. */
  public boolean isIdle() {
    return dueTick() == Long.MAX_VALUE;
  }

  @Override
  public boolean hasWork() {
    return entries.hasCorrupt();
  }

  @Override
  public long dueTick() {
    return Math.min(state.dueTick(), Math.min(entries.dueTick(), snapshot.dueTick()));
  }

  @Override
  public void onTick(long now) {
    entries.onTick(now);
    state.onTick();
    snapshot.onTick(now);
  }

  @Override
  public boolean intercept(Message message) {
    if (message instanceof AppendEntries append) {
      // A leader resends what is not acknowledged.
      entries.offer(append.entries());
    } else if (message instanceof RepairRequest request) {
      server.onRequest(request);
      return true;
    } else if (message instanceof RepairResponse response) {
      entries.onResponse(response);
      return true;
    } else if (message instanceof TimeoutNow) {
      // As leader it would serve nothing, and would end the transfer of the state that it needs.
      return state.isDiscarded();
    }
    return false;
  }

  /** The log engine may have marked entries as corrupt. */
  public void checkEntries() {
    entries.refresh();
  }

  /** See {@link PeerGroup#checkSnapshot}. */
  public void checkSnapshot(long index, boolean readsAll) {
    snapshot.check(index, readsAll);
  }
}
