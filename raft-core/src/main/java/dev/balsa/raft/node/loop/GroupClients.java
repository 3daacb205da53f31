// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.message.ChangeMembershipResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.ForwardState;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.admission.CommandAdmission;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.leadership.LeaderPlacement;
import dev.balsa.raft.node.peers.LeaderLink;
import dev.balsa.raft.node.peers.LeaderLinks;
import dev.balsa.raft.node.peers.PeerReports;
import dev.balsa.raft.node.reconfig.CheckedRequest;
import dev.balsa.raft.node.reconfig.MembershipChanges;
import dev.balsa.raft.node.reconfig.PendingMemberships;
import dev.balsa.raft.node.reconfig.SpareSwap;
import dev.balsa.raft.node.request.Endings;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.request.PendingReads;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.request.Proposer;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.ReadBatch;
import dev.balsa.raft.node.request.Refusals;
import dev.balsa.raft.node.request.Request;
import dev.balsa.raft.node.request.RestoreAsk;
import dev.balsa.raft.node.request.SnapshotAsk;
import dev.balsa.raft.node.request.Transfer;
import dev.balsa.raft.node.request.Transfers;
import dev.balsa.raft.node.request.WaitingCommands;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Everything that clients of this member ask of one group, on its way to the core and back.
 *
 * <p><b>Threads.</b> The loop's alone.
 *
 * @param <R> what applying a command results in
 */
final class GroupClients<R> implements LeaderPlacement.Requests, GroupPart {
  /** How long the leader's answer to a forward is awaited after its answer to a later one. */
  private static final int REORDER_TICKS = 2;

  private final HostContext context;
  private final GroupParts<R> parts;
  private final GroupHandle group;
  private final LeaderLinks links;
  private final LongSupplier anyTarget;
  private final BatchDelay.Ticket delay;
  private final long requestTicks;
  private final GroupCore core;
  private final Endings<R> endings;
  private final Proposer<R> proposer;
  private final WaitingCommands<R> lines;
  private final PendingReads reads;
  private final Transfers transfers;
  private final PendingMemberships changes;
  private final MembershipChanges checks;

  /** Before this tick nobody's time is over; of no meaning while nobody waits. */
  private long earliestDeadline;

  /** The link to the leader that this member follows; null if it follows none. */
  private LeaderLink link;

  private long followed;

  /** No command of this member's clients is committed beyond this index; 0 once it is applied. */
  private long unapplied;

  private SoftState soft = new SoftState(RoleType.FOLLOWER, 0);

  GroupClients(
      HostContext context,
      GroupParts<R> parts,
      CommandAdmission admission,
      PeerReports reports,
      LeaderLinks links,
      ApplyLag lag,
      LongSupplier anyTarget,
      BatchDelay.Ticket delay) {
    GroupCore core = parts.core();
    this.context = context;
    this.parts = parts;
    this.group = parts.group();
    this.links = links;
    this.anyTarget = anyTarget;
    this.delay = delay;
    this.requestTicks = HostSettings.requestTicks(context.options);
    this.core = core;
    this.endings = new Endings<>(context, parts.group().applies());
    this.proposer =
        new Proposer<>(context, core, endings, core.status().appliedIndex(), group::ticks);
    this.lines = new WaitingCommands<>(context, core, admission, proposer, endings);
    this.reads = new PendingReads(context, core, endings);
    this.transfers = new Transfers(core, endings);
    this.changes = new PendingMemberships(context, core, endings);
    this.checks =
        new MembershipChanges(
            new CheckedRequest.Scope(context, reports, core, endings, changes, reads::probe, lag),
            group);
  }

  SpareSwap swap() {
    return checks.swap();
  }

  /** Whether nobody waits. */
  boolean isIdle() {
    return proposer.isIdle()
        && lines.isEmpty()
        && reads.isIdle()
        && transfers.isIdle()
        && changes.isIdle()
        && checks.isIdle();
  }

  @Override
  public boolean hasWork() {
    return !checks.isIdle();
  }

