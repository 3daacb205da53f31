// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.control.ApplyLag;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The last round of catching up (dissertation, section 4.2.1): the learners that a change promotes
 * have to store what is committed at its start, and to apply what the leader has applied. A voter
 * that cannot apply the state is no copy of it, and the next change may remove one that is.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class PromotionRound {
  private final List<Long> learners;
  private final long toStore;
  private final long toApply;

  /** Null if there is no learner. */
  private final @Nullable Poll<byte[]> applied;

  PromotionRound(ApplyLag lag, Status status, MembershipChange change) {
    this.learners =
        change.steps().stream()
            .filter(MembershipChange.Promote.class::isInstance)
            .map(MembershipChange.Step::id)
            .toList();
    this.toStore = status.hardState().commit();
    // A leader that replays its log may have applied next to nothing.
    this.toApply = Math.max(status.appliedIndex(), status.membership().id().index());
    this.applied = learners.isEmpty() ? null : lag.ask(toApply);
  }

  /** What a learner still lacks, or null. Repeats the question once per tick. */
  @Nullable String poll(Status status, long now) {
    for (Status.PeerProgress peer : status.progress()) {
      if (!learners.contains(peer.id())) {
        continue;
      }
      boolean hasApplied = applied == null || applied.answers.containsKey(peer.id());
      if (applied != null && !hasApplied) {
        applied.ask(status.membership(), now);
      }
      if (peer.match() < toStore || !hasApplied) {
        return "member "
            + MemberId.text(peer.id())
            + " has not "
            + (peer.match() < toStore ? "stored index " + toStore : "applied index " + toApply)
            + " within an election timeout; retry when it has caught up";
      }
    }
    return null;
  }

  void close() {
    if (applied != null) {
      applied.close();
    }
  }
}
