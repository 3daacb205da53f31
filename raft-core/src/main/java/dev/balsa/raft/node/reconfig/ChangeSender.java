// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.message.ChangeMembershipResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.request.Refusals;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One membership change on its way from this member to the leader's {@link ChangeReceiver}.
 *
 * <p>It is sent to one leader for one term, and repeated until that member reports the outcome.
 * Until it is sent it can be refused here. After that only the leader can refuse it, and silence
 * means that the outcome is unknown.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class ChangeSender {

  /** A message that is too long for the transport would never be answered. */
  private static final int MAX_BYTES = 256 << 10;

  /** An upper bound of what a step takes in a message, besides its context. */
  private static final int STEP_BYTES = 64;

  /** The leader's limit for catching up, and time for the steps before and after it. */
  private static final int MAX_TIMEOUTS = SafeChange.MAX_CATCH_UP_TIMEOUTS + 5;

  private final CheckedRequest.Scope scope;
  private final HostContext context;
  final MembershipRequest request;
  private final Consumer<MembershipRequest> changeHere;
  private final long timeoutTicks;
  private final long latest;

  private @Nullable ChangeMembership sent;
  private long repeatAt;
  private boolean isDone;

  /** {@code changeHere} takes over the request if this member leads. */
  ChangeSender(
      CheckedRequest.Scope scope,
      MembershipRequest request,
      Consumer<MembershipRequest> changeHere,
      long now) {
    this.scope = scope;
    this.context = scope.context();
    this.request = request;
    this.changeHere = changeHere;
    this.timeoutTicks = HostSettings.requestTicks(context.options);
    this.latest = now + MAX_TIMEOUTS * timeoutTicks;
  }

  boolean isDone() {
    return isDone;
  }

  /** To be called with each tick. */
  void advance(long now) {
    if (sent == null) {
      maybeStart(scope.core().status(), now);
    } else if (isCompleteWithoutReceiver(sent, scope.core().status())) {
      succeed(scope.core().status().membership());
    } else if (now >= request.deadline) {
      endUnknown(
          "member "
              + MemberId.text(sent.to())
              + " did not report the outcome in time ("
              + Refusals.timeLimit(context.options)
              + ")");
    } else if (now >= repeatAt) {
      send(sent, now);
    }
  }

  /**
   * Whether the change has removed the leader that got it, and all its steps are committed. A
   * removed member may no longer connect, so its answer can be lost.
   */
  private static boolean isCompleteWithoutReceiver(ChangeMembership sent, Status status) {
    Membership membership = status.membership();
    List<MembershipChange.Step> steps = sent.change().steps();
    return steps.contains(new MembershipChange.Remove(sent.to()))
        && !membership.isJoint()
        && status.hardState().commit() >= membership.id().index()
        && steps.stream().allMatch(step -> isDone(step, membership));
  }

  private static boolean isDone(MembershipChange.Step step, Membership membership) {
    Member member = membership.member(step.id());
    if (member == null || step instanceof MembershipChange.Remove) {
      return member == null && step instanceof MembershipChange.Remove;
    } else if (step instanceof MembershipChange.SetPriority priority) {
      return member.priority() == priority.priority();
    } else if (step instanceof MembershipChange.UpdateContext update) {
      return member.context().equals(update.context());
    }
    boolean shouldVote =
        step instanceof MembershipChange.AddVoter || step instanceof MembershipChange.Promote;
    return membership.isVoter(step.id()) == shouldVote;
  }

  private void maybeStart(Status status, long now) {
    Membership membership = status.membership();
    Member leader = membership.member(status.leader());
    if (!membership.contains(status.self().id())) {
      refuse(
          new Refusal(
              Reason.NOT_A_MEMBER,
              status.leader(),
              "this node is not a member of the group; send the request to one"));
    } else if (status.role() == RoleType.LEADER) {
      isDone = true;
      request.deadline = now + timeoutTicks;
      changeHere.accept(request);
    } else if (leader != null && context.transport.isReachable(leader.id())) {
      start(status, leader, now);
    } else if (now >= request.deadline) {
      refuse(Refusals.timedOut(context.options, status.leader()));
    }
  }

  private void start(Status status, Member leader, long now) {
    long bytes = 0;
    for (MembershipChange.Step step : request.change.steps()) {
      String text = step.context();
      bytes += STEP_BYTES + (text == null ? 0 : text.getBytes(StandardCharsets.UTF_8).length);
    }
    long limit = Math.min(MAX_BYTES, context.transport.maxEntryBytesPerMessage());
    if (bytes > limit) {
      refuse(
          new Refusal(
              Reason.TOO_LARGE,
              leader.id(),
              "the change has "
                  + bytes
                  + " bytes and at most "
                  + limit
                  + " are forwarded; split it, or call changeMembership on the leader"));
      return;
    }
    RequestId id =
        new RequestId(context.identity.bootEpoch(), context.changesSent.incrementAndGet());
    Route route = Route.of(status, leader.memberId());
    request.deadline = now + timeoutTicks;
    sent = new ChangeMembership(route, status.hardState().term(), id, request.change);
    send(sent, now);
  }

  private void send(ChangeMembership message, long now) {
    repeatAt = now + Math.max(1, Math.min(context.options.electionTicks() / 2, timeoutTicks / 4));
    context.transport.send(scope.core().status().group(), message);
    context.transport.flush();
  }

  void onResponse(ChangeMembershipResponse response, long now) {
    // A late answer to an earlier change says nothing about this one.
    if (sent == null
        || response.from() != sent.to()
        || !response.request().equals(sent.request())) {
      return;
    }
    Membership membership = response.membership();
    if (membership != null) {
      succeed(membership);
    } else if (response.unknown() != null) {
      endUnknown(response.unknown());
    } else if (response.refusal() != null) {
      refuse(response.refusal());
    } else {
      request.deadline = Math.min(latest, now + timeoutTicks);
    }
  }

  /** The group stops. */
  void stop(Refusal refusal) {
    if (sent == null) {
      refuse(refusal);
    } else {
      endUnknown("the node stopped before the leader reported the outcome");
    }
  }

  private void succeed(Membership membership) {
    isDone = true;
    scope.endings().end(() -> request.succeed(membership));
  }

  private void refuse(Refusal refusal) {
    isDone = true;
    scope.endings().end(() -> request.refuse(refusal));
  }

  private void endUnknown(String why) {
    isDone = true;
    context.metrics.outcomesUnknown.add(1);
    scope.endings().end(() -> request.endUnknown(why));
  }
}
