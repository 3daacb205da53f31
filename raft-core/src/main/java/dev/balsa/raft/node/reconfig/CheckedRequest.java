// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.peers.PeerReports;
import dev.balsa.raft.node.request.Endings;
import dev.balsa.raft.node.request.MembershipRequest;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A request for a new configuration that the leader holds back until it has checked which members
 * it can reach. It is advanced in each iteration of the loop, and ends by being appended or failed.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public abstract class CheckedRequest {
  /** What a request needs of its group. */
  public record Scope(
      HostContext context,
      PeerReports reports,
      GroupCore core,
      Endings<?> endings,
      PendingMemberships appended,
      Runnable heartbeat,
      ApplyLag lag) {}

  final HostContext context;
  final PeerReports reports;
  final GroupCore core;
  final MembershipRequest request;
  private final Scope scope;
  private final long term;

  private Reachability reachability = new Reachability();
  private boolean hasAsked;

  /** When members that have not answered count as unreachable. */
  private long answersDue;

  private boolean isDone;

  CheckedRequest(Scope scope, MembershipRequest request, long now) {
    this.scope = scope;
    this.context = scope.context;
    this.reports = scope.reports;
    this.core = scope.core;
    this.request = request;
    this.term = core.status().hardState().term();
    this.answersDue = Math.min(request.deadline, now + context.options.electionTicks());
  }

  /** Takes the next step if it is possible. This member still leads the request's term. */
  abstract void advance(Status status, long now);

  final void advance(long now) {
    Status status = core.status();
    if (status.role() == RoleType.LEADER && status.hardState().term() == term) {
      advance(status, now);
      if (!isDone && !hasAsked) {
        hasAsked = true;
        scope.heartbeat.run();
      }
    } else {
      refuse(new Refusal(Refusal.Reason.LEADER_CHANGED, status.leader()));
    }
  }

  /** The request has been appended or refused. */
  void onFinished() {}

  final boolean isDone() {
    return isDone;
  }

  /** A peer has answered a heartbeat or an append of this term. */
  final void onAnswer(long peer, long answeredTerm) {
    if (answeredTerm == term) {
      reachability.onAnswer(peer);
    }
  }

  /** Forgets all answers so far, and asks for new ones. */
  final void checkAgain(long now) {
    reachability = new Reachability();
    hasAsked = false;
    answersDue = now + context.options.electionTicks();
  }

  final Set<Long> reachable(Status status) {
    return reachability.confirmed(status);
  }

  final boolean isUndecided(Status status, long now) {
    return !areAnswersDue(now) && reachability.isUndecided(status);
  }

  final boolean areAnswersDue(long now) {
    return now >= answersDue;
  }

  /** Whether the core refuses for now only, as it does while it binds incarnations. */
  static boolean isTransient(Refusal refusal) {
    return switch (refusal.reason()) {
      case CHANGE_PENDING, NO_COMMIT_IN_TERM, TRANSFERRING -> true;
      default -> false;
    };
  }

  final Refusal invalid(String detail) {
    return new Refusal(Refusal.Reason.INVALID_CHANGE, context.identity.member().id(), detail);
  }

  /** The core has answered the request's last step; from here on it ends like any other change. */
  final void finish(ProposeResult result) {
    isDone = true;
    onFinished();
    scope.appended.onAnswer(request, result);
  }

  final void refuse(Refusal refusal) {
    finish(ProposeResult.refused(refusal));
  }

  final void succeed(Membership membership) {
    isDone = true;
    scope.endings.end(() -> request.succeed(membership));
  }
}
