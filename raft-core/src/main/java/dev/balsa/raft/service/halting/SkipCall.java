// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.halting;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.apply.SkipAnswer;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.service.halting.SkipQuestion.Kind;
import dev.balsa.raft.spi.SkipId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One attempt, by an operator or automatic, to skip an entry, in three rounds: ask, collect
 * promises, and have the leader append the decision. A promise cannot be taken back, so none is
 * requested unless the first round shows that the skip can succeed.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class SkipCall {
  /** How long the members have to answer one round, in election timeouts. */
  private static final int ROUND_TIMEOUTS = 3;

  final SkipId entry;
  private final Set<Long> without;
  private final boolean isAutomatic;
  private final MemberQueries queries;
  private final NodeOptions options;

  private Kind round = Kind.ASK;
  private Poll<byte[]> poll;

  /** Whether the decision is known to be committed. */
  boolean isDecided;

  /** Why the call has failed; null while it has not. */
  private @Nullable String problem;

  SkipCall(
      SkipId entry,
      Set<Long> without,
      boolean isAutomatic,
      MemberQueries queries,
      NodeOptions options,
      long now) {
    this.entry = entry;
    this.without = without;
    this.isAutomatic = isAutomatic;
    this.queries = queries;
    this.options = options;
    this.poll = open(now);
  }

  private Poll<byte[]> open(long now) {
    long timeout =
        (long) ROUND_TIMEOUTS * options.electionTicks()
            + (isDeciding() ? HostSettings.requestTicks(options) : 0);
    return queries
        .open(Topics.SKIP, new SkipQuestion(round, entry, isAutomatic).encode())
        .schedule(now, options.heartbeatTicks(), timeout);
  }

  @Nullable String problem() {
    return problem;
  }

  /** Whether the decision may have been appended. */
  boolean isDeciding() {
    return round == Kind.DECIDE;
  }

  void advance(Status status, long now) {
    if (round == Kind.DECIDE) {
      if (poll.isOverdue(now)) {
        problem =
            "the decision was not seen to commit in time; the group needs a leader and a quorum."
                + " Repeat the skip";
      }
    } else if (poll.answers.values().stream()
        .anyMatch(answer -> SkipQuestion.decodeAnswer(answer) == SkipAnswer.DECIDED)) {
      isDecided = true;
      begin(Kind.DECIDE, now);
    } else {
      evaluate(status, now);
    }
    if (problem == null && !isDecided) {
      poll.ask(status.membership(), now);
    }
  }

  private void evaluate(Status status, long now) {
    Membership members = status.membership();
    SkipAnswer wanted = round == Kind.ASK ? SkipAnswer.NOT_APPLIED : SkipAnswer.PROMISED;
    Set<Long> agreed = new TreeSet<>();
    List<String> obstacles = new ArrayList<>();
    boolean isWaiting = false;
    for (Member member : members.members()) {
      SkipAnswer answer = SkipQuestion.decodeAnswer(poll.answers.get(member.id()));
      if (answer == wanted) {
        agreed.add(member.id());
      } else if (!without.contains(member.id())) {
        if (answer == null && !poll.isOverdue(now)) {
          isWaiting = true; // not named yet, or the operator might leave out a healthy member
        } else {
          obstacles.add("member " + MemberId.text(member.id()) + " " + describe(answer));
        }
      }
    }
    // Without a quorum of promises, most replicas could have to be reinstalled from a minority.
    if (obstacles.isEmpty() && !isWaiting && Quorum.of(members).isMetBy(agreed::contains)) {
      begin(round == Kind.ASK ? Kind.PROMISE : Kind.DECIDE, now);
    } else if (!obstacles.isEmpty() || poll.isOverdue(now)) {
      problem =
          !MemberQueries.isAvailable(status)
              ? "a membership change is in progress; try again"
              : explain(obstacles, agreed);
    }
  }

  private static String describe(@Nullable SkipAnswer answer) {
    if (answer == null) {
      return "does not answer";
    }
    if (answer == SkipAnswer.NOT_AUTOMATIC) {
      return "does not agree (see its log and its automaticSkipsPerMinute)";
    }
    return answer == SkipAnswer.APPLIED
        ? "has applied it"
        : "cannot store its promise (see its log)";
  }

  private String explain(List<String> obstacles, Set<Long> agreed) {
    String found =
        obstacles.isEmpty()
            ? "the members that agree, "
                + agreed.stream().map(MemberId::text).toList()
                + ", are no quorum; start more members, or replace the state of the halted ones"
            : String.join(", ", obstacles)
                + ". Restart the halted members with corrected code, start the missing ones, or"
                + " skip without those members, whose state is then replaced if it has the entry";
    return round == Kind.ASK
        ? found
        : found + ". Some members have promised by now, and will not apply the entry";
  }

  private void begin(Kind next, long now) {
    poll.close();
    round = next;
    poll = open(now);
  }

  void close() {
    poll.close();
  }
}
