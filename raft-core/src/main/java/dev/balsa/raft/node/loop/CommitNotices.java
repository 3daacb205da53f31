// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Holds a leader's heartbeats that only announce a new commit index, for one iteration. Clients are
 * answered in between and often propose again at once. The AppendEntries for those commands carries
 * the commit index too, which saves each follower a message and a wake-up.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class CommitNotices {
  private List<Heartbeat> held = List.of();

  boolean isEmpty() {
    return held.isEmpty();
  }

  /**
   * Returns what to send in this iteration: the notices of the last one that are still needed, and
   * then {@code messages}, without their notices if {@code mayHold}.
   */
  List<Message> exchange(List<Message> messages, boolean mayHold) {
    if (held.isEmpty() && !mayHold) {
      return messages;
    }
    List<Message> due = new ArrayList<>(held.size() + messages.size());
    for (int i = 0; i < held.size(); i++) {
      if (!isCovered(held.get(i), messages)) {
        due.add(held.get(i));
      }
    }
    // A notice is held once, so a steady stream of commits cannot postpone it.
    boolean holds = mayHold && held.isEmpty();
    held = holds ? new ArrayList<>(2) : List.of();
    for (int i = 0; i < messages.size(); i++) {
      if (holds && messages.get(i) instanceof Heartbeat notice && !notice.needsAck()) {
        held.add(notice);
      } else {
        due.add(messages.get(i));
      }
    }
    return due;
  }

  private static boolean isCovered(Heartbeat notice, List<Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      if (message.to() == notice.to() && commitOf(message) >= notice.commit().index()) {
        return true;
      }
    }
    return false;
  }

  /** The commit index that the receiver learns from this message; -1 if none. */
  private static long commitOf(Message message) {
    if (message instanceof AppendEntries append) {
      return Math.min(append.commit(), append.prev().index() + append.entries().size());
    }
    return message instanceof Heartbeat heartbeat ? heartbeat.commit().index() : -1;
  }
}
