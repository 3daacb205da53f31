// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.leadership.LeaderBalancer.Place;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The leadership transfers that one group makes unasked: to a voter of higher priority, for the
 * {@link LeaderBalancer}, when it cannot apply or give a follower a snapshot, when its state is
 * odd, when its placement is unconfirmed, when {@code onLeaderReady} has thrown, and when it stops.
 *
 * <p>A transfer delays writes, for an election timeout if it fails. So each one doubles the wait
 * before the next to the same peer, whatever its outcome: a peer may also win and then fail to
 * lead. A target must also pass the {@link ReachProbes}, and a leader with a fault waits out the
 * {@link FaultStreak}.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public final class LeaderPlacement implements LeaderBalancer.Group, GroupPart {
  /** The group's requests, which a transfer has to respect. */
  public interface Requests {
    /** Whether a membership change is in progress, which a transfer would fail. */
    boolean isReconfiguring();

    /** Starts a transfer, {@linkplain LeaderPin pinned} or not; returns null, or why not. */
    @Nullable Refusal handOver(long target, boolean isPinned, String cause);
  }

  /** For how many election timeouts a target has to keep leadership that was balanced to it. */
  private static final int PROBATION_TIMEOUTS = 32;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final Requests requests;
  private final LeaderBalancer balancer;
  private final LeaderPin pin;
  private final BooleanSupplier cannotServeSnapshot;
  private final long self;
  private final long electionTicks;
  private final CommitAge commits;
  private final CommitAge recentCommits;
  private final ApplyLag lag;
  private final LeaderTerm term;
  private final PlacementConfirmation confirmation;
  private final ReachProbes probes;
  private final FaultStreak streak;

  /** By peer; kept across terms. */
  private final Map<Long, TransferBackoff> backoffs = new TreeMap<>();

  /** The same for faults, which must not wait because a priority has moved leadership often. */
  private final Map<Long, TransferBackoff> faultBackoffs = new TreeMap<>();

  /** Since when each voter of higher priority has answered without a gap, in this term. */
  private final Map<Long, Long> healthySince = new TreeMap<>();

  private Membership membership = Membership.NONE;

  /** The voters of the highest priority. */
  private IdSet candidates = IdSet.EMPTY;

  /** What the balancer knows of this group. */
  private Place place = new Place(IdSet.EMPTY, 0, 0, IdSet.EMPTY);

  /** Whether this member leads although a voter of higher priority answers. */
  private boolean isOutranked;

  private BooleanSupplier cannotApply = () -> false;
  private LongPredicate isOdd = member -> false;
  private boolean isLeader;

  /** The last tick at which this member did not lead. */
  private long followedAt;

  private long nextCheck;

  /** The target of the last transfer for the balancer until its probation ends, else 0. */
  private long target;

  private boolean hasTargetLed;
  private long probationEnd;

  /** The target of this member's last transfer and its term, until a later leader is known. */
  private long transferee;

  private long transferTerm;

  /** Whether this member leads again after a transfer that deposed it, and its disk is full. */
  private boolean isFullAndReelected;

  public LeaderPlacement(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      Requests requests,
      LeaderBalancer balancer,
      LeaderPin pin,
      ApplyLag lag,
      MemberQueries queries,
      LeaderTerm term,
      PlacementConfirmation confirmation,
      BooleanSupplier cannotServeSnapshot) {
    this.pin = pin;
    this.lag = lag;
    this.term = term;
    this.confirmation = confirmation;
    this.cannotServeSnapshot = cannotServeSnapshot;
    this.context = context;
    this.group = group;
    this.core = core;
    this.requests = requests;
    this.balancer = balancer;
    this.self = context.identity.member().id();
    this.electionTicks = context.options.electionTicks();
    this.commits = new CommitAge(electionTicks / 2);
    this.recentCommits = new CommitAge(electionTicks);
    VoterNotices reach = new VoterNotices(core, queries, Topics.REACH);
    this.probes = new ReachProbes(group, core, reach, electionTicks);
    VoterNotices faults = new VoterNotices(core, queries, Topics.LEADER_FAULT);
    this.streak = new FaultStreak(faults, lag.stallTicks(), group::ticks);
    core.judgeLagBy(() -> recentCommits.oldIndex(group.ticks()));
  }

  /** Has leadership transferred while this holds. Called before the group runs. */
  public void leaveWhile(BooleanSupplier cannotApply) {
    this.cannotApply = cannotApply;
  }

  /** Keeps leadership from the members whose state is odd. Called before the group runs. */
  public void avoid(LongPredicate isOdd) {
    this.isOdd = isOdd;
  }

  /** Called after each turn that may have changed the leader or the configuration. */
  @Override
  public void onStatus(Status status) {

    if (!status.membership().equals(membership)) {
      onMembership(status.membership());
    }
    commits.onCommit(status.hardState().commit(), group.ticks());
    recentCommits.onCommit(status.hardState().commit(), group.ticks());
    isLeader = status.leader() == self;
    if (!isLeader) {
      followedAt = group.ticks();
      probes.clear();
    }
    watchTransfer(status);
    // Not while they are all silent: a sleeping group would be polled until one of them returns.
    isOutranked =
        status.leader() == self
            && pin.formerLeader() == 0
            && membership.voters().contains(self)
            && !candidates.contains(self)
            && status.progress().stream().anyMatch(this::outranks);
    if (!isOutranked) {
      healthySince.clear();
    }
    long leader = status.transferee() != 0 ? status.transferee() : status.leader();
    if (target != 0) {
      watchTarget(status, leader);
      // During the election too, or the next round would send another group in its place.
      leader = leader == 0 && !hasTargetLed ? target : leader;
    }
    long countedFor = leader == self && pin.formerLeader() != 0 ? pin.formerLeader() : leader;
    IdSet silent =
        countedFor == self && context.options.balanceLeaders() ? silentPeers(status) : IdSet.EMPTY;
    Place now = new Place(candidates, leader, countedFor, silent);
    if (!now.equals(place)) {
      place = now;
      balancer.update(this, now);
    }
  }

  /** A target that has deposed this leader and then lost would do so again. */
  private void watchTransfer(Status status) {
    long current = status.hardState().term();
    if (transferee != 0 && current > transferTerm && status.leader() != 0) {
      if (status.leader() != transferee) {
        isFullAndReelected = isLeader;
        backoff(faultBackoffs, transferee).onEvent(group.ticks());
      }
      transferee = 0;
    }
    if (isLeader) {
      transferee = status.transferee();
      transferTerm = current;
    }
    isFullAndReelected &= isLeader && status.storageFull();
  }

  private static IdSet silentPeers(Status status) {
    IdSet ids = IdSet.EMPTY;
    for (Status.PeerProgress peer : status.progress()) {
      ids = peer.active() ? ids : ids.plus(IdSet.of(peer.id()));
    }
    return ids;
  }

  private void onMembership(Membership next) {
    membership = next;
    long[] voters = next.voters().toArray();
    int highest = Arrays.stream(voters).mapToInt(this::priorityOf).max().orElse(0);
    candidates = IdSet.of(Arrays.stream(voters).filter(id -> priorityOf(id) == highest).toArray());
    backoffs.keySet().removeIf(id -> !next.contains(id));
    faultBackoffs.keySet().removeIf(id -> !next.contains(id));
    probes.clear();
    healthySince.clear();
  }

  private int priorityOf(long id) {
    // The configuration may have changed in this turn.
    return membership.contains(id) ? membership.member(id).priority() : Integer.MIN_VALUE;
  }

  private boolean outranks(Status.PeerProgress peer) {
    return peer.active()
        && membership.voters().contains(peer.id())
        && priorityOf(peer.id()) > priorityOf(self);
  }

  private void watchTarget(Status status, long leader) {
    if (group.ticks() >= probationEnd) {
      target = 0;
    } else if (status.leader() == target && !hasTargetLed) {
      hasTargetLed = true;
      balancer.onOutcome(target, true);
    } else if (leader != target && leader != 0) {
      balancer.onOutcome(target, false);
      target = 0;
    }
  }

  // ---------------------------------------------------------------- priority

  @Override
  public long dueTick() {
    if (isOutranked
        || (isLeader
            && (cannotServeSnapshot.getAsBoolean()
                || cannotApply.getAsBoolean()
                || isTooSlow()
                || isFullAndReelected
                || confirmation.knowsConfirmedPeer()
                || isOdd.test(self)))) {
      return nextCheck;
    }
    return term.needsRetry() ? Math.max(nextCheck, term.retry.dueAt()) : NEVER;
  }

  @Override
  public void onTick(long now) {
    if (now < dueTick()) {
      return;
    }
    nextCheck = now + electionTicks / 2;
    Status status = core.status();
    LeaderFault fault = fault();
    if (fault != null) {
      // The target of an unconfirmed leader is known not to have that fault.
      if (fault == LeaderFault.UNCONFIRMED || streak.mayLeave(fault, status, now)) {
        transferToNext(status, fault);
      }
    } else if (!term.needsRetry() && isOutranked) {
      transferForPriority(status, now);
    }
    if (isRetryDue()) {
      retryReady(status);
    }
  }

  private @Nullable LeaderFault fault() {
    if (cannotApply.getAsBoolean()) {
      return LeaderFault.STOPPED;
    }
    // Followers first report their lag.
    if (isOdd.test(self) && group.ticks() - followedAt >= electionTicks) {
      return LeaderFault.ODD;
    }
    if (isTooSlow()) {
      return LeaderFault.SLOW;
    }
    if (isFullAndReelected) {
      return LeaderFault.FULL;
    }
    // After a restart of all hosts, the catalog confirms this member a moment after its followers.
    if (confirmation.knowsConfirmedPeer() && group.ticks() - followedAt >= electionTicks) {
      return LeaderFault.UNCONFIRMED;
    }
    return cannotServeSnapshot.getAsBoolean() ? LeaderFault.NO_SNAPSHOT : null;
  }

  /** Whether this leader's state machine keeps clients waiting. */
  private boolean isTooSlow() {
    // Followers that are just as slow need time to report that.
    return lag.ticks() >= 2 * electionTicks
        && group.ticks() - followedAt >= electionTicks
        && lag.isApplying()
        && (lag.isStalled() || term.servingTerm() == 0)
        // Every member runs a migration, and one that is done a little earlier is no faster.
        && !context.migrationPause.isActive();
  }

  /** No member knows which other can, so leadership goes around in the order of the ids. */
  private void transferToNext(Status status, LeaderFault fault) {
    status.progress().stream()
        .map(Status.PeerProgress::id)
        .filter(id -> mayRelieve(status, id))
        .min(
            Comparator.comparingLong(probes::unconfirmedAt)
                .thenComparing(id -> isOdd.test(id))
                .thenComparing(id -> id - self, Long::compareUnsigned))
        .ifPresent(id -> probes.confirm(id, false, () -> leave(id, fault)));
  }

  private boolean mayRelieve(Status status, long peer) {
    return applies(peer)
        && hasLog(status, peer)
        && !backoff(faultBackoffs, peer).isPausing(group.ticks())
        && (fault() != LeaderFault.UNCONFIRMED || confirmation.isConfirmed(peer))
        // An odd leader is better only than one that serves nothing.
        && (!isOdd.test(peer) || cannotApply.getAsBoolean());
  }

  private void leave(long peer, LeaderFault fault) {
    if (fault == fault()
        && mayRelieve(core.status(), peer)
        && maybeTransfer(peer, faultBackoffs, fault.isPinned, fault.cause)) {
      streak.onLeaving(fault, group.ticks());
    }
  }

  /** Transfers to the voter of the highest priority that has been healthy for long enough. */
  private void transferForPriority(Status status, long now) {
    List<Long> ready = new ArrayList<>();
    for (Status.PeerProgress peer : status.progress()) {
      long id = peer.id();
      if (!outranks(peer)) {
        healthySince.remove(id);
      } else if (now - healthySince.computeIfAbsent(id, key -> now)
              >= backoff(backoffs, id).pause(now)
          && isFit(status, id)) {
        ready.add(id);
      }
    }
    ready.stream()
        .min(
            Comparator.comparingLong(probes::unconfirmedAt)
                .thenComparing(this::priorityOf, Comparator.reverseOrder()))
        .ifPresent(id -> probes.confirm(id, true, () -> yieldTo(id)));
  }

  private void yieldTo(long peer) {
    if (isOutranked
        && isFit(core.status(), peer)
        && maybeTransfer(peer, backoffs, false, "that member has a higher priority")) {
      healthySince.remove(peer);
    }
  }

  // ---------------------------------------------------------------- onLeaderReady has thrown

  private boolean isRetryDue() {
    return term.needsRetry() && group.ticks() >= term.retry.dueAt() && !context.state.closing;
  }

  /** Leadership goes around in the order of the ids, so that every voter gets a try. */
  private void retryReady(Status status) {
    if (membership.voters().equals(IdSet.of(self))) {
      // Each term writes to the log, and a full disk has little space left for that.
      if (!membership.isJoint() && !requests.isReconfiguring() && !status.storageFull()) {
        core.stepDownAndCampaign();
      }
      return;
    }
    long previous = term.retry.lastTarget() == 0 ? self : term.retry.lastTarget();
    status.progress().stream()
        .map(Status.PeerProgress::id)
        .filter(id -> isFit(status, id))
        .min(
            Comparator.comparingLong(probes::unconfirmedAt)
                .thenComparing(id -> id - previous - 1, Long::compareUnsigned))
        .ifPresent(id -> probes.confirm(id, false, () -> retryReadyOn(id)));
  }

  private void retryReadyOn(long peer) {
    // Pinned, or priorities and balancing would return leadership at once.
    if (isRetryDue()
        && isFit(core.status(), peer)
        && maybeTransfer(peer, true, "NodeListener.onLeaderReady threw")) {
      term.retry.onTransfer(peer, group.ticks());
    }
  }

  // ---------------------------------------------------------------- balancing

  @Override
  public void transferLater(long peer) {
    group.post(() -> transferForBalance(peer));
  }

  private void transferForBalance(long peer) {
    group.touch();
    // Replaced if the transfer starts.
    balancer.onAttempt(candidates, peer, false);
    if (mayBalanceTo(peer)) {
      probes.confirm(peer, true, () -> balanceTo(peer));
    }
  }

  private boolean mayBalanceTo(long peer) {
    return pin.formerLeader() == 0
        && candidates.contains(peer)
        && isFit(core.status(), peer)
        && !backoff(backoffs, peer).isPausing(group.ticks());
  }

  private void balanceTo(long peer) {
    if (mayBalanceTo(peer) && maybeTransfer(peer, backoffs, false, "leaders are being balanced")) {
      balancer.onAttempt(candidates, peer, true);
      target = peer;
      hasTargetLed = false;
      probationEnd = group.ticks() + PROBATION_TIMEOUTS * electionTicks;
    }
  }

  // ---------------------------------------------------------------- stopping

  /**
   * Transfers leadership before the group stops: to a fit voter of the highest priority, and among
   * those to the one that leads the fewest groups. If none is fit, to the furthest.
   */
  public void handOver(String cause) {
    requests.handOver(successor(), false, cause);
    // At once, so that the next group sees it counted.
    onStatus(core.status());
  }

  private long successor() {
    Status status = core.status();
    return status.progress().stream()
        // A second candidate would split the vote with the one of a transfer in progress.
        .filter(peer -> status.transferee() == 0 && hasLog(status, peer.id()))
        .max(
            Comparator.comparingLong((Status.PeerProgress peer) -> lag.appliedBy(peer.id()))
                .thenComparing(peer -> !isOdd.test(peer.id()))
                .thenComparing(peer -> probes.unconfirmedAt(peer.id()) < 0)
                .thenComparingInt(peer -> priorityOf(peer.id()))
                .thenComparingInt(peer -> -balancer.leadersOn(peer.id()))
                .thenComparingLong(Status.PeerProgress::match))
        .map(Status.PeerProgress::id)
        .orElse(0L);
  }

  /** The target of a transfer that names none; 0 for the core's choice, which sees only logs. */
  public long anyTarget() {
    return core.status().progress().stream()
            .allMatch(peer -> applies(peer.id()) && !isOdd.test(peer.id()))
        ? 0
        : successor();
  }

  /** The group has stopped. */
  @Override
  public void stop() {
    balancer.remove(this);
  }

  // ---------------------------------------------------------------- any transfer

  private boolean isFit(Status status, long peer) {
    return applies(peer) && hasLog(status, peer) && !isOdd.test(peer);
  }

  private boolean applies(long peer) {
    return lag.appliedBy(peer) == ApplyLag.CURRENT;
  }

  private boolean hasLog(Status status, long peer) {
    // A peer whose disk has stalled answers heartbeats and may lack little, but never catches up.
    long overdue = commits.oldIndex(group.ticks());
    return status.membership().voters().contains(peer)
        && status.progress().stream().anyMatch(each -> each.id() == peer && each.match() >= overdue)
        && core.isCaughtUp(peer)
        && context.transport.isReachable(peer);
  }

  private TransferBackoff backoff(Map<Long, TransferBackoff> byPeer, long peer) {
    return byPeer.computeIfAbsent(peer, id -> new TransferBackoff(electionTicks));
  }

  private boolean maybeTransfer(
      long peer, Map<Long, TransferBackoff> byPeer, boolean isPinned, String cause) {
    if (!maybeTransfer(peer, isPinned, cause)) {
      return false;
    }
    backoff(byPeer, peer).onEvent(group.ticks());
    return true;
  }

  private boolean maybeTransfer(long peer, boolean isPinned, String cause) {
    Status status = core.status();
    return !context.state.closing
        && status.transferee() == 0
        && !status.membership().isJoint()
        && !requests.isReconfiguring()
        && requests.handOver(peer, isPinned, cause) == null;
  }
}
