// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes plain replication: commands that are forwarded, appended, acknowledged and committed
 * under one leader and configuration. Idle parts need not see it, and must see everything else.
 */
@NullMarked
final class Replication {
  private Replication() {}

  /** Whether a message is of a kind that replication sends. */
  static boolean isPlain(Message message) {
    return message instanceof AppendEntries
        || (message instanceof AppendEntriesResponse response && !response.rejected())
        || (message instanceof Heartbeat heartbeat && !heartbeat.needsAck())
        || message instanceof Propose
        || message instanceof ProposeResponse;
  }

  /** Whether a received message is plain for a member with this status and this last index. */
  static boolean isPlain(Message message, Status status, long lastIndex) {
    if (!isPlain(message)
        || message.term() != status.hardState().term()
        || !message.route().to().equals(status.self())
        || (status.role() != RoleType.LEADER && message.from() != status.leader())) {
      return false;
    }
    if (message instanceof AppendEntries append) {
      return append.prev().index() == lastIndex
          && append.prev().term() == message.term()
          && areCommands(append.entries());
    }
    return !(message instanceof Heartbeat notice) || notice.commit().index() <= lastIndex;
  }

  @SuppressWarnings("ReferenceEquality") // the shared instance spares the comparisons below
  static boolean isPlain(Ready ready) {
    return areCommands(ready.committed())
        && (ready.extras() == Ready.Extras.NONE
            || (ready.softState() == null
                && ready.membership() == null
                && ready.restore() == null
                && ready.snapshotFetch() == null
                && ready.violations().isEmpty()
                && ready.reads().isEmpty()));
  }

  static boolean movesEntries(@Nullable Ready ready) {
    return ready != null && !(ready.committed().isEmpty() && ready.persist().entries().isEmpty());
  }

  private static boolean areCommands(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).type() != EntryType.NORMAL) {
        return false;
      }
    }
    return true;
  }
}
