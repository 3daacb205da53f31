// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.request.Refusals;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A membership change that is appended only if reachable members form a quorum after it. A
 * configuration takes effect when it is appended, so one without such a quorum could neither be
 * committed nor be taken back, and would stop the group for good.
 *
 * <p>If the quorum needs the new voters, they are added as learners first and promoted when they
 * have caught up (dissertation, section 4.2.1). If one does not, they are removed again.
 *
 * <pre>
 * CHECKING    to appended, refused, or CATCHING_UP
 * CATCHING_UP to CONFIRMING or ROLLING_BACK
 * CONFIRMING  to appended, CATCHING_UP or ROLLING_BACK
 * ROLLING_BACK to refused
 * </pre>
 */
@NullMarked
public final class SafeChange extends CheckedRequest {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** For how many request timeouts learners may catch up at most, while they make progress. */
  public static final int MAX_CATCH_UP_TIMEOUTS = 60;

  private enum Phase {
    CHECKING,
    CATCHING_UP,
    CONFIRMING,
    ROLLING_BACK
  }

  /** How far a learner was when it last made progress, and when it has to make more. */
  private record Progress(long match, long deadline) {}

  private final ChangeEffect effect;
  private final Set<Long> rolledBack;
  private final long timeoutTicks;
  private final long catchUpDeadline;
  private final Map<Long, Progress> learners = new TreeMap<>();

  private final ApplyLag lag;

  private PromotionRound round;
  private MembershipChange change;
  private Phase phase = Phase.CHECKING;

  /** Why the learners are removed again, and the entry that does it. */
  private @Nullable Refusal failure;

  private @Nullable EntryId removal;

  /** The core would accept the change now. Learners that are removed again go into the set. */
  SafeChange(
      Scope scope,
      MembershipRequest request,
      MembershipChange change,
      Set<Long> rolledBack,
      long now) {
    super(scope, request, now);
    this.rolledBack = rolledBack;
    this.lag = scope.lag();
    this.round = new PromotionRound(lag, core.status(), change);
    // The expected configuration has been compared. Until the append, it can only be replaced by
    // one with the same members: this leader binds incarnations, and holds back other changes.
    this.change = change.expecting(null);
    this.effect = new ChangeEffect(core.status().membership(), change, context.transport);
    this.timeoutTicks = HostSettings.requestTicks(context.options);
    this.catchUpDeadline = now + MAX_CATCH_UP_TIMEOUTS * timeoutTicks;
  }

  @Override
  void onFinished() {
    round.close();
  }

  @Override
  void advance(Status status, long now) {
    switch (phase) {
      case CHECKING -> check(status, now);
      case CATCHING_UP, CONFIRMING -> catchUp(status, now);
      case ROLLING_BACK -> rollBack(status, now);
    }
  }

  // ---------------------------------------------------------------- before anything is appended

  private void check(Status status, long now) {
    Set<Long> reachable = reachable(status);
    String obstacle = formerMember();
    String lack = round.poll(status, now);
    if (lack != null) {
      if (areAnswersDue(now)) {
        refuse(new Refusal(Refusal.Reason.LEARNER_BEHIND, status.leader(), lack));
      }
    } else if (obstacle == null && (!effect.affectsQuorum() || effect.hasQuorum(reachable))) {
      ProposeResult result = core.proposeMembership(change);
      if (result.isAccepted() || !mayRetry(result, now)) {
        finish(result);
      }
    } else if (obstacle == null && effect.hasQuorumWithAdded(reachable)) {
      if (!isUndecided(status, now)) {
        addLearners(status, now);
      }
    } else if (areAnswersDue(now)) {
      request.lacksQuorum = obstacle == null;
      refuse(invalid(obstacle == null ? effect.describeShortage(reachable) : obstacle));
    }
  }

  private boolean mayRetry(ProposeResult refused, long now) {
    return isTransient(refused.refusal()) && now < request.deadline;
  }

  /**
   * Why a member to be added would be ignored, or null. The core drops what a removed data
   * directory sends unless the change names its incarnation.
   */
  private @Nullable String formerMember() {
    for (MembershipChange.Step step : change.steps()) {
      Member member = ChangeEffect.addedBy(step);
      long former = core.formerIncarnation(step.id());
      long connected = reports.incarnation(step.id());
      if (member != null
          && member.memberId().incarnation() == 0
          && former != 0
          && (connected == former || connected == 0)) {
        return "member "
            + MemberId.text(step.id())
            + " was removed with incarnation "
            + Long.toHexString(former)
            + "; to add it again on that data directory, state the incarnation with"
            + " Member.of(id, address).bound(0x"
            + Long.toHexString(former)
            + "L); with an empty directory, use a new id";
      }
    }
    return null;
  }

