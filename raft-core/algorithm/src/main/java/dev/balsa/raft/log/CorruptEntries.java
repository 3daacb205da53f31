// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.log;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.state.StateSink;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The entries whose data the host has reported corrupt on this member's disk. Immutable.
 *
 * @param ids ascending
 * @param wantsSnapshot whether a snapshot is to be requested in their place
 */
@NullMarked
public record CorruptEntries(List<EntryId> ids, boolean wantsSnapshot) {
  public static final CorruptEntries NONE = new CorruptEntries(List.of(), false);

  public CorruptEntries {
    ids = List.copyOf(ids);
  }

  /**
   * The index of the first one that is still needed, or 0. One that was truncated is not, and
   * neither is one that the state machine or the snapshot includes.
   */
  public long firstNeeded(RaftLog log) {
    long covered = Math.max(log.applyingIndex(), log.snapshot().index());
    for (int i = 0; i < ids.size(); i++) {
      EntryId id = ids.get(i);
      if (id.index() > covered && log.holds(id)) {
        return id.index();
      }
    }
    return 0;
  }

  public void encodeState(StateSink sink) {
    sink.put(ids.size());
    ids.forEach(sink::put);
    sink.put(wantsSnapshot);
  }
}
