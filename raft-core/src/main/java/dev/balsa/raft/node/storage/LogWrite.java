// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupTask;
import java.util.List;

/**
 * One Ready on its way through the log worker; on its way back it is the completion, and tells the
 * group.
 */
public final class LogWrite extends GroupTask {
  /** The group that waits for the write. Called by its loop. */
  public interface Listener {
    /** The Ready with this number, and all before it, are durable. */
    void onPersisted(long number);

    /** The compaction of this Ready is durable, ahead of the rest of it. */
    void onCompactionPersisted(long number);
  }

  final Listener listener;
  final long number;

  /** What is still to be written. Changed by the log worker only. */
  Persist persist;

  private final List<Message> messagesAfterPersist;

  public LogWrite(
      GroupHandle group,
      Listener listener,
      long number,
      Persist persist,
      List<Message> messagesAfterPersist) {
    super(group);
    this.listener = listener;
    this.number = number;
    this.persist = persist;
    this.messagesAfterPersist = messagesAfterPersist;
  }

  /** Whether its group has been stopped for good: it is neither written nor acknowledged. */
  boolean isDropped() {
    return group.health().isRetired();
  }

  /** What to send now that its turn has passed. */
  List<Message> promises() {
    return isDropped() ? List.of() : messagesAfterPersist;
  }

  /** Takes the compaction out, to be written before the rest; null if there is none. */
  Persist takeCompaction() {
    Persist.Compaction compaction = persist.compaction();
    if (compaction == null) {
      return null;
    }
    persist =
        new Persist(
            persist.reset(), persist.entries(), persist.hardState(), null, persist.mustSync());
    return new Persist(null, List.of(), null, compaction, true);
  }

  /**
   * What to hand to the log engine. A compaction is synced, so that what it makes obsolete can be
   * removed without waiting for another write.
   */
  Persist toWrite() {
    if (persist.compaction() == null || persist.mustSync()) {
      return persist;
    }
    return new Persist(
        persist.reset(), persist.entries(), persist.hardState(), persist.compaction(), true);
  }

  /** Called by the loop. */
  @Override
  public void act() {
    listener.onPersisted(number);
  }
}
