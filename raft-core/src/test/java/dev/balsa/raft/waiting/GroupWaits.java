// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.waiting;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;

/** {@link Waits} for a Raft group that runs on real threads. */
public final class GroupWaits {
  private GroupWaits() {}

  /** See {@link #awaitSettled(Collection)}. */
  public static void awaitSettled(RaftNode<?>... nodes) {
    awaitSettled(List.of(nodes));
  }

  /**
   * Waits until a group has finished what it does by itself after its founding or a membership
   * change. These nodes then know the same leader, and have applied the same configuration. In it
   * they and all voters are bound, the feature level is set, and no automatic step is left.
   *
   * @param nodes running members of one group, each of whose voters has been started
   */
  public static void awaitSettled(Collection<? extends RaftNode<?>> nodes) {
    Waits.awaitValue(() -> nodes.stream().map(RaftNode::status).toList(), GroupWaits::isSettled);
  }

  static boolean isSettled(List<Status> statuses) {
    Status first = statuses.get(0);
    return first.leader() != 0
        && isFinal(first.membership())
        && statuses.stream().allMatch(each -> agree(each, first) && hasApplied(each));
  }

  private static boolean isFinal(Membership membership) {
    return !membership.isLevelPending()
        && !(membership.isJoint() && membership.autoLeave())
        && membership.members().stream().allMatch(member -> isFinal(member, membership));
  }

  private static boolean isFinal(Member member, Membership membership) {
    return membership.isVoter(member.id())
        ? member.memberId().incarnation() != 0
        : !member.autoPromote();
  }

  private static boolean agree(Status one, Status other) {
    return one.leader() == other.leader()
        && one.transferee() == 0
        && one.hardState().term() == other.hardState().term()
        && one.membership().id().equals(other.membership().id());
  }

  /** A status shows a configuration as soon as it is appended. */
  private static boolean hasApplied(Status status) {
    return status.membership().binds(status.self())
        && status.appliedIndex() >= status.membership().id().index();
  }

  /**
   * Repeats a request while it fails with a {@link RaftException}, as during an election, and
   * returns its result. The request must be safe to repeat.
   */
  public static <T> T awaitServed(Callable<? extends Future<T>> request) {
    return Waits.awaitSuccess(
        () -> request.call().get(DEADLINE_SECONDS, SECONDS),
        failure -> failure.getCause() instanceof RaftException);
  }
}
