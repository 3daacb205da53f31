// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Persist;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A member votes for one candidate in a term, whatever crashes lie between (paper, section 5.2).
 */
public final class OneVotePerTerm {
  private final Verdict verdict;

  /**
   * By (term, data directory). Only votes that left the member: another may be forgotten by a
   * crash.
   */
  private final Map<EntryId, Long> votes = new LinkedHashMap<>();

  public OneVotePerTerm(Verdict verdict) {
    this.verdict = verdict;
  }

  public void onSend(Observed member, Message message) {
    long candidate = votedFor(message);
    long term = message.term();
    Long before =
        candidate == 0 ? null : votes.putIfAbsent(new EntryId(term, member.key()), candidate);
    if (before != null && before != candidate) {
      verdict.violated(
          Property.ONE_VOTE_PER_TERM,
          member + " voted for " + before + " and for " + candidate + " in term " + term);
    }
  }

  public void onWrite(Observed member, Persist persist) {
    HardState state = persist.hardState();
    Long cast = state == null ? null : votes.get(new EntryId(state.term(), member.key()));
    if (cast != null && cast != state.votedFor()) {
      verdict.violated(
          Property.ONE_VOTE_PER_TERM,
          member + " voted for " + cast + " in term " + state.term() + " and writes " + state);
    }
  }

  /** Whom this message votes for; 0 if it is no vote. A candidate's request is its own vote. */
  static long votedFor(Message message) {
    if (message instanceof RequestVoteResponse vote) {
      return vote.granted() && !vote.preVote() ? vote.to() : 0;
    }
    return message instanceof RequestVote request && !request.preVote() ? request.from() : 0;
  }
}