  /** The tick at which somebody's time may be over; never too late, and too early at times. */
  @Override
  public long dueTick() {
    if (!lines.isEmpty()
        || proposer.isHeld()
        || reads.isHeld()
        || !transfers.isIdle()
        || !checks.isIdle()) {
      return EACH_TICK;
    }
    return Math.min(checks.dueTick(), isIdle() ? Long.MAX_VALUE : earliestDeadline);
  }

  private void expect(long deadline) {
    earliestDeadline = isIdle() ? deadline : Math.min(earliestDeadline, deadline);
  }

  // ---------------------------------------------------------------- what they ask

  /** Takes one request from the group's inbox. */
  @SuppressWarnings("unchecked") // only this group's RaftNode makes its proposals
  void onRequest(Request<?> request) {
    if (request instanceof Proposal) {
      onProposal((Proposal<R>) request);
    } else if (request instanceof Read<?> read) {
      onRead(read);
    } else if (request instanceof MembershipRequest change) {
      onChange(change);
    } else if (request instanceof Transfer transfer) {
      onTransfer(transfer);
    } else if (request instanceof SnapshotAsk ask) {
      onSnapshotAsk(ask);
    } else {
      onRestoreAsk((RestoreAsk) request);
    }
  }

  private void onProposal(Proposal<R> proposal) {
    proposal.deadline = group.ticks() + requestTicks;
    expect(proposal.deadline);
    Refusal obstacle = refusalOf(Use.PROPOSE, proposal.isInternal);
    if (obstacle != null) {
      endings.refuse(proposal, obstacle);
    } else {
      lines.add(proposal);
    }
  }

  /** An odd member needs its own checks to return, and the operator needs to see its rows. */
  private @Nullable Refusal refusalOf(Use use, boolean isInternal) {
    Refusal refusal = group.refusalOf(use);
    return refusal != null && isInternal && group.condition().refusing(use) == Limit.ODD
        ? null
        : refusal;
  }

  private void onRead(Read<?> read) {
    read.deadline = group.ticks() + requestTicks;
    expect(read.deadline);
    // A message or request of this iteration may have changed the core.
    group.health().observe(core);
    Use use = read.isLocal ? Use.LOCAL_READ : Use.READ;
    Refusal obstacle = refusalOf(use, read.isForBackup);
    if (obstacle != null) {
      endings.end(() -> read.refuse(obstacle));
    } else if (read.isForBackup && group.condition().has(Limit.NOT_FOUNDED)) {
      Refusal waiting = Objects.requireNonNull(group.health().refusal(Limit.NOT_FOUNDED, 0));
      endings.end(() -> read.refuse(waiting));
    } else if (read.isLocal || (read.leaseIndex > 0 && group.condition().permits(Use.LOCAL_READ))) {
      var unused = core.prepareRead(); // a local read waits for no other member
      endings.end(() -> parts.applier().reads().readLocally(read));
    } else {
      read.leaseIndex = 0;
      reads.add(read);
    }
  }

  private void onSnapshotAsk(SnapshotAsk ask) {
    // A removed member still has a log to compact, and a snapshot can free a full disk.
    Limit limit =
        group
            .condition()
            .with(Limit.REMOVED, false)
            .with(Limit.DISK_BEHIND, false)
            .with(Limit.APPLY_BEHIND, false)
            .with(Limit.ODD, false)
            .refusing(Use.READ);
    Refusal obstacle = group.health().refusal(limit, 0);
    if (obstacle != null) {
      endings.end(() -> ask.refuse(obstacle));
    } else {
      parts.snapshots().onAsk(ask);
    }
  }

  private void onRestoreAsk(RestoreAsk ask) {
    Refusal refusal = isGone() ? gone() : guarded(ask, core::restoreFromLeader);
    endings.end(refusal == null ? () -> ask.succeed(null) : () -> ask.refuse(refusal));
  }

  private void onTransfer(Transfer transfer) {
    transfers.onAnswer(
        transfer,
        isGone()
            ? gone()
            : guarded(
                transfer, () -> handOver(transfer.target, true, "transferLeadership was called")));
  }

  private void onChange(MembershipRequest request) {
    request.deadline = group.ticks() + requestTicks;
    expect(request.deadline);
    if (isGone()) {
      Refusal refusal = gone();
      endings.end(() -> request.refuse(refusal));
    } else {
      guarded(request, () -> submit(request));
      // What is asked later goes after it, if it can be appended at once.
      checks.advance();
    }
  }

