// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.snapshot.SnapshotCopy;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the snapshot of a log that a restore drops. It sets aside a copy, because the old log needs
 * the original to start again if the restore is interrupted.
 *
 * <p><b>Threads.</b> The group's snapshot worker, while the group does not run.
 */
@NullMarked
final class ReplacedSnapshot {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private ReplacedSnapshot() {}

  static void setAside(HostContext context, long group, SnapshotMetadata snapshot)
      throws IOException {
    // No log names a snapshot of term 0, so a restart never loads the copy.
    EntryId kept = new EntryId(0, snapshot.index());
    try {
      SnapshotCopy.copy(
          context.storage.snapshots(),
          group,
          snapshot.id(),
          new SnapshotMetadata(kept, snapshot.membership()),
          () -> requireOpen(context));
    } catch (IOException e) {
      // Neither a corrupt snapshot nor a lack of space for its copy may prevent the restore.
      LOG.warn(
          "group {}: cannot copy the old snapshot, so it is set aside itself: {}",
          group,
          e.toString());
      kept = snapshot.id();
    }
    var _ = context.storage.snapshots().setAsideIntact(group, kept);
  }

  private static void requireOpen(HostContext context) {
    if (context.state.closing) {
      throw Operation.stopped();
    }
  }
}
