// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes the leader's own requests to promote learners that have {@link Member#autoPromote}. They
 * pass the same checks as a user's.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class AutoPromotion {
  private final GroupCore core;
  private final NodeOptions options;
  private final ApplyLag lag;
  private Membership membership = Membership.NONE;
  private List<Long> learners = List.of();

  /** Whether this member leads and one of the learners answers. */
  private boolean hasCandidate;

  private long nextCheck;
  private @Nullable MembershipRequest last;

  AutoPromotion(GroupCore core, NodeOptions options, ApplyLag lag) {
    this.lag = lag;
    this.core = core;
    this.options = options;
  }

  void onStatus(Status status) {
    boolean leads = status.role() == RoleType.LEADER;
    if (leads && !status.membership().id().equals(membership.id())) {
      membership = status.membership();
      learners =
          membership.members().stream()
              .filter(each -> each.autoPromote() && membership.learners().contains(each.id()))
              .map(Member::id)
              .toList();
    }
    // Not while they are all silent: a sleeping group would be polled until one of them returns.
    hasCandidate =
        leads
            && !learners.isEmpty()
            && status.progress().stream()
                .anyMatch(peer -> peer.active() && learners.contains(peer.id()));
  }

  long dueTick() {
    return hasCandidate ? nextCheck : Long.MAX_VALUE;
  }

  /** The promotion to start now, or null. One learner at a time needs no joint configuration. */
  @Nullable MembershipRequest poll(long now, boolean isBusy) {
    if (now < dueTick()) {
      return null;
    }
    nextCheck = now + options.heartbeatTicks();
    for (long id : learners) {
      MembershipChange change = MembershipChange.none().promote(id).expecting(membership.id());
      if (!isBusy
          && keepsPace(lag, id)
          && core.isCaughtUp(id)
          && core.checkMembership(change) == null) {
        last = ownRequest(change, options, now);
        return last;
      }
    }
    return null;
  }

  /** A round that is bound to fail would hold up other learners, and leadership transfers. */
  static boolean keepsPace(ApplyLag lag, long learner) {
    return lag.appliedBy(learner) == ApplyLag.CURRENT
        || (lag.isBehind() && !lag.isStalled() && lag.isApplying());
  }

  /** A request that no caller waits for. */
  static MembershipRequest ownRequest(MembershipChange change, NodeOptions options, long now) {
    RequestGate gate = new RequestGate(1, 0);
    gate.maybeEnter(0);
    MembershipRequest request =
        new MembershipRequest(
            gate, MembershipRequest.Kind.CHANGE, change, new CompletableFuture<>());
    request.deadline = now + HostSettings.requestTicks(options);
    return request;
  }

  boolean isOwn(MembershipRequest request) {
    return request.equals(last);
  }

  /**
   * The change without the promotions that a leader has made already. A program that sets {@code
   * autoPromote} and also promotes the learner itself must not fail by losing that race.
   */
  static MembershipChange withoutDone(MembershipChange change, Membership current) {
    List<MembershipChange.Step> rest =
        change.steps().stream()
            .filter(
                step ->
                    !(step instanceof MembershipChange.Promote
                        && current.voters().contains(step.id())
                        && current.member(step.id()).autoPromote()))
            .toList();
    return new MembershipChange(rest, change.expected(), change.explicitLeave());
  }
}