  private Void submit(MembershipRequest request) {
    // Earlier commands go first, unless they still wait in a line.
    proposer.flush();
    checks.submit(request);
    return null;
  }

  /** Asks the core for this request, which no list holds until that has answered. */
  private <T> T guarded(Request<?> request, Supplier<T> question) {
    try {
      return question.get();
    } catch (Throwable e) {
      // The group ends by it, and nobody else would end the request.
      endings.end(() -> request.endUnknown("the node broke over the request"));
      throw e;
    }
  }

  /** Hands leadership over; null if begun. During a transfer nothing is appended. */
  @Override
  public Refusal handOver(long target, boolean isPinned, String cause) {
    parts.events().onTransfer(cause);
    // Earlier commands go first, unless they still wait in a line.
    proposer.flush();
    Refusal refusal = core.transferLeadership(target == 0 ? anyTarget.getAsLong() : target);
    if (refusal == null) {
      parts.pin().onTransfer(isPinned);
    }
    return refusal;
  }

  @Override
  public boolean isReconfiguring() {
    return !checks.isIdle() || !changes.isIdle();
  }

  private boolean isGone() {
    return group.isOut() || parts.self().isRemoved();
  }

  private Refusal gone() {
    return group.isOut() ? stopped() : Refusals.removed(core.status());
  }

  private static Refusal stopped() {
    return new Refusal(Refusal.Reason.STOPPED, 0);
  }

  // ---------------------------------------------------------------- to the core

  void releaseProposals() {
    proposer.release();
  }

  /** Brings to the core what has gathered. If {@code mayDelay}, commands may wait for more. */
  void flush(boolean mayDelay) {
    if (parts.self().isRemoved()) {
      refuseUnsent(Refusals.removed(core.status()));
    } else if (link != null && link.isOneWay(group.ticks())) {
      if (canFlush()) {
        // The unanswered probes may all have been of another group, whose leader lacks a quorum.
        reads.probe();
      }
      refuseUnsent(Refusals.leaderUnreachable(followed));
    }
    lines.release();
    if (!delay.maybeHold(mayDelay && proposer.hasSmallBatch())) {
      flushProposals();
    }
    reads.flush();
    checks.advance();
  }

  private void flushProposals() {
    int waited = proposer.waitingCount();
    boolean isFirst = !hasInFlight();
    proposer.flush();
    if (proposer.waitingCount() < waited && proposer.hasUncommitted()) {
      delay.onSent(waited - proposer.waitingCount(), isFirst);
    }
  }

  /** Ends the requests that another member can serve sooner. */
  void shed(Refusal refusal) {
    refuseUnsent(refusal);
    proposer.endRepeatable(refusal.detail());
    endings.end(() -> parts.applier().reads().refuseLinearizableReads(refusal));
  }

  /** Asks the leader for its commit index. */
  void probe() {
    reads.probe();
  }

  private void refuseUnsent(Refusal refusal) {
    lines.refuseAll(refusal);
    proposer.refuseWaiting(refusal);
    if (!reads.isIdle()) {
      reads.stop(refusal);
    }
  }

  @Override
  public void onMessage(Message message) {
    checks.onMessage(message);
  }

  /** The core has received this message, which may show that the link to the leader works. */
  void onHeard(Message message) {
    if (link == null || message.from() != followed) {
      return;
    }
    long now = group.ticks();
    if (message instanceof ReadIndexResponse || message instanceof ProposeResponse) {
      link.onAnswer(now);
    } else if (link.onHeard(now)) {
      if (reads.probe()) {
        link.onProbed(now);
      } else {
        // Without probes, the lack of answers means nothing.
        link.reset(now);
      }
    }
  }

  /** The core does not see a peer's membership change, or its outcome. */
  @Override
  public boolean intercept(Message message) {
    boolean isChange =
        message instanceof ChangeMembership || message instanceof ChangeMembershipResponse;
    if (isChange) {
      expect(group.ticks() + requestTicks);
      checks.onMessage(message);
    }
    return isChange;
  }

