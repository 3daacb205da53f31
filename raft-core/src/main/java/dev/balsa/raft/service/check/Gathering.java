// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.service.check.Answer.Stage;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Polls the members about one check, and decides how long to wait for each. A member is waited for
 * while it makes progress, so the size of the state sets no limit.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class Gathering {
  static final int QUESTION_BYTES = 2 * Long.BYTES;
  private static final int POLLS_PER_TIMEOUT = 10;

  // In election timeouts.
  private static final int SILENT_TIMEOUTS = 3;
  private static final int STALLED_APPLY_TIMEOUTS = 10;
  private static final int CATCH_UP_TIMEOUTS = 120;
  private static final int STALLED_HASH_TIMEOUTS = 600;

  private record Heard(Answer answer, long at, long changedAt) {}

  private final long index;
  private final long electionTicks;
  private final Map<Long, Heard> heard = new TreeMap<>();

  /** Overdue when a member that has not answered is given up. */
  private final Poll<byte[]> poll;

  /** With {@code index} 0, announces the check and waits until the members are free for it. */
  Gathering(MemberQueries queries, long id, long index, int electionTicks, long now) {
    this.index = index;
    this.electionTicks = electionTicks;
    byte[] question = ByteBuffer.allocate(QUESTION_BYTES).putLong(id).putLong(index).array();
    int interval = (electionTicks + POLLS_PER_TIMEOUT - 1) / POLLS_PER_TIMEOUT;
    long timeout = (index == 0 ? 1L : SILENT_TIMEOUTS) * electionTicks;
    this.poll =
        queries.open(Topics.STATE_CHECK, question).continuous().schedule(now, interval, timeout);
  }

  /** Returns whether no member is worth waiting for any more. */
  boolean advance(Membership members, long now) {
    poll.ask(members, now);
    poll.answers.forEach((member, bytes) -> onAnswer(member, bytes, now));
    poll.answers.clear();
    heard
        .values()
        .removeIf(last -> !last.answer.stage().isFinal() && isOver(last.at, SILENT_TIMEOUTS, now));
    return members.members().stream().noneMatch(member -> isAwaited(member.id(), now));
  }

  private void onAnswer(long member, byte[] bytes, long now) {
    Answer answer = Answer.decode(bytes);
    Heard last = heard.get(member);
    if (answer != null && (last == null || !last.answer.stage().isFinal())) {
      boolean isSame = last != null && last.answer.equals(answer);
      heard.put(member, new Heard(answer, now, last != null && isSame ? last.changedAt : now));
    }
  }

  private boolean isAwaited(long member, long now) {
    Heard last = heard.get(member);
    if (last == null) {
      return !poll.isOverdue(now);
    }
    if (last.answer.stage() == Stage.WAITING) {
      return index != 0
          && !isOver(last.changedAt, STALLED_APPLY_TIMEOUTS, now)
          && poll.age(now) < CATCH_UP_TIMEOUTS * electionTicks;
    }
    return !last.answer.stage().isFinal() && !isOver(last.changedAt, STALLED_HASH_TIMEOUTS, now);
  }

  private boolean isOver(long since, int timeouts, long now) {
    return now - since >= timeouts * electionTicks;
  }

  /** The last answer of each member that has finished or still answers. */
  Map<Long, Answer> answers() {
    Map<Long, Answer> answers = new TreeMap<>();
    heard.forEach((member, last) -> answers.put(member, last.answer));
    return answers;
  }

  void close() {
    poll.close();
  }
}
