// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.ReadIndexResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Holds a leader's heartbeats that only announce a new commit index, until the leader has applied a
 * batch. Clients are answered in between and often propose again at once. The AppendEntries for
 * those commands carries the commit index too, which saves each follower a message and a wake-up.
 * They are also held while later commands are uncommitted, whose notice will replace them. A
 * follower that has forwarded a command or a read is notified at once, and the others after a
 * heartbeat interval at most.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class CommitNotices {
  private final Consumer<Message> out;

  /** At most one for each peer. */
  private final List<Heartbeat> held = new ArrayList<>(0);

  /** By peer, the index for which a client of it waits. */
  private final Map<Long, Long> awaited = new TreeMap<>();

  CommitNotices(Consumer<Message> out) {
    this.out = out;
  }

  /**
   * Sends these messages, but holds the notices among them if {@code mayHold}. Returns the number
   * sent.
   */
  int send(List<Message> messages, boolean mayHold) {
    int sent = 0;
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      sent += releaseBefore(message);
      if (!updateAwaited(message)
          && mayHold
          && message instanceof Heartbeat notice
          && !notice.needsAck()) {
        held.add(notice);
      } else {
        out.accept(message);
        sent++;
      }
    }
    return sent;
  }

  /** Sends all that is held, and returns how many. */
  int release() {
    int count = held.size();
    for (int i = 0; i < count; i++) {
      out.accept(held.get(i));
    }
    held.clear();
    return count;
  }

  /** A held notice is dropped if this message says as much, and otherwise goes first. */
  private int releaseBefore(Message message) {
    for (int i = 0; i < held.size(); i++) {
      if (held.get(i).to() == message.to()) {
        Heartbeat notice = held.remove(i);
        if (commitOf(message) >= notice.commit().index()) {
          return 0;
        }
        out.accept(notice);
        return 1;
      }
    }
    return 0;
  }

  /** Returns whether a client of the receiver may wait for this message. */
  private boolean updateAwaited(Message message) {
    if (message instanceof ProposeResponse answer && answer.result().isAccepted()) {
      awaited.put(answer.to(), answer.result().first().index() + answer.count() - 1);
    } else if (message instanceof ReadIndexResponse answer) {
      awaited.merge(answer.to(), answer.index(), Math::max);
    }
    Long index = awaited.isEmpty() ? null : awaited.get(message.to());
    if (index != null && commitOf(message) >= index) {
      awaited.remove(message.to());
    }
    return index != null;
  }

  /** The commit index that the receiver learns from this message; -1 if none. */
  private static long commitOf(Message message) {
    if (message instanceof AppendEntries append) {
      return Math.min(append.commit(), append.prev().index() + append.entries().size());
    }
    return message instanceof Heartbeat heartbeat ? heartbeat.commit().index() : -1;
  }
}
