// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.peers.PeerReports;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks the peers for the proof that a directory with a finding may be set aside: for every stored
 * group, that the same founding has gone on without it and holds what it knows to be committed.
 * Until then the member keeps its files and serves nothing. With the proof it stops, and its next
 * start replaces the log.
 *
 * <p><b>Threads.</b> The fetch worker's; the log worker lists the groups.
 */
@NullMarked
public final class LogProof {
  /** After how many election timeouts the repair is reported as blocked. */
  private static final int PATIENCE = 5;

  /** One group's log, and what peers have said of it. */
  private static final class Claim {
    final long group;
    final Membership membership;
    final long commit;
    final EntryId last;
    @Nullable LogCheck query;
    String objection = "no member with a leader has answered; start the other members";
    Runbook problem = Runbook.REPAIR_BLOCKED;

    Claim(long group, Membership membership, long commit, EntryId last) {
      this.group = group;
      this.membership = membership;
      this.commit = commit;
      this.last = last;
    }
  }

  private final HostContext context;
  private final PeerReports reports;
  private final GroupTable<?> groups;
  private final LogWorker log;
  private final TreeMap<Long, Claim> unproven = new TreeMap<>();
  private boolean isListing;
  private boolean isListed;
  private long blockedAtNanos;

  public LogProof(HostContext context, PeerReports reports, GroupTable<?> groups, LogWorker log) {
    this.context = context;
    this.reports = reports;
    this.groups = groups;
    this.log = log;
  }

  /** To be called again and again while the directory's finding needs a proof. */
  public void search() {
    if (context.state.closing) {
      return;
    }
    if (!context.directory.awaitsProof()) {
      // A group has resumed on this log, so what was proven no longer holds.
      isListing &= !isListed;
      isListed = false;
      unproven.clear();
    } else if (isListed) {
      ask();
    } else if (!isListing) {
      isListing = true;
      bePatient();
      report(
          RepairStatus.Phase.REPAIRING, "it asks its peers whether they still need its log", null);
      log.changes().between(this::list);
    }
  }

  private void bePatient() {
    long electionNanos = context.options.tick().toNanos() * context.options.electionTicks();
    blockedAtNanos = context.clock.nanoTime() + PATIENCE * electionNanos;
  }

  /** Called by the log worker. */
  private void list() {
    List<Claim> claims = new ArrayList<>();
    try {
      for (long id : context.storage.storedGroups()) {
        PeerGroup running = groups.find(id);
        Claim claim = running == null ? claimOf(id, context.storage.recover(id)) : claimOf(running);
        if (claim != null) {
          claims.add(claim);
        }
      }
    } catch (IOException | UnsupportedOperationException e) {
      context.state.fail("its data directory is out of date, and its groups cannot be listed", e);
      return;
    }
    context.fetches.add(
        Task.of(
            () -> {
              claims.forEach(claim -> unproven.put(claim.group, claim));
              isListed = true;
              search();
            }));
  }

  private @Nullable Claim claimOf(PeerGroup group) {
    Status status = group.status();
    // Its removal was committed, so the group has gone on with all that came before.
    return group.isRemoved()
        ? null
        : claimOf(
            group.id(),
            status.membership(),
            status.snapshotIndex(),
            status.hardState().commit(),
            status.last());
  }

  private @Nullable Claim claimOf(long id, RecoveredLog stored) {
    Membership membership = stored.snapshot().membership();
    for (Entry entry : stored.configurations()) {
      if (entry.index() > stored.snapshot().index()) {
        membership = MembershipCodec.decode(entry.id(), entry.data());
      }
    }
    List<EntryId> runs = stored.termRuns();
    long lastTerm =
        runs.isEmpty() ? stored.snapshot().id().term() : runs.get(runs.size() - 1).term();
    long commit = Math.min(stored.hardState().commit(), stored.lastIndex());
    return claimOf(
        id,
        membership,
        stored.snapshot().index(),
        Math.max(commit, stored.snapshot().index()),
        new EntryId(lastTerm, stored.lastIndex()));
  }

  /**
   * Null for a log that holds no user data: nothing, or only the entry that founded the group. Also
   * null for a backup or an import that no leader has taken up here, if a peer has bound this id to
   * another directory: no client has seen it, and its files are kept aside.
   */
  private @Nullable Claim claimOf(
      long id, Membership membership, long snapshotIndex, long commit, EntryId last) {
    boolean isUnused =
        context.directory.state().refusal() == HandshakeRefusal.WRONG_INCARNATION
            && membership.id().index() == 0
            && last.index() == snapshotIndex;
    boolean isEmpty =
        isUnused || last.index() == 0 || (last.index() == 1 && membership.founding().index() == 1);
    return isEmpty && context.directory.databaseIndex(id) == 0
        ? null
        : new Claim(id, membership, commit, last);
  }

