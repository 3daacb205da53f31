// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.node.request.Proposal;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The committed proposals that wait for an automatic skip, so that the replay can answer them. They
 * still count toward the host's {@code inboxCapacity} and {@code inboxBytes}.
 *
 * <p><b>Threads.</b> The group's apply tasks.
 */
@NullMarked
final class WaitingProposals<R> {
  private final TreeMap<Long, Proposal<R>> byIndex = new TreeMap<>();
  private boolean isOpen;

  void open() {
    isOpen = true;
  }

  /** Keeps the proposals of entries that were not applied, or ends them if no skip is expected. */
  void keepOrEnd(List<Entry> entries, Proposal<R> @Nullable [] awaited, String why) {
    for (int i = 0; awaited != null && i < awaited.length; i++) {
      if (awaited[i] != null && isOpen) {
        byIndex.put(entries.get(i).index(), awaited[i]);
      } else if (awaited[i] != null) {
        awaited[i].endUnknown(why);
      }
    }
  }

  /** Removes the proposals of these entries; null if none waits. */
  @SuppressWarnings("unchecked")
  Proposal<R> @Nullable [] take(List<Entry> entries) {
    if (byIndex.isEmpty()) {
      return null;
    }
    return (Proposal<R>[])
        entries.stream().map(entry -> byIndex.remove(entry.index())).toArray(Proposal<?>[]::new);
  }

  /** Ends all as unknown, and keeps no more. */
  void close() {
    isOpen = false;
    while (!byIndex.isEmpty()) {
      byIndex.pollFirstEntry().getValue().endUnknown(Recovery.SUSPENDED);
    }
  }
}
