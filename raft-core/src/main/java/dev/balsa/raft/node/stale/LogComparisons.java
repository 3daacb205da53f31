// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.context.Withdrawals;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.sched.Task;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the log of each withdrawn replica with its peers' until the {@link ResumeRules} let it
 * resume, and answers the same question of other hosts.
 *
 * <p><b>Threads.</b> The fetch worker's, but for {@link #onMessage}.
 */
@NullMarked
public final class LogComparisons {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** More messages are dropped, and the question is repeated. */
  private static final int MAX_WAITING = 16_384;

  /** In rounds, of which an election timeout has about four. */
  private static final int BLOCKED_AFTER = 20;

  /** For how many rounds a replica leaves the {@link LogProof} time to replace the whole log. */
  private static final int PROOF_ROUNDS = 12;

  /** How long voters wait for the other hosts; the catalog has time to resume meanwhile. */
  private static final int SEARCH_ROUNDS = 32;

  private final class Comparison {
    final Poll<ResumeRules.Pair> poll;

    /** The question: this replica's log in the current round. */
    LogSummary own = LogSummary.absent(self, false);

    long rounds;
    int roundsWithLeader;
    int roundsWithVoters;

    Comparison(long group) {
      RequestId id = new RequestId(context.identity.bootEpoch(), ++sequence);
      poll = new Poll<>(id, (any, to) -> send(group, to, id, false, own), any -> {});
      poll.continuous();
    }
  }

  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupTable<?> groups;
  private final Withdrawals withdrawals;
  private final MemberId self;
  private final RequestGate waiting = new RequestGate(MAX_WAITING, 16 << 20);
  private final Map<Long, Comparison> open = new TreeMap<>();
  private long sequence;

  public LogComparisons(HostContext context, PeerDirectory peers, GroupTable<?> groups) {
    this.context = context;
    this.peers = peers;
    this.groups = groups;
    this.withdrawals = context.directory.withdrawals();
    this.self = context.identity.member();
    // Another copy of this directory may have had the same boot epoch, and its answers are stale.
    this.sequence = context.identity.bootMark() >>> 2;
  }

  /** One round; to be called while the directory is waiting. */
  public void run() {
    if (context.state.closing || context.state.hasFailed() || !withdrawals.mayResume()) {
      return;
    }
    withdrawals.storeProgress();
    for (long id : groups.ids()) {
      PeerGroup group = groups.find(id);
      if (group != null && !group.isOut() && context.directory.hasFinding(id)) {
        advance(group, open.computeIfAbsent(id, Comparison::new));
      }
    }
    for (long id : List.copyOf(open.keySet())) {
      if (groups.find(id) == null || !context.directory.hasFinding(id)) {
        open.remove(id);
        peers.forgetIntroduced(id);
      }
    }
    context.transport.flush();
  }

  private void advance(PeerGroup group, Comparison comparison) {
    long id = group.id();
    comparison.own = LogSummary.of(context, group.status(), LogSummary.absent(self, false));
    ResumeRules rules =
        new ResumeRules(
            comparison.own, comparison.poll.answers.values(), peers.addresses().keySet());
    Withdrawals.Contradiction contradiction = withdrawals.contradiction(id);
    // Compaction would hide the contradiction, and the only copy of those writes would be replaced.
    ResumeRules.Objection objection =
        contradiction != null && !rules.isSuperseded()
            ? new ResumeRules.Objection(
                "it may hold their only copy; restart the voters on their latest directories, or else recover the group from the replica to keep",
                contradiction.problem())
            : rules.objection(context.directory.state().lacksLastWrite());
    if (objection == null && isDue(rules, comparison) && resume(group, rules.permit())) {
      if (!rules.hasLeader()) {
        LOG.warn(
            "member {}: group {} resumes from entry {}, the furthest that its voters hold; a write that all of them have lost cannot be detected",
            self,
            id,
            rules.permit().floor());
      }
      return;
    }
    // A withdrawn replica takes no entries, so only its peers can name a voter that was added
    // since.
    Membership named = context.directory.hasFinding() ? Membership.NONE : rules.latestMembers();
    peers.introduceVoters(id, named);
    for (long host : hostsToAsk(rules, comparison)) {
      comparison.poll.ask(new MemberId(host, peers.reports().incarnation(host)));
    }
    // While the whole directory has a finding, LogProof reports for all groups.
    if (!context.directory.hasFinding() && comparison.rounds++ % BLOCKED_AFTER == 0) {
      String finding =
          contradiction == null ? context.directory.state().finding() : contradiction.description();
      String prefix = finding + "; this replica keeps its files and serves nothing: ";
      if (objection != null && (contradiction != null || comparison.rounds > 1)) {
        context.repairs.reportState(
            id, RepairStatus.Phase.BLOCKED, prefix + objection.text(), objection.problem());
      } else {
        context.repairs.reportState(
            id, RepairStatus.Phase.REPAIRING, prefix + "it compares its log with its peers'", null);
      }
    }
  }