  private void ask() {
    // The operator has given those up.
    unproven.keySet().removeIf(context.storage::isDeleted);
    if (unproven.isEmpty()) {
      finish();
      return;
    }
    for (Claim claim : unproven.values()) {
      LogCheck query = queryOf(claim);
      for (Member member : claim.membership.members()) {
        if (member.id() != query.from()) {
          send(claim.group, query, member.id());
        }
      }
    }
    context.transport.flush();
    if (context.clock.nanoTime() - blockedAtNanos >= 0) {
      // Peers object in changing order, and every change is logged.
      bePatient();
      unproven.values().forEach(this::askNewerPeers);
      context.transport.flush();
      Claim first = unproven.firstEntry().getValue();
      report(
          RepairStatus.Phase.BLOCKED,
          "it keeps its files and serves nothing until group "
              + first.group
              + " is shown to have gone on without them, but "
              + first.objection
              + ". Keep this directory, and start the others on their latest ones. If those are gone, recover the group from the furthest log, which 'wal compare' shows",
          first.problem);
    }
  }

  /** All members that this log names may have been replaced since, by peers that it does not. */
  private void askNewerPeers(Claim claim) {
    LogCheck query = queryOf(claim);
    for (long peer : reports.ids()) {
      if (!claim.membership.contains(peer) && peer != query.from()) {
        send(claim.group, query, peer);
      }
    }
  }

  private void send(long group, LogCheck query, long peer) {
    Route route = new Route(query.route().from(), new MemberId(peer, reports.incarnation(peer)));
    context.transport.send(group, query.answer(route, LogCheck.Kind.QUERY));
  }

  private LogCheck queryOf(Claim claim) {
    long commit = Math.max(claim.commit, context.directory.databaseIndex(claim.group));
    LogCheck query = claim.query;
    if (query == null || query.commit() < commit) {
      // A compacted or corrupt entry has no checksum to compare.
      Entry entry = StoredEntries.read(context, claim.group, claim.commit);
      EntryId compacted =
          claim.last.index() == claim.commit ? claim.last : new EntryId(0, claim.commit);
      MemberId self = context.identity.member();
      query =
          new LogCheck(
              new Route(self, self),
              claim.last.term(),
              LogCheck.Kind.QUERY,
              entry == null ? compacted : entry.id(),
              entry == null ? 0 : entry.crc(),
              commit);
      claim.query = query;
    }
    return query;
  }

  void onAnswer(long group, LogCheck answer) {
    Claim claim = unproven.get(group);
    // An answer may have been meant for another copy of this directory.
    if (claim == null || !answer.equals(queryOf(claim).answer(answer.route(), answer.kind()))) {
      return;
    }
    if (answer.kind() == LogCheck.Kind.LEFT && !claim.membership.contains(answer.from())) {
      // It may have left long ago, so the advice to delete the group would mislead the operator.
      return;
    }
    String peer = "member " + MemberId.text(answer.from());
    claim.problem = Runbook.REPAIR_BLOCKED;
    if (answer.kind() == LogCheck.Kind.LEFT) {
      // No proof: the group may have been deleted, or reduced to this member alone.
      claim.objection =
          peer
              + " has left the group; if the whole group was deleted, call forceDeleteGroup("
              + group
              + ") here";
    } else if (!isSameFounding(claim, answer.route())) {
      claim.objection =
          peer
              + " belongs to founding "
              + answer.route().founding()
              + ", not "
              + claim.membership.founding()
              + "; give the other members their real directories";
    } else if (answer.kind() != LogCheck.Kind.HELD) {
      claim.problem = Runbook.STALE_DIRECTORY;
      claim.objection =
          peer
              + " lacks the committed entry "
              + answer.commit()
              + " of this log; give the other members their latest directories";
    } else {
      unproven.remove(group);
    }
    if (unproven.isEmpty()) {
      finish();
    }
  }

  private boolean isSameFounding(Claim claim, Route route) {
    Founding own = claim.membership.founding();
    Founding theirs = route.founding();
    if (!own.isNone() && own.equals(theirs)) {
      return true;
    }
    // Without a founding id, only the random incarnation ties the peer's log to this one.
    return !own.isCommittedAt(claim.commit)
        && !theirs.isCommittedAt(claim.commit)
        && route.to().equals(context.identity.member());
  }

  private void finish() {
    // A sole voter's log is never set aside.
    if (!context.directory.awaitsProof()
        || (context.directory.withdrawals().canContain()
            && context.directory.obstacle(groups.memberships()) != null)) {
      return;
    }
    PeerRefusalException end = context.directory.onProof();
    if (end != null) {
      context.state.fail("its data directory is out of date", end);
    }
  }

  private void report(RepairStatus.Phase phase, String what, @Nullable Runbook problem) {
    String description = context.directory.finding() + "; " + what;
    context.repairs.reportState(RepairStatus.ALL_GROUPS, phase, description, problem);
  }
}
