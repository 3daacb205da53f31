// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.RepairStatus.Kind;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.context.Withdrawals;
import dev.balsa.raft.node.sched.Task;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The host's part in replacing this member's lost state in one group: tells the core whether it
 * must abstain, stores what it learns, and reports the progress.
 *
 * <p><b>Threads.</b> The one that starts the group, then the loop's alone. Times are in ticks.
 */
@NullMarked
public final class GroupReplacement implements GroupPart {
  /** After how many election timeouts without progress the repair is reported as blocked. */
  private static final int PATIENCE = 5;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final long id;
  private final MemberId self;
  private final Function<String, @Nullable PeerRefusalException> onLoss;

  /** Whether the directory's being a replacement has been acted on. */
  private boolean isDecided;

  /** A founder that does not know yet whether the group is new. */
  private boolean isUnsure;

  /** A founder that has found the group running, and waits for its leader to bind it. */
  private boolean isLate;

  /** Whether an earlier directory may have been a member, and its role is not regained yet. */
  private boolean isRepairing;

  /** Why a late founder could not store that it is one; null if it could. */
  private @Nullable IOException storeFailure;

  private long blockedAt = NEVER;
  private boolean isStopping;
  private boolean isWithdrawn;

  /** Whether it has asked a leader to bind this directory since it started. */
  private boolean hasAsked;

  /** The permit that was acted on last. */
  private Withdrawals.@Nullable Permit permit;

  /** Null unless the replica is resuming. */
  private @Nullable Resumption resumption;

  /** Set once the finding is stored. */
  private @Nullable PeerRefusalException loss;

  private long stopsAt = NEVER;
  private long leader;
  private long leaderHeardAt;

  /**
   * Sets the core up. {@code onLoss} stores a finding, and returns the exception to stop with, if
   * any.
   */
  public GroupReplacement(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      RecoveredLog log,
      Function<String, @Nullable PeerRefusalException> onLoss) {
    this.context = context;
    this.core = core;
    this.group = group;
    this.id = group.id();
    this.self = context.identity.member();
    this.onLoss = onLoss;
    core.enableReplacement();
    boolean wasBound =
        log.snapshot().membership().binds(self)
            || log.configurations().stream()
                .anyMatch(entry -> MembershipCodec.decode(entry.id(), entry.data()).binds(self));
    isDecided = wasBound || context.directory.state().isReplacement();
    isRepairing = isFormer() && (!wasBound || awaitsPromotion(core.status().membership()));
    if (isDecided && !wasBound) {
      Membership first = log.snapshot().membership();
      boolean mayBeNew = !isFormer() && first.id().index() == 0 && first.contains(self.id());
      // Such a founder enters its first term only when it knows that the group is new.
      if (!mayBeNew || (log.hardState().term() == 0 && !context.state.newGroups.contains(id))) {
        core.startAsReplacement(mayBeNew);
        isUnsure = mayBeNew;
      }
    }
  }

  private boolean isFormer() {
    return context.directory.state().formerGroups().contains(id);
  }

  private boolean awaitsPromotion(Membership membership) {
    return membership.learners().contains(self.id()) && membership.member(self.id()).autoPromote();
  }

  @Override
  public boolean hasWork() {
    return isStopping
        || isRepairing
        || isUnsure
        || isLate
        || resumption != null
        || core.isAbstaining();
  }

  @Override
  public boolean intercept(Message message) {
    isDecided &= !showsGroupIsNotNew(message);
    maybeBegin();
    if (!isStopping && showsForgottenReplica(message)) {
      withdrawFor("this directory is an older copy, and may have forgotten a replica");
    }
    if (isStopping || (resumption != null && resumption.intercept(message))) {
      return true;
    }
    if (core.isAbstaining() && !core.hasLostEntries()) {
      observe(message);
    }
    return false;
  }

  /**
   * A copy that has resumed keeps its incarnation, which groups that it has forgotten still bind.
   */
  private boolean showsForgottenReplica(Message message) {
    return core.isAbstaining()
        && !hasAsked
        && context.directory.state().wasOutdated()
        && message.route().isFounded()
        && message.route().to().equals(self)
        && core.status().last().index() == 0;
  }

