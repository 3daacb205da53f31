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
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes the membership changes that other members send, and starts each at most once.
 *
 * <p>A request names a term and is started only by that term's leader, which leads in one run of
 * its process only. So it is enough to remember, in memory and for one term, each sender's latest
 * request and its answer. A repetition gets that answer again, and an older request is dropped.
 * Refusals are remembered too: a delayed copy must not make a change that was reported as refused.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class ChangeReceiver {
  /** Further senders get no answer in this term. Forgetting one could start its request again. */
  static final int MAX_SENDERS = 1_024;

  private final HostContext context;
  private final GroupCore core;
  private final GroupHandle group;
  private final Consumer<MembershipRequest> changeHere;

  /** An earlier run may have led this term or one before it. */
  private final long termAtStart;

  /** The latest answer to each sender's latest request of {@link #term}. */
  private final Map<MemberId, ChangeMembershipResponse> answers = new HashMap<>();

  private long term;

  /** {@code changeHere} checks and makes a change as if it was asked of this member. */
  ChangeReceiver(
      CheckedRequest.Scope scope, GroupHandle group, Consumer<MembershipRequest> changeHere) {
    this.context = scope.context();
    this.core = scope.core();
    this.group = group;
    this.changeHere = changeHere;
    this.termAtStart = core.status().hardState().term();
  }

  void onRequest(ChangeMembership message) {
    Status status = core.status();
    if (!message.route().to().matches(status.self())
        || message.term() > status.hardState().term()) {
      return;
    }
    if (message.term() <= termAtStart || message.term() < term) {
      send(
          answer(
              message,
              null,
              null,
              "the leader has restarted or changed, and no longer knows the request"));
      return;
    }
    if (message.term() > term) {
      term = message.term();
      answers.clear();
    }
    ChangeMembershipResponse known = answers.get(message.route().from());
    if (known == null ? answers.size() < MAX_SENDERS : message.request().isAfter(known.request())) {
      start(message, status);
    } else if (known != null && known.request().equals(message.request())) {
      send(known);
    }
  }

  private void start(ChangeMembership message, Status status) {
    Refusal refusal = problemOf(message, status);
    ChangeMembershipResponse answer = answer(message, null, refusal, null);
    answers.put(message.route().from(), answer);
    send(answer);
    if (refusal != null) {
      return;
    }
    CompletableFuture<Membership> outcome = new CompletableFuture<>();
    var _ =
        outcome.whenComplete(
            (membership, failure) -> group.post(() -> onOutcome(message, membership, failure)));
    // Not the clients' gate: each member forwards one change at a time.
    RequestGate gate = new RequestGate(1, 0);
    gate.maybeEnter(0);
    MembershipChange change = Addresses.normalized(message.change(), context.transport);
    MembershipRequest request =
        new MembershipRequest(gate, MembershipRequest.Kind.CHANGE, change, outcome);
    request.deadline = group.ticks() + HostSettings.requestTicks(context.options);
    changeHere.accept(request);
  }

  private @Nullable Refusal problemOf(ChangeMembership message, Status status) {
    // In a later term, the answers of this one may be forgotten and a copy would start it again.
    if (status.role() != RoleType.LEADER || status.hardState().term() != message.term()) {
      return new Refusal(Reason.LEADER_CHANGED, status.leader());
    }
    // A removed member may still be connected, and must not reconfigure the group.
    MemberId from = message.route().from();
    Member member = status.membership().member(from.id());
    if (member == null || !member.memberId().matches(from)) {
      return new Refusal(
          Reason.NOT_A_MEMBER,
          status.leader(),
          "member "
              + from
              + " is not in the leader's configuration; send the request to a current member");
    }
    String problem = Addresses.problemOf(message.change(), context.transport);
    return problem == null ? null : new Refusal(Reason.INVALID_CHANGE, status.leader(), problem);
  }

  private void onOutcome(
      ChangeMembership message, @Nullable Membership membership, @Nullable Throwable failure) {
    ChangeMembershipResponse answer =
        failure instanceof RefusedException refused
            ? answer(message, null, refused.refusal(), null)
            : answer(
                message,
                membership,
                null,
                failure == null ? null : String.valueOf(failure.getMessage()));
    // Only if the sender has not moved on to a later request.
    answers.replace(message.route().from(), answer(message, null, null, null), answer);
    send(answer);
  }

  private ChangeMembershipResponse answer(
      ChangeMembership message,
      @Nullable Membership membership,
      @Nullable Refusal refusal,
      @Nullable String unknown) {
    Route back = Route.of(core.status(), message.route().from());
    return new ChangeMembershipResponse(
        back, message.term(), message.request(), membership, refusal, unknown);
  }

  private void send(ChangeMembershipResponse answer) {
    context.transport.send(group.id(), answer);
    context.transport.flush();
  }
}
