// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Persist;
import java.util.List;

/**
 * One Ready on its way through the log worker; on its way back it is the completion, and tells the
 * group.
 */
final class LogWrite extends GroupTask {
  final long number;

  /** What is still to be written. Changed by the log worker only. */
  Persist persist;

  final List<Message> messagesAfterPersist;

  LogWrite(GroupLoop<?> group, long number, Persist persist, List<Message> messagesAfterPersist) {
    super(group);
    this.number = number;
    this.persist = persist;
    this.messagesAfterPersist = messagesAfterPersist;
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
  void act() {
    group.onPersisted(number);
  }
}
