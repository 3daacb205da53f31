// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.message.RepairRequest;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.RepairStatus.Kind;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.CorruptDataException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces one group's corrupt entries: by a copy from memory or from any peer, or else by a
 * snapshot. That is this member's own if it has applied them, and a peer's otherwise.
 *
 * <p>If no peer has a copy of an entry that a power cut may have torn, an election drops it. The
 * core decides that; this class tells it when peers have had their time, and reports the wait.
 *
 * <p>The log engine's marks are the only record of what is corrupt, so a crash loses nothing.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class EntryRepair {

  private static final Comparator<EntryId> BY_INDEX = Comparator.comparingLong(EntryId::index);

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupSnapshots snapshots;
  private final SnapshotRepair snapshot;
  private final LogWorker log;
  private final Patience patience;

  /** The peers that have answered without any of the entries. */
  private final Set<Long> lacking = new TreeSet<>();

  /** Ascending. */
  private List<EntryId> corrupt;

  /** Those of them that may never have been durable. */
  private List<EntryId> torn;

  private final TornWait tornWait;
  private boolean isWriting;

  EntryRepair(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupSnapshots snapshots,
      SnapshotRepair snapshot,
      LogWorker log) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.snapshots = snapshots;
    this.snapshot = snapshot;
    this.log = log;
    this.patience = new Patience(context);
    this.corrupt = context.storage.corruptEntries(group.id());
    this.torn = context.storage.tornEntries(group.id());
    this.tornWait = new TornWait(context.options.electionTicks());
    if (!corrupt.isEmpty()) {
      core.setCorruptEntries(corrupt, false);
      updateTorn();
      patience.restart();
      context.repairs.report(status(Phase.REPAIRING, "", List.of()));
    }
  }

  boolean hasCorrupt() {
    return !corrupt.isEmpty();
  }

  long dueTick() {
    return patience.dueTick();
  }

  /** Takes over the log engine's marks. */
  void refresh() {
    List<EntryId> marked = context.storage.corruptEntries(group.id());
    if (marked.equals(corrupt)) {
      return;
    }
    boolean isNew = corrupt.isEmpty();
    String before = describe();
    corrupt = marked;
    torn = context.storage.tornEntries(group.id());
    lacking.clear();

    core.setCorruptEntries(marked, false);
    patience.restart();
    updateTorn();
    context.repairs.countDroppedWrites(context.storage.tornWritesDropped());
    if (marked.isEmpty()) {
      patience.stop();
      context.repairs.finish(group.id(), Kind.ENTRIES, "the log no longer has the " + before);
    } else if (isNew) {
      context.repairs.report(status(Phase.REPAIRING, "", List.of()));
    }
  }

  private void updateTorn() {
    // The copy that is being stored shows that the entry is intact somewhere.
    core.setTornEntries(isWriting ? List.of() : torn, patience.awaitsLearners());
  }

  void onTick(long now) {
    if (now < patience.dueTick()) {
      return;
    }
    refresh();
    if (corrupt.isEmpty()) {
      return;
    }
    Status status = core.status();
    core.setCorruptEntries(corrupt, patience.isOverdue());
    updateTorn();
    offer(core.cachedEntries(firstCorrupt()));
    List<Long> asked = isWriting ? List.of() : ask(status);
    if (!isWriting) {
      repairLocally(status, asked.isEmpty() || patience.isOverdue());
      report(status, asked);
    }
    patience.onRound(now, snapshots.isFetching());
  }

  private List<EntryId> firstCorrupt() {
    return corrupt.subList(0, Math.min(corrupt.size(), RepairRequest.MAX_ENTRIES));
  }

  static List<Member> peersOf(Status status) {
    return status.membership().members().stream()
        .filter(member -> member.id() != status.self().id())
        .toList();
  }

  private List<Long> ask(Status status) {
    Membership before = core.membershipBeforeTorn();
    List<Member> peers = before == null ? peersOf(status) : TornWait.peersOf(status, before);
    for (Member peer : peers) {
      Route route = Route.of(status, peer.memberId());
      context.transport.send(
          group.id(), new RepairRequest(route, status.hardState().term(), firstCorrupt()));
    }
    context.transport.flush();
    return peers.stream().map(Member::id).toList();
  }

  /** Compacts the log past the corrupt entries that this member has applied. */
  private void repairLocally(Status status, boolean mayTakeSnapshot) {
    long belowSnapshot = lastCorruptUpTo(status.snapshotIndex());
    if (belowSnapshot > 0) {
      // The disk that corrupted this entry may have corrupted the snapshot too. The earlier entries
      // can then be the group's last intact copies. The marks remain until the compaction is
      // written.
      if (belowSnapshot >= status.firstIndex()) {
        snapshot.ifIntact(() -> snapshots.compactPast(belowSnapshot));
      }
    } else if (mayTakeSnapshot && lastCorruptUpTo(status.appliedIndex()) > 0) {
      snapshots.takeForRepair();
    }
  }

  private long lastCorruptUpTo(long index) {
    int found =
        Collections.binarySearch(corrupt, new EntryId(corrupt.get(0).term(), index), BY_INDEX);
    int position = found >= 0 ? found : -found - 2;
    return position < 0 ? 0 : corrupt.get(position).index();
  }

  void onResponse(RepairResponse response) {
    if (corrupt.isEmpty() || !isFromPeer(response)) {
      return;
    }
    tornWait.onAnswer(response.from(), group.ticks());
    if (response.entries().isEmpty()) {
      lacking.add(response.from());
      // It may have compacted them.
      core.step(response);
    } else {
      offer(response.entries());
    }
  }

  private boolean isFromPeer(RepairResponse response) {
    Membership before = core.membershipBeforeTorn();
    return EntryServer.isFromMember(core.status(), response)
        || (before != null && EntryServer.isFromMember(core.status(), before, response));
  }

  /** Stores those of these entries that are corrupt here. The log engine verifies each. */
  void offer(List<Entry> entries) {
    if (corrupt.isEmpty() || isWriting) {
      return;
    }
    List<Entry> copies =
        entries.stream().filter(entry -> isCorrupt(entry.id()) && entry.intact()).toList();
    if (!copies.isEmpty()) {
      isWriting = true;
      updateTorn();
      log.repair(group, copies, () -> group.post(() -> onWritten(copies)));
    }
  }

  private boolean isCorrupt(EntryId id) {
    int position = Collections.binarySearch(corrupt, id, BY_INDEX);
    return position >= 0 && corrupt.get(position).equals(id);
  }

  private void onWritten(List<Entry> copies) {
    isWriting = false;
    refresh();
    updateTorn();
    context.metrics.entriesRepaired.add(
        copies.stream().filter(entry -> !isCorrupt(entry.id())).count());
  }

  private void report(Status status, List<Long> asked) {
    if (core.isRefoundingBeforeCorrupt()) {
      context.repairs.report(status(Phase.REPAIRING, "; a recovery drops it", List.of()));
      return;
    }
    if (core.firstCorruptIndex() == 0) {
      if (snapshots.failures() > 0) {
        String why = "; no snapshot can be written to replace what is corrupt";
        context.repairs.report(status(Phase.BLOCKED, why, asked));
      }
      return;
    }
    Membership before = core.membershipBeforeTorn();
    if (before != null) {
      reportTorn(status, before, asked);
      return;
    }
    boolean isSoleVoter = context.directory.isSoleVoter(status);
    if (isSoleVoter && (asked.isEmpty() || patience.isBlocked())) {
      group.health().fail("the log cannot be repaired", unrepairable(group.id(), corrupt));
    } else if (asked.isEmpty()) {
      String why = "; waiting for a leader to send the data, because it knows no other member";
      context.repairs.report(
          status(patience.isBlocked() ? Phase.BLOCKED : Phase.REPAIRING, why, asked));
    } else if (patience.isBlocked()) {
      List<Long> silent = asked.stream().filter(peer -> !lacking.contains(peer)).toList();
      String why =
          "; members without an intact copy: "
              + RepairText.members(lacking)
              + "; members that do not answer: "
              + RepairText.members(silent);
      context.repairs.report(status(Phase.BLOCKED, why, asked));
    } else {
      context.repairs.report(
          status(Phase.REPAIRING, "; asking members " + RepairText.members(asked), asked));
    }
  }

  private void reportTorn(Status status, Membership before, List<Long> asked) {
    List<Long> voters = tornWait.silent(status, before, true, group.ticks());
    List<Long> learners = tornWait.silent(status, before, false, group.ticks());
    String detail =
        "; it is fetched from a peer, or dropped once every voter confirms it has no copy";
    boolean awaitsLearner = !learners.isEmpty() && patience.awaitsLearners();
    if (!voters.isEmpty() || awaitsLearner) {
      tornWait.onAwaited(group.ticks());
    }
    Phase phase = Phase.REPAIRING;
    if (patience.isBlocked() && !voters.isEmpty()) {
      phase = Phase.BLOCKED;
      detail += "; voters that do not answer: " + RepairText.members(voters);
    } else if (patience.isBlocked() && awaitsLearner) {
      detail += "; it waits a little longer for the learners " + RepairText.members(learners);
    } else if (patience.isBlocked() && tornWait.isElectionOverdue(group.ticks())) {
      phase = Phase.BLOCKED;
      detail += "; a member refuses, because it abstains, or once had a durable copy";
    }
    context.repairs.report(
        status(
            phase,
            phase == Phase.BLOCKED ? detail + Runbook.TORN_WRITE.reference() : detail,
            asked));
  }

  private boolean isOnlyTorn() {
    return torn.size() == corrupt.size();
  }

  private String describe() {
    return isOnlyTorn() ? RepairText.torn(corrupt) : RepairText.corrupt(corrupt);
  }

  private RepairStatus status(Phase phase, String detail, List<Long> asked) {
    RepairStatus status =
        RepairStatus.of(group.id(), Kind.ENTRIES, phase, describe() + detail)
            .with(RepairText.ranges(corrupt), asked);
    // One that is known to be committed cannot be dropped, so its wait is that of a corrupt entry.
    boolean isTorn = phase != Phase.BLOCKED || core.membershipBeforeTorn() != null;
    return isOnlyTorn() && isTorn ? status.withProblem(Runbook.TORN_WRITE.toString()) : status;
  }

  static CorruptDataException unrepairable(long group, List<EntryId> corrupt) {
    return new CorruptDataException(
        "the log of group "
            + group
            + " has "
            + (corrupt.size() == 1 ? "a " : "")
            + RepairText.corrupt(corrupt)
            + ", and there is no other voter to fetch the data from; keep the earlier entries with"
            + " 'wal force-membership DIR --accept-data-loss', or restore a backup. With shards, restore only this one: forcing gives up the other hosts' shards",
        null);
  }
}