  private void addLearners(Status status, long now) {
    MembershipChange add = MembershipChange.none();
    List<MembershipChange.Step> rest = new ArrayList<>();
    for (MembershipChange.Step step : change.steps()) {
      if (step instanceof MembershipChange.AddVoter voter) {
        add = add.addLearner(voter.member());
        rest.add(new MembershipChange.Promote(step.id()));
      } else {
        rest.add(step);
      }
    }
    ProposeResult result = core.proposeMembership(add);
    if (result.isAccepted()) {
      String ids = ChangeEffect.text(effect.addedVoters());
      log(status, "adds " + ids + " as learners first, because the new quorum depends on them");
      effect.addedVoters().forEach(id -> learners.put(id, new Progress(0, now + timeoutTicks)));
      request.leftBehind = ids + " may remain as learners; promote or remove them";
      change = new MembershipChange(rest, null, change.explicitLeave());
      phase = Phase.CATCHING_UP;
    } else if (!mayRetry(result, now)) {
      finish(result);
    }
  }

  // ---------------------------------------------------------------- with learners

  private void catchUp(Status status, long now) {
    Set<Long> reachable = reachable(status);
    Refusal refusal = core.checkMembership(change);
    if (refusal == null && phase == Phase.CATCHING_UP) {
      // Catching up may have taken long, and a voter may have failed meanwhile.
      phase = Phase.CONFIRMING;
      checkAgain(now);
      round.close();
      round = new PromotionRound(lag, status, change);
    } else if (refusal == null && round.poll(status, now) != null) {
      phase = areAnswersDue(now) ? Phase.CATCHING_UP : phase;
      giveUpIfStalled(status, now);
    } else if (refusal == null && effect.hasQuorum(reachable)) {
      request.deadline = now + timeoutTicks;
      finish(core.proposeMembership(change));
    } else if (refusal == null) {
      if (areAnswersDue(now)) {
        request.lacksQuorum = true;
        giveUp(status, invalid(effect.describeShortage(reachable)), now);
      }
    } else if (isTransient(refusal) || refusal.reason() == Refusal.Reason.LEARNER_BEHIND) {
      giveUpIfStalled(status, now);
    } else {
      giveUp(status, refusal, now);
    }
  }

  private void giveUpIfStalled(Status status, long now) {
    String stall = stall(status, reachable(status), now);
    if (stall != null) {
      giveUp(status, new Refusal(Refusal.Reason.LEARNER_BEHIND, status.leader(), stall), now);
    }
  }

  /** Why the learners are not waited for any longer, or null. */
  private @Nullable String stall(Status status, Set<Long> reachable, long now) {
    String limit = " (" + Refusals.timeLimit(context.options) + ")";
    for (Status.PeerProgress peer : status.progress()) {
      Progress last = learners.get(peer.id());
      if (last == null) {
        continue;
      }
      boolean isUp = reachable.contains(peer.id());
      if (isUp
          && (peer.match() > last.match
              || peer.match() >= status.hardState().commit()
              || peer.pendingSnapshot() > 0)) {
        learners.put(peer.id(), new Progress(peer.match(), now + timeoutTicks));
      } else if (now >= last.deadline) {
        return "member "
            + MemberId.text(peer.id())
            + " at "
            + Addresses.printable(Members.addressOf(status.membership().member(peer.id())))
            + (isUp ? " has stopped catching up" : " did not answer in time")
            + limit
            + ", so it was not made a voter; check the address, and start it with join(...) first";
      }
    }
    return now < catchUpDeadline
        ? null
        : ChangeEffect.text(learners.keySet())
            + " did not catch up within "
            + MAX_CATCH_UP_TIMEOUTS
            + " request timeouts"
            + limit
            + "; use addLearner, and promote later";
  }

  private void giveUp(Status status, Refusal refusal, long now) {
    String why = refusal.detail().isEmpty() ? refusal.reason().name() : refusal.detail();
    log(status, "removes the learners " + ChangeEffect.text(learners.keySet()) + " again: " + why);
    failure = refusal;
    phase = Phase.ROLLING_BACK;
    request.deadline = now + timeoutTicks;
    rollBack(status, now);
  }

  private void rollBack(Status status, long now) {
    if (removal == null) {
      MembershipChange remove = MembershipChange.none();
      for (long id : learners.keySet()) {
        remove = remove.remove(id);
      }
      removal = core.proposeMembership(remove).first();
    }
    Refusal why = Objects.requireNonNull(failure);
    if (removal != null && status.hardState().commit() >= removal.index()) {
      // Only now is it true that nothing has changed.
      request.leftBehind = null;
      rolledBack.addAll(learners.keySet());
      refuse(why);
    } else if (now >= request.deadline) {
      refuse(why);
    }
  }

  private static void log(Status status, String event) {
    LOG.info("member {}: group {}: {}", MemberId.text(status.self().id()), status.group(), event);
  }
}
