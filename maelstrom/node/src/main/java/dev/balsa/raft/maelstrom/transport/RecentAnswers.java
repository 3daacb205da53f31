// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.transport;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.model.Entry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A leader's latest answers to forwarded commands, to be repeated with the entries that they name.
 * Maelstrom reorders messages, and a follower that applies an entry before it has the answer has
 * lost the command's result.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class RecentAnswers {
  private static final int CAPACITY = 256;

  private record Sent(long group, ProposeResponse answer) {}

  private final Deque<Sent> recent = new ArrayDeque<>();

  synchronized void add(long group, ProposeResponse answer) {
    if (answer.result().isAccepted()) {
      if (recent.size() == CAPACITY) {
        recent.removeFirst();
      }
      recent.addLast(new Sent(group, answer));
    }
  }

  /** The answers to the receiver of this append that name one of its entries. */
  synchronized List<ProposeResponse> naming(long group, AppendEntries append) {
    List<ProposeResponse> found = new ArrayList<>();
    for (Sent sent : recent) {
      ProposeResponse answer = sent.answer();
      if (sent.group() == group
          && answer.to() == append.to()
          && append.entries().stream().map(Entry::id).anyMatch(answer.result().first()::equals)) {
        found.add(answer);
      }
    }
    return found;
  }
}