  @Override
  public void onMessage(Message message) {
    // That one group binds another directory says nothing about the log that the others use.
    if (core.hasLostEntries()
        && !isStopping
        && !message.route().to().matches(self)
        && context.directory.mayRepair()
        && context.directory.withdrawals().canContain()) {
      withdrawFor("the group has bound another directory of this member");
    }
  }

  private void withdrawFor(String finding) {
    isStopping = true;
    core.withdraw();
    context.directory.suspendFor(() -> context.directory.withdrawals().withdraw(id, finding));
  }

  /** Withdraws or resumes the core, as the directory's state requires. */
  private void followDirectory() {
    if (context.directory.hasFinding(id)) {
      if (!isWithdrawn) {
        isWithdrawn = true;
        isStopping = true;
        isDecided = true;
        resumption = null;
        core.withdraw();
      }
      return;
    }
    Withdrawals.Permit next = context.directory.withdrawals().permit(id);
    if (next != null && (isWithdrawn || !next.equals(permit))) {
      permit = next;
      isWithdrawn = false;
      isStopping = false;
      isDecided = true;
      resumption = new Resumption(context, group, core, next);
    } else if (isWithdrawn) {
      // It was created while the directory's finding became a list of groups.
      isWithdrawn = false;
      withdrawFor(context.directory.state().finding());
    }
  }

  /**
   * Whether this founder has wrongly taken the group for new. It may have entered a term before the
   * directory became a replacement, which happened while the group was not running.
   */
  private boolean showsGroupIsNotNew(Message message) {
    return !message.route().to().matches(self)
        && message.route().isFounded()
        && !core.isAbstaining()
        && core.status().last().index() == 0;
  }

  @Override
  public boolean takeOutgoing(Message message) {
    if (message instanceof Replacement own) {
      send(own);
    }
    return message instanceof Replacement;
  }

  private void send(Replacement message) {
    hasAsked |= message.kind() == Replacement.Kind.REQUEST;
    if (message.kind() != Replacement.Kind.LOST_ENTRIES) {
      context.transport.send(id, message);
      return;
    }
    maybeStop();
    // After the finding is stored: the leader then forgets what this member acknowledged, and
    // could not reveal the loss again after a crash.
    context.fetches.add(
        Task.of(
            () -> {
              context.transport.send(id, message);
              context.transport.flush();
            }));
  }

  private void observe(Message message) {
    boolean isFromLeader = message instanceof Heartbeat || message instanceof AppendEntries;
    if (isFromLeader) {
      leader = message.from();
      leaderHeardAt = group.ticks();
    }
    isRepairing |= !message.route().to().matches(self);
    boolean hasHistory =
        isFromLeader || (message instanceof RequestVote vote && vote.lastLog().index() > 0);
    if (isUnsure && hasHistory) {
      isUnsure = false;
      isLate = true;
      storeAsFormer();
    }
  }

  /**
   * Until that is durable the core enters no term, which a restart would take for a new group's.
   */
  private void storeAsFormer() {
    context.directory.willReplace(id);
    context.snapshots.add(
        Task.of(
            () -> {
              try {
                context.directory.replace(List.of(id));
                group.post(
                    () -> {
                      group.touch();
                      storeFailure = null;
                      if (core.isAbstaining() && !core.hasLostEntries()) {
                        core.startAsReplacement(false);
                      }
                    });
              } catch (IOException e) {
                group.post(() -> retryLater(e));
              }
            }));
  }

  /**
   * A full disk must not stop the group. It keeps abstaining, and a peer's next message retries.
   */
  private void retryLater(IOException failure) {
    group.touch();
    storeFailure = failure;
    isLate = false;
    isUnsure = true;
  }

