// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A leader answers a read only when a quorum has answered a round of heartbeats that began after it
 * (dissertation, section 6.4). A follower that asks in the leader's term counts by its question. A
 * client sees a stale read only if a late answer meets a deposed leader; the rule is broken far
 * more often than that.
 */
public final class ReadConfirmation {
  /** A follower's read. */
  private record Question(MemberId from, RequestId request) {}

  /** The latest round that had been sent when it first arrived, and the term that it carried. */
  private record Arrival(long round, long term) {}

  /** Of one leadership. */
  private static final class Rounds {
    private long sent;

    /** The latest round that each peer has answered, by id. */
    private final long[] answered = new long[(int) Observed.MAX_MEMBERS];

    /** The latest round that had been sent when each read began. */
    private final Map<RequestId, Long> reads = new LinkedHashMap<>();

    private final Map<Question, Arrival> questions = new LinkedHashMap<>();
  }

  private final Verdict verdict;
  private final PerMember<Rounds> rounds = new PerMember<>();

  ReadConfirmation(Verdict verdict) {
    this.verdict = verdict;
  }

  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    if (now.role() == RoleType.LEADER) {
      rounds.put(member, new Rounds());
    }
  }

  public void onSaid(Observed member, NodeView view, Message message) {
    if (message instanceof Heartbeat beat && view.isLeader()) {
      Rounds own = rounds.get(member);
      own.sent = Math.max(own.sent, beat.round());
    } else if (message instanceof ReadIndexResponse answer && answer.refusal() == null) {
      Rounds own = rounds.get(member);
      Arrival asked =
          view.isLeader()
              ? own.questions.get(new Question(answer.route().to(), answer.request()))
              : null;
      if (asked != null && view.membership().leaseReads().isOn()) {
        // A lease takes the place of the round. ReadIndexes checks the index in the answer.
        return;
      }
      if (asked == null
          || !Quorums.isQuorum(
              view.membership(),
              id ->
                  id == member.id()
                      || (id == answer.to() && asked.term == view.term())
                      || own.answered[(int) id] > asked.round)) {
        verdict.violated(
            Property.READ_CONFIRMATION,
            member + " sends " + answer + ", which no quorum has confirmed");
      }
    }
  }

  public void onReceived(Observed member, NodeView before, Message message) {
    if (message instanceof HeartbeatResponse answer
        && before.isLeader()
        && answer.term() == before.term()) {
      long[] answered = rounds.get(member).answered;
      int peer = (int) answer.from();
      answered[peer] = Math.max(answered[peer], answer.round());
    } else if (message instanceof ReadIndex question && before.isLeader()) {
      Rounds own = rounds.get(member);
      own.questions.putIfAbsent(
          new Question(question.route().from(), question.request()),
          new Arrival(own.sent, question.term()));
    }
  }

  public void onReadAsked(Observed member, NodeView view, RequestId request) {
    if (view.isLeader()) {
      Rounds own = rounds.get(member);
      own.reads.put(request, own.sent);
    }
  }

  public void onReadEnded(Observed member, NodeView view, ReadState read) {
    Rounds own = rounds.get(member);
    Long earlier = view.isLeader() ? own.reads.remove(read.request()) : null;
    if (earlier == null || read.refusal() != null) {
      return;
    }
    if (!Quorums.isQuorum(
        view.membership(), id -> id == member.id() || own.answered[(int) id] > earlier)) {
      verdict.violated(
          Property.READ_CONFIRMATION,
          member + " answers a read, and no quorum has answered a round after " + earlier);
    }
  }
}
