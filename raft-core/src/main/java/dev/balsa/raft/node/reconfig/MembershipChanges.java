// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.message.ChangeMembershipResponse;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.MembershipRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes one group's requests for a new configuration, and runs the one that is being checked.
 * Appended ones go on to {@link PendingMemberships}.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class MembershipChanges {
  private final CheckedRequest.Scope scope;
  private final HostContext context;
  private final GroupCore core;
  private final GroupHandle group;

  /** Learners that a failed change has removed again, and that have not been members since. */
  private final Set<Long> rolledBack = new TreeSet<>();

  private final AutoPromotion promotion;
  private final SpareSwap swap;

  /** Users' requests that wait here; see {@link #mustWait}. The gate bounds them. */
  private final ArrayDeque<MembershipRequest> held = new ArrayDeque<>(0);

  /** Requests that wait until this member has forwarded a routine one, likewise. */
  private final ArrayDeque<MembershipRequest> unsent = new ArrayDeque<>(0);

  private final ChangeReceiver receiver;
  private @Nullable CheckedRequest current;
  private @Nullable ChangeSender sender;

  public MembershipChanges(CheckedRequest.Scope scope, GroupHandle group) {
    this.scope = scope;
    this.context = scope.context();
    this.core = scope.core();
    this.group = group;
    this.receiver = new ChangeReceiver(scope, group, this::changeHere);
    this.promotion = new AutoPromotion(core, context.options, scope.lag());
    this.swap = new SpareSwap(scope);
  }

  public SpareSwap swap() {
    return swap;
  }

  public boolean isIdle() {
    return current == null && sender == null && held.isEmpty() && unsent.isEmpty();
  }

  public void onStatus(Status status) {
    promotion.onStatus(status);
  }

  /** When {@link #onTick} has to look at learners. */
  public long dueTick() {
    return Math.min(promotion.dueTick(), swap.dueTick());
  }

  /** Starts an automatic promotion or swap if one is due and no other change is in progress. */
  public void onTick(long now) {
    MembershipRequest request = promotion.poll(now, isBusy());
    if (request != null) {
      start(request);
    }
    request = swap.poll(now, isBusy());
    if (request != null) {
      start(request);
    }
  }

  private boolean isBusy() {
    return !isIdle() || !scope.appended().isIdle();
  }

  private boolean isOwn(MembershipRequest request) {
    return promotion.isOwn(request) || swap.isOwn(request);
  }

  public void submit(MembershipRequest request) {
    if (request.kind == MembershipRequest.Kind.FORWARD) {
      unsent.add(request);
      forwardUnsent();
    } else {
      submitHere(request);
    }
  }

  /** A user's request is never refused at once because of a change that Balsa makes itself. */
  private void submitHere(MembershipRequest request) {
    if (current != null && isOwn(current.request)) {
      cancel(busy());
    }
    // A forced change must not queue behind requests that wait for the check that it cancels.
    boolean queues = !held.isEmpty() && request.kind != MembershipRequest.Kind.FORCE;
    if (queues || mustWait(request)) {
      held.add(request);
    } else {
      start(request);
    }
  }

  /**
   * Whether this leader is busy, and not with a caller's open change of members. The core appends
   * most of Balsa's own entries without a request: the founding id, incarnations, the first feature
   * level, lease settings and the replacement of a lost directory.
   */
  private boolean mustWait(MembershipRequest request) {
    Status status = core.status();
    if (status.role() != RoleType.LEADER || !scope.appended().allMatch(this::isRoutine)) {
      return false;
    }
    // The other kinds need no check, so one that is in progress is not in their way.
    boolean needsCheck =
        request.kind != MembershipRequest.Kind.FORCE
            && request.kind != MembershipRequest.Kind.LEAVE_JOINT;
    if (current != null && needsCheck) {
      return isRoutine(current.request);
    }
    return status.membership().id().index() > status.hardState().commit();
  }

  /**
   * Whether Balsa makes such requests by itself. Shards raise their feature level, and hosts
   * publish their client address, zone and priority, as a user would. So those are recognized by
   * their content.
   */
  private boolean isRoutine(MembershipRequest request) {
    return switch (request.kind) {
      case RAISE_FEATURE_LEVEL -> true;
      case FORCE, LEAVE_JOINT -> false;
      case CHANGE, FORWARD ->
          isOwn(request)
              || request.change.steps().stream()
                  .allMatch(
                      step ->
                          step instanceof MembershipChange.UpdateContext
                              || step instanceof MembershipChange.SetPriority);
    };
  }

  private void start(MembershipRequest request) {
    switch (request.kind) {
      case CHANGE, FORWARD -> change(request, request.change);
      case FORCE -> force(request, request.change);
      case LEAVE_JOINT ->
          scope.appended().onAnswer(request, core.leaveJoint(request.change.expected()));
      case RAISE_FEATURE_LEVEL -> raiseFeatureLevel(request);
    }
  }

  /** One at a time, because the leader remembers one request for each member. */
  private void forwardUnsent() {
    while (!unsent.isEmpty()) {
      if (sender == null) {
        sender = new ChangeSender(scope, unsent.remove(), this::changeHere, group.ticks());
      } else if (isRoutine(sender.request) && group.ticks() < unsent.element().deadline) {
        return;
      } else {
        refuse(unsent.remove(), busy());
      }
    }
  }

  private void changeHere(MembershipRequest request) {
    try {
      submitHere(request);
    } catch (Throwable e) {
      // The group fails by it, and no list holds the request yet.
      scope.endings().end(() -> request.endUnknown("the node broke over the request"));
      throw e;
    }
  }

  private void change(MembershipRequest request, MembershipChange asked) {
    Membership membership = core.status().membership();
    MembershipChange change = AutoPromotion.withoutDone(asked, membership);
    Refusal refusal = current == null ? problemOf(change) : busy();
    if (refusal == null) {
      current =
          new SafeChange(scope, request, withKnownIncarnations(change), rolledBack, group.ticks());
    } else if (change.steps().isEmpty()
        && !asked.steps().isEmpty()
        && refusal.reason() == Reason.INVALID_CHANGE) {
      // The core found nothing to change, so this member leads and the configuration is committed.
      scope.endings().end(() -> request.succeed(membership));
    } else {
      refuse(request, refusal);
    }
  }

  private void force(MembershipRequest request, MembershipChange change) {
    Refusal refusal = problemOf(change);
    if (refusal == null) {
      scope.appended().onAnswer(request, core.proposeMembership(change));
      cancel(
          new Refusal(Reason.CHANGE_PENDING, core.status().leader(), "another change was forced"));
    } else {
      refuse(request, refusal);
    }
  }

  private void raiseFeatureLevel(MembershipRequest request) {
    Status status = core.status();
    if (status.role() != RoleType.LEADER) {
      Reason reason = status.leader() == 0 ? Reason.NO_LEADER : Reason.NOT_LEADER;
      refuse(request, new Refusal(reason, status.leader()));
    } else if (current != null) {
      refuse(request, busy());
    } else {
      current = new FeatureLevelRaise(scope, request, group.ticks());
    }
  }

  /** The user did not remove these members, and may repeat the failed call as it was. */
  private MembershipChange withKnownIncarnations(MembershipChange change) {
    rolledBack.removeIf(
        id -> core.formerIncarnation(id) == 0 || core.status().membership().contains(id));
    List<MembershipChange.Step> steps = new ArrayList<>();
    for (MembershipChange.Step step : change.steps()) {
      Member member = ChangeEffect.addedBy(step);
      long former = core.formerIncarnation(step.id());
      if (member == null
          || member.memberId().incarnation() != 0
          || !rolledBack.contains(step.id())
          || scope.reports().incarnation(step.id()) != former) {
        steps.add(step);
      } else if (step instanceof MembershipChange.AddVoter) {
        steps.add(new MembershipChange.AddVoter(member.bound(former)));
      } else {
        steps.add(new MembershipChange.AddLearner(member.bound(former)));
      }
    }
    return new MembershipChange(steps, change.expected(), change.explicitLeave());
  }

  private Refusal busy() {
    return new Refusal(
        Reason.CHANGE_PENDING, core.status().leader(), "another change is in progress");
  }

  private void refuse(MembershipRequest request, Refusal refusal) {
    scope.appended().onAnswer(request, ProposeResult.refused(refusal));
  }

  /** What rules this change out whoever is reachable, or null. */
  private @Nullable Refusal problemOf(MembershipChange change) {
    Refusal refusal = core.checkMembership(change);
    if (refusal != null) {
      return refusal;
    }
    Membership membership = core.status().membership();
    String problem = Addresses.conflictOf(change, membership, context.transport);
    for (MembershipChange.Step step : change.steps()) {
      int supported = scope.reports().featureLevel(step.id());
      // It connected before it was a member, so its handshake was not refused.
      if (ChangeEffect.addedBy(step) != null
          && supported >= 0
          && supported < membership.featureLevel()) {
        problem =
            "member "
                + MemberId.text(step.id())
                + " supports feature level "
                + supported
                + " and the group is at level "
                + membership.featureLevel()
                + "; upgrade it first";
      }
    }
    return problem == null
        ? null
        : new Refusal(Reason.INVALID_CHANGE, core.status().leader(), problem);
  }

  public void onMessage(Message message) {
    if (current != null
        && (message instanceof HeartbeatResponse || message instanceof AppendEntriesResponse)) {
      current.onAnswer(message.from(), message.term());
    } else if (message instanceof ChangeMembership request) {
      receiver.onRequest(request);
    } else if (sender != null && message instanceof ChangeMembershipResponse response) {
      sender.onResponse(response, group.ticks());
      sender = sender.isDone() ? null : sender;
    }
  }

  /** To be called in each iteration of the loop, and with each tick unless idle. */
  public void advance() {
    forwardUnsent();
    if (sender != null) {
      sender.advance(group.ticks());
      sender = sender.isDone() ? null : sender;
    }
    while (!held.isEmpty()
        && (!mustWait(held.element()) || held.element().deadline <= group.ticks())) {
      // Removed afterwards: if this throws, stop must still find it.
      start(held.element());
      held.remove();
    }
    if (current != null && swap.isObsolete(current.request)) {
      cancel(busy());
    }
    CheckedRequest checked = current;
    if (checked == null) {
      return;
    }
    try {
      checked.advance(group.ticks());
    } catch (Throwable e) {
      // The group fails by it, perhaps after the entry was appended.
      current = null;
      scope.endings().end(() -> checked.request.endUnknown("the node broke over the request"));
      throw e;
    }
    if (checked.isDone()) {
      current = null;
      swap.onChecked(checked.request, group.ticks());
    }
  }

  /** Ends the requests that have not been appended. */
  public void stop(Refusal refusal) {
    if (sender != null && !sender.isDone()) {
      sender.stop(refusal);
    }
    sender = null;
    cancel(refusal);
    while (!held.isEmpty()) {
      refuse(held.remove(), refusal);
    }
    while (!unsent.isEmpty()) {
      refuse(unsent.remove(), refusal);
    }
  }

  private void cancel(Refusal refusal) {
    if (current != null) {
      current.refuse(refusal);
      current = null;
    }
  }
}