  boolean isProbeAnswer(Message message) {
    return message instanceof ReadIndexResponse answer && reads.isProbe(answer.request());
  }

  private void follow(long leader) {
    if (link != null) {
      link.release();
    }
    followed = leader;
    link = leader == 0 ? null : links.acquire(leader, group.ticks());
  }

  /** Whether something waits that {@link #flush} would try. */
  boolean canFlush() {
    return (proposer.canFlush() && !delay.isHeld()) || reads.canFlush();
  }

  // ---------------------------------------------------------------- what becomes of it

  void onForwardState(ForwardState state) {
    // A leader answers in order, so an earlier forward or its answer is lost, or at best reordered.
    long latest = group.ticks() + REORDER_TICKS;
    if (proposer.limitOvertaken(state, latest)) {
      expect(latest);
    }
    proposer.onForwardState(state);
  }

  /**
   * Shortens the wait for the leader's answers after a lost connection; returns whether any is
   * awaited. An answer on the other connection may still arrive, within a round trip.
   */
  boolean maybeLimitForwards() {
    long latest = group.ticks() + context.options.electionTicks() / 2 + 1;
    expect(latest);
    return proposer.limitForwards(latest);
  }

  /** Who is to be served at the index that this answer names; null if nobody. */
  ReadBatch onReadState(ReadState state) {
    return reads.onReadState(state);
  }

  /** These entries are on their way to the state machine; returns who waits for which. */
  Proposal<R>[] onCommitted(List<Entry> entries) {
    changes.onCommitted(entries);
    Proposal<R>[] awaited = proposer.onCommitted(entries);
    if (awaited != null) {
      lines.onCommitted(awaited, group.ticks());
      unapplied = entries.get(entries.size() - 1).index();
    }
    return awaited;
  }

  /** The state machine has applied everything up to here, and its clients have their results. */
  void onApplied(long index) {
    unapplied = index < unapplied ? unapplied : 0;
    if (!hasInFlight()) {
      delay.onAnswered();
    }
  }

  private boolean hasInFlight() {
    return unapplied != 0 || proposer.hasUncommitted();
  }

  /** A snapshot takes the place of everything up to {@code index}. */
  void onRestored(long index) {
    changes.onRestored(index);
    proposer.onRestored(index);
  }

  @Override
  public void onStatus(Status status) {
    lines.setVoters(status.membership().voters().size());
    checks.onStatus(status);
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    soft = now;
    if (now.leader() != before.leader() || before.role() == RoleType.LEADER) {
      follow(now.role() == RoleType.LEADER ? 0 : now.leader());
      // By then a new leader has settled what the last one left open, if there is to be one.
      long leaseTicks =
          core.status().membership().leaseReads().successorWaitNanos()
              / context.options.tick().toNanos();
      long settled = group.ticks() + 4L * context.options.electionTicks() + leaseTicks;
      expect(settled);
      proposer.onLeaderChanged(settled);
      if (now.leader() != 0) {
        lines.onLeaderChanged();
      }
      reads.onLeaderChanged();
      transfers.settle(now.role(), now.leader());
    }
  }

  /** It is this tick; of those before it some may not have been told. */
  @Override
  public void onTick(long now) {
    Refusal obstacle = lines.isEmpty() ? null : refusalOf(Use.PROPOSE, /* isInternal= */ true);
    if (obstacle != null) {
      lines.refuseAll(obstacle);
    }
    lines.onTick(now);
    proposer.onTick(now);
    reads.onTick(now);
    changes.onTick(now);
    checks.onTick(now);
    transfers.settle(soft.role(), soft.leader());
    earliestDeadline = Math.max(earliestDeadline, now + 1);
  }

  /** Hands over to the apply worker what has ended badly in this turn. */
  void tellEndings() {
    endings.flush();
  }

  @Override
  public void stop() {
    Refusal refusal = stopped();
    follow(0);
    lines.refuseAll(refusal);
    proposer.stop(refusal);
    reads.stop(refusal);
    transfers.stop(refusal);
    checks.stop(refusal);
    changes.stop();
    endings.flush();
  }
}