  private Set<Long> hostsToAsk(ResumeRules rules, Comparison comparison) {
    Set<Long> hosts = rules.hostsToAsk();
    if (!rules.hasLeader() && comparison.rounds >= BLOCKED_AFTER) {
      // Peers that this log does not name may have replaced all its members.
      peers.reports().ids().stream()
          .filter(id -> id != self.id() && !peers.addresses().containsKey(id))
          .forEach(hosts::add);
    }
    return hosts;
  }

  private boolean isDue(ResumeRules rules, Comparison comparison) {
    if (!rules.hasLeader()) {
      // The group may have moved off all these voters since, and they would serve a second copy.
      return (rules.haveAllHostsAnswered() && (knowsAllHosts() || hadResumedAlone()))
          || (!rules.isSoleVoter()
              && (rules.areAllHostsMembers() || ++comparison.roundsWithVoters > SEARCH_ROUNDS));
    }
    return ++comparison.roundsWithLeader > PROOF_ROUNDS
        && (!context.directory.hasFinding() || withdrawals.canContain() || rules.isSuperseded());
  }

  /**
   * A host's only group is withdrawn without a finding only if a restart has interrupted its
   * resumption.
   */
  private boolean hadResumedAlone() {
    return !context.directory.hasFinding() && withdrawals.storedGroups().size() == 1;
  }

  /** Only a group that is up to date knows the hosts that were added since a backup. */
  private boolean knowsAllHosts() {
    return groups.all().stream()
        .anyMatch(
            each ->
                each.membership().members().size() > 1
                    && !context.directory.hasFinding(each.id())
                    && !withdrawals.isListed(each.id()));
  }

  private boolean resume(PeerGroup group, Withdrawals.Permit permit) {
    boolean wasHostWide = context.directory.hasFinding();
    if (!withdrawals.resume(group.id(), permit)) {
      return false;
    }
    if (wasHostWide) {
      peers.ownRun().repeatNotice(peers.reports().ids());
    }
    group.post(group::touch);
    return true;
  }

  /** For the transport's threads. Does not wait. */
  public void onMessage(long group, MemberQuery message) {
    if (waiting.maybeEnter(message.payload().length)) {
      context.fetches.add(
          Task.of(
              () -> {
                waiting.leave(message.payload().length);
                LogSummary peer = LogSummary.decode(message.route().from(), message.payload());
                if (peer != null) {
                  onSummary(group, message, peer);
                }
              }));
    }
  }

  private void onSummary(long id, MemberQuery message, LogSummary peer) {
    PeerGroup group = groups.find(id);
    Comparison comparison = open.get(id);
    if (message.isAnswer()) {
      if (group != null
          && comparison != null
          && comparison.poll.id.equals(message.request())
          && !isForeign(peer, comparison.own)) {
        comparison.poll.record(
            message.from(),
            new ResumeRules.Pair(peer, LogSummary.of(context, group.status(), peer)));
      }
    } else if (mayAnswer(message.from(), group) && withdrawals.mayResume()) {
      if (group != null) {
        peers.onStranger(message.from()); // dials a host that is in no configuration here
        send(
            id, peer.host(), message.request(), true, LogSummary.of(context, group.status(), peer));
      } else if (withdrawals.isEnabled() && !withdrawals.storedGroups().contains(id)) {
        send(
            id,
            peer.host(),
            message.request(),
            true,
            LogSummary.absent(self, context.storage.isDeleted(id)));
      }
      context.transport.flush();
    }
  }

  /**
   * Removed hosts that start on empty disks can found a second group. Their logs say nothing about
   * this one, and would block it as another history.
   */
  private boolean isForeign(LogSummary peer, LogSummary own) {
    return !peers.addresses().containsKey(peer.host().id())
        && !peer.founding().isNone()
        && !own.founding().isNone()
        && !peer.founding().equals(own.founding())
        && !peer.founding().supersedes(own.founding());
  }

  /**
   * A replica answers a host that it does not know, too. It may have missed the entry that added
   * that host, which then cannot resume without this log.
   */
  private boolean mayAnswer(long host, @Nullable PeerGroup group) {
    return group != null || peers.addresses().containsKey(host);
  }

  private void send(long group, MemberId to, RequestId id, boolean isAnswer, LogSummary log) {
    context.transport.send(
        group, new MemberQuery(new Route(self, to), id, isAnswer, Topics.COMPARISON, log.encode()));
  }
}
