// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.tracker.Progress;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;

/**
 * Refusals for an exceeded limit, whose detail names the value, the limit and its option. The
 * detail may be read on another member, so it says whose limit it is.
 */
@NullMarked
final class LimitRefusals {
  private LimitRefusals() {}

  static Refusal tooLarge(Raft raft, int commandBytes) {
    return raft.refusal(
        Reason.TOO_LARGE,
        "a command of "
            + commandBytes
            + " bytes exceeds the leader's maxCommandBytes="
            + raft.config().maxCommandBytes());
  }

  static Refusal tooManyUncommitted(Raft raft, long uncommittedBytes, long proposedBytes) {
    return raft.refusal(
        Reason.TOO_MANY_UNCOMMITTED,
        uncommittedBytes
            + " uncommitted bytes plus "
            + proposedBytes
            + " proposed bytes exceed the leader's maxUncommittedBytes="
            + raft.config().maxUncommittedBytes()
            + "; retry when earlier proposals have committed");
  }

  static Refusal leaderDiskFull(Raft raft) {
    return raft.refusal(Reason.STORAGE_FULL, "the leader's disk is full; free disk space");
  }

  static Refusal quorumDisksFull(Raft raft, List<Progress> peers) {
    StringJoiner full = new StringJoiner(", ");
    for (Progress peer : peers) {
      if (peer.isStorageFull()) {
        full.add(MemberId.text(peer.id()));
      }
    }
    return raft.refusal(
        Reason.STORAGE_FULL,
        "no quorum of reachable voters has disk space; free disk space on member " + full);
  }

  static Refusal tooManyReads(Raft raft, int limit) {
    return raft.refusal(
        Reason.OVERLOADED,
        "member "
            + MemberId.text(raft.self().id())
            + " has reached the fixed limit of "
            + limit
            + " pending reads");
  }

  static Refusal learnerBehind(Raft raft, Progress learner) {
    String member = "member " + MemberId.text(learner.id());
    long silentTicks = raft.now() - learner.lastContact();
    if (silentTicks >= raft.config().electionTicks()) {
      // Not the number of ticks: equal states must give equal answers, and older ages are equal.
      return raft.refusal(
          Reason.LEARNER_BEHIND,
          member + " has not answered within electionTicks=" + raft.config().electionTicks());
    }
    return raft.refusal(
        Reason.LEARNER_BEHIND,
        member
            + " has acknowledged index "
            + learner.match()
            + " of "
            + raft.log().commitIndex()
            + "; retry when the rest fits into one append (maxBytesPerAppend="
            + raft.config().maxBytesPerAppend()
            + ")");
  }
}
