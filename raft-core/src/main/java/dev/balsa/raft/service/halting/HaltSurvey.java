// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.halting;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry.Scope;
import dev.balsa.raft.node.apply.SkipAnswer;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Suspension;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Concludes from the members' answers whether a halt concerns one replica or the whole group.
 *
 * <p><b>Threads.</b> The loop's. Times are in ticks.
 */
@NullMarked
final class HaltSurvey {
  private static final int MAX_UNKNOWN_ELECTION_TIMEOUTS = 3;

  private final HostContext context;
  private final Suspension suspension;
  private long since;
  private Scope scope = Scope.UNKNOWN;

  HaltSurvey(HostContext context, Suspension suspension) {
    this.context = context;
    this.suspension = suspension;
  }

  /** Another halt has begun, or a skip is about to end this one. */
  void restart(long now) {
    since = now;
    scope = Scope.UNKNOWN;
    suspension.setScope(0, scope);
  }

  void update(
      long index, Poll<?> poll, List<@Nullable SkipAnswer> answers, Status status, long now) {
    long timeout = context.options.electionTicks();
    boolean isSkipped = answers.contains(SkipAnswer.DECIDED);
    // An earlier answer may come from a healthy peer that did not yet know the entry is committed.
    boolean isConclusive = now - poll.age(now) >= since + timeout && isComplete(poll, status);
    if (answers.contains(SkipAnswer.APPLIED)) {
      scope = Scope.REPLICA;
    } else if (isConclusive && !isSkipped) {
      scope = Scope.GROUP;
    } else if (isSkipped && scope == Scope.GROUP) {
      restart(now);
    } else if (poll.isOverdue(now) && now - since >= MAX_UNKNOWN_ELECTION_TIMEOUTS * timeout) {
      scope = Scope.REPLICA;
    }
    suspension.setScope(index, scope);
  }

  /** A silent peer may be busy applying, and a replica that is cut off knows nothing. */
  private boolean isComplete(Poll<?> poll, Status status) {
    int majority = 0;
    for (Member member : status.membership().members()) {
      boolean hasAnswered = poll.answers.containsKey(member.id());
      if (!hasAnswered && context.transport.isReachable(member.id())) {
        return false;
      }
      if (status.membership().isVoter(member.id())) {
        majority += hasAnswered ? 1 : -1;
      }
    }
    return majority > 0;
  }
}
