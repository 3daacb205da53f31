// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.EntryId;

/**
 * A follower acknowledges an index only if it holds its leader's entry there (paper, section 5.3).
 * Else the leader counts a copy that does not exist; but that loses an entry only if this very copy
 * makes the quorum.
 */
public final class Acknowledgements {
  private final Verdict verdict;
  private final ElectionSafety elections;

  Acknowledgements(Verdict verdict, ElectionSafety elections) {
    this.verdict = verdict;
    this.elections = elections;
  }

  public void onSend(Observed member, Message message) {
    if (!(message instanceof AppendEntriesResponse response) || response.rejected()) {
      return;
    }
    Observed leader = elections.leaderOf(response.term());
    EntryId held = idAt(member.acknowledged(), response);
    if (leader == null || held == null) {
      return;
    }
    EntryId meant = idAt(leader.submitted(), response);
    if (meant != null && meant.term() != held.term()) {
      verdict.violated(
          Property.COMMITMENT,
          member + " acknowledges " + meant + " of " + leader + ", and holds " + held);
    }
  }

  /** Null if the log does not tell: in a later term it may have been cut. */
  private static EntryId idAt(MemberLog log, AppendEntriesResponse response) {
    return log.hardState().term() == response.term() ? log.idAt(response.index()) : null;
  }
}
