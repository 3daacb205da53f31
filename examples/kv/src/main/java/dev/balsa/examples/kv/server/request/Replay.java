// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * What a restarted member may have applied before it stopped. It replays its log up to the stored
 * commit index by itself. That index lags, so it may also have applied the entries after it, which
 * it applies again only once a leader confirms them.
 *
 * @param commitIndex the index up to which the member replays without a leader
 * @param accountChanges the changes of users and roles after that index, by their index
 */
@NullMarked
public record Replay(long commitIndex, NavigableMap<Long, AccountChange> accountChanges) {
  /** That of an empty log. */
  public static final Replay NONE = new Replay(0, Collections.emptyNavigableMap());

  private static final int READ_BYTES = 1 << 20;

  /** Reads the end of a group's log, before a node uses it. */
  public static Replay of(LogEngine log, long group) throws IOException {
    RecoveredLog stored = log.recover(group);
    long commit = Math.max(stored.hardState().commit(), stored.snapshot().index());
    NavigableMap<Long, AccountChange> changes = new TreeMap<>();
    for (long next = commit + 1; next <= stored.lastIndex(); ) {
      List<Entry> entries = log.read(group, new IndexRange(next, stored.lastIndex()), READ_BYTES);
      if (entries.isEmpty()) {
        throw new IOException("entry " + next + " is missing from the log");
      }
      for (Entry entry : entries) {
        if (entry.type() == EntryType.NORMAL) {
          Command.accountChangeIn(entry.data())
              .ifPresent(change -> changes.put(entry.index(), change));
        }
      }
      next += entries.size();
    }
    return new Replay(commit, Collections.unmodifiableNavigableMap(changes));
  }
}