  /** A peer may reveal at any time that the directory was emptied. */
  private void maybeBegin() {
    followDirectory();
    if (isDecided || !context.directory.state().isReplacement()) {
      return;
    }
    isDecided = true;
    if (context.directory.holdsNothingOfItsOwn(core.status())) {
      core.startAsReplacement(false);
      isRepairing = true;
      // This core would enter a term at its leader's next message, so none is taken until then.
      context.directory.willReplace(id);
      context.directory.suspendFor(() -> context.directory.replaceOrAbstain(List.of(id)));
    } else if (isFormer()) {
      stopFor(
          "this directory was emptied, and group " + id + " took entries before that was known");
      core.startAsReplacement(false);
    }
  }

  @Override
  public void beforeTick() {
    maybeBegin();
  }

  /**
   * With a finding stored the host takes no message. Without repair it stops a little later, so
   * that the leader gets the report, and a peer's refusal, which says more, can arrive.
   */
  private void stopFor(String finding) {
    isStopping = true;
    context.directory.suspendFor(
        () -> {
          PeerRefusalException stored = onLoss.apply(finding);
          group.post(
              () -> {
                group.touch();
                loss = stored;
                stopsAt =
                    stored == null ? NEVER : group.ticks() + context.options.electionTicks() / 2;
              });
        });
  }

  private void maybeStop() {
    if (!isStopping && core.hasLostEntries()) {
      stopFor(
          "this directory is an older copy, or its disk has lost writes: group "
              + id
              + " lacks entries that it acknowledged, or has replaced this incarnation");
    }
  }

  /** When {@link #afterIteration} must be called even if nothing happens. */
  @Override
  public long dueTick() {
    return stopsAt;
  }

  @Override
  public void afterIteration() {
    maybeStop();
    if (isStopping) {
      if (loss != null && group.ticks() >= stopsAt) {
        context.state.fail("its data directory is out of date", loss);
      }
      return;
    }
    if (resumption != null && !resumption.advance()) {
      return;
    }
    resumption = null;
    isUnsure &= core.isAbstaining();
    isLate &= core.isAbstaining();
    if (!isRepairing && !isUnsure && !isLate) {
      if (blockedAt != NEVER) {
        blockedAt = NEVER;
        context.repairs.finish(id, Kind.STATE, "the group is new, or has admitted this member");
      }
      return;
    }
    long now = group.ticks();
    long patience = (long) PATIENCE * context.options.electionTicks();
    blockedAt = Math.min(blockedAt, now + patience);
    Status status = core.status();
    if (!core.isAbstaining() && !awaitsPromotion(status.membership())) {
      isRepairing = false;
      blockedAt = NEVER;
      context.repairs.finish(id, Kind.STATE, "incarnation " + self + " has replaced the lost one");
    } else if (status.leader() != 0) {
      blockedAt = now + patience;
      if (isRepairing) {
        report(Phase.REPAIRING, "its term, vote or log was lost; it catches up as a learner");
      }
    } else if (now >= blockedAt) {
      reportBlocked(status, now - leaderHeardAt < context.options.electionTicks());
    } else if (isRepairing) {
      report(
          Phase.REPAIRING,
          "its term, vote or log was lost; it does not vote until a leader has admitted incarnation "
              + self);
    }
  }

  private void reportBlocked(Status status, boolean hasLeader) {
    if (storeFailure != null) {
      report(
          Phase.BLOCKED,
          "it joins the group once the directory's state can be stored: "
              + storeFailure.getMessage());
    } else if (isUnsure) {
      report(
          Phase.BLOCKED,
          "this directory replaces a lost one, so it founds the group only when all of members "
              + status.membership().voters()
              + " report an empty log");
    } else if (leader != 0 && hasLeader) {
      report(
          Phase.BLOCKED,
          "leader "
              + MemberId.text(leader)
              + " has not replaced the lost incarnation; that needs a quorum of intact voters and no joint configuration");
    } else {
      context.repairs.reportState(
          id,
          Phase.BLOCKED,
          "its term, vote or log was lost, and no leader has contacted it. Repair needs a quorum of voters with intact directories: start those that are down, and mount any missing volume. If too few are left, recover the group from a member that has its data. A member that was removed is not repaired",
          Runbook.EMPTIED_HOSTS);
    }
  }

  private void report(Phase phase, String description) {
    context.repairs.report(RepairStatus.of(id, Kind.STATE, phase, description));
  }
}
