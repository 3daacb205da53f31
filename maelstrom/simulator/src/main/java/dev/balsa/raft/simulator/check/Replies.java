// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.node.NodeOptions;

/**
 * Whoever asks is answered, and learns the newer term by it (paper, figure 2); a client is answered
 * by its deadline. Silence looks like a lost message, and the next election or the end of the fault
 * covers it up.
 */
public final class Replies {
  /** A core at rest hears of its ticks late, by up to two election timeouts; and as much again. */
  private static final int LATE_ELECTIONS = 4;

  private final Verdict verdict;
  private final boolean checkQuorum;
  private final long longestWaitTicks;

  /** By member: what it has to answer before it takes anything else; null if nothing. */
  private final PerMember<Message> owed = new PerMember<>();

  Replies(Verdict verdict, NodeOptions options) {
    this.verdict = verdict;
    this.checkQuorum = options.checkQuorum();
    this.longestWaitTicks =
        options.requestTimeout().dividedBy(options.tick())
            + (long) LATE_ELECTIONS * options.electionTicks();
  }

  public void onStarted(Observed member) {
    owed.put(member, null);
  }

  public void onReceived(Observed member, NodeView before, Message message) {
    if (owed.get(member) != null) {
      verdict.violated(Property.PROGRESS, member + " has not answered " + owed.get(member));
    }
    if (needsAnswer(before, message) && !member.mayAbstain() && !before.isRivalFounder(message)) {
      owed.put(member, message);
    }
  }

  private boolean needsAnswer(NodeView view, Message message) {
    return message instanceof AppendEntries
        || message instanceof Heartbeat heartbeat && heartbeat.needsAck()
        || message instanceof RequestVote request && !(checkQuorum && view.isChallengedBy(request))
        || message instanceof InstallSnapshot;
  }

  public void onDropped(Observed member, long from) {
    owed.put(member, null);
  }

  public void onSaid(Observed member, NodeView view, Message message) {
    Message question = owed.get(member);
    if (question == null || question.from() != message.to() || isNotice(question, message)) {
      return;
    }
    owed.put(member, null);
    if (message.term() < view.term()) {
      verdict.violated(
          Property.PROGRESS, member + " is in term " + view.term() + " and answers " + message);
    }
  }

  /** Whether this only shows the sender that its message has reached another incarnation. */
  static boolean isNotice(Message question, Message answer) {
    return answer instanceof RequestVoteResponse vote
        && vote.term() == 0
        && !vote.granted()
        && !question.route().to().matches(vote.route().from());
  }

  public boolean isLate(long ticks) {
    return ticks > longestWaitTicks;
  }

  /** A proposal or a read has ended, so many of the core's ticks after it was called. */
  public void onEnded(Observed member, long ticks) {
    if (isLate(ticks)) {
      verdict.violated(
          Property.OUTCOMES,
          member + " lets a client wait for " + ticks + " ticks; at most " + longestWaitTicks);
    }
  }
}
