// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Intact copies of corrupt entries that wait for the log worker; one batch per group at most.
 *
 * <p><b>Threads.</b> {@link #add} is for any thread, the rest for the log worker.
 */
@NullMarked
final class EntryCopies {
  private record Batch(GroupHandle group, List<Entry> entries, Runnable onEnded) {}

  private final Queue<Batch> waiting = new ConcurrentLinkedQueue<>();
  private @Nullable Batch submitted;

  void add(GroupHandle group, List<Entry> entries, Runnable onEnded) {
    waiting.add(new Batch(group, entries, onEnded));
  }

  boolean isDue() {
    return !waiting.isEmpty();
  }

  /** Returns null if the next batch is dropped; its group then asks its peers again. */
  LogEngine.@Nullable Submission begin(LogEngine storage, boolean mayWrite) throws IOException {
    Batch next = waiting.remove();
    submitted = next;
    boolean isWritten = mayWrite && !next.group.health().isRetired();
    return isWritten ? storage.repairEntries(next.group.id(), next.entries) : null;
  }

  /** The last submission, of whatever kind, has ended. */
  void onEnded() {
    if (submitted != null) {
      submitted.onEnded.run();
      submitted = null;
    }
  }
}
