// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Status;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * What a suspended replica needs from its loop.
 *
 * <p><b>Threads.</b> Any. The callbacks run on the loop, unless the group has stopped.
 */
@NullMarked
public interface RecoveryDriver {
  /** The published status. */
  Status status();

  /** Reads a bounded run of entries from {@code first} on; none if the log has dropped that. */
  void readLog(long first, long last, Consumer<List<Entry>> then);

  /** Finds the snapshot that the log begins with. */
  void findSnapshot(Consumer<EntryId> then);

  /** Waits, each time longer while failures follow each other. */
  void afterBackoff(Runnable then);

  /** The group's {@link dev.balsa.raft.node.context.Suspension} has changed. */
  void onSuspensionChanged(boolean isSuspended);
}
