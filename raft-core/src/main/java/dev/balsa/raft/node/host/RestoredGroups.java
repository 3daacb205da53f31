// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import static dev.balsa.raft.node.context.GroupHealth.CATALOG_GROUP;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.RestoredId;
import dev.balsa.raft.node.sched.HostLogger;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the first service to start on a restored directory is of the backup's kind. Another
 * kind would be ready and empty beside the restored groups.
 *
 * <p><b>Threads.</b> The log worker; before the host has started, the one that starts groups.
 */
@NullMarked
final class RestoredGroups {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private RestoredGroups() {}

  /** Called for a group that starts while no other runs. */
  static void requireSuitable(HostContext context, long id) throws IOException {
    if (!RestoredId.matches(context.identity.clusterId())) {
      return;
    }
    Set<Long> stored;
    try {
      stored = new TreeSet<>(context.storage.storedGroups());
    } catch (UnsupportedOperationException e) {
      return; // listing groups is optional for a log engine
    }
    if (stored.contains(CATALOG_GROUP)) {
      // The own groups of a service with shards have other ids, and may start first.
      if (id > 0 && id < CATALOG_GROUP && isUnused(context, CATALOG_GROUP)) {
        throw new IllegalStateException(
            "the data directory was restored from a backup with shards, but this service starts group %s without them; restore a backup of this service into empty directories, or start Shards first"
                .formatted(id));
      }
    } else if (!stored.isEmpty()
        && !stored.contains(id)
        && isUnused(context, stored.iterator().next())) {
      // Not refused: the backup may hold only some of a host's groups, and Shards can adopt one.
      LOG.warn(
          "{} starts empty, because the restored backup holds only groups {}{}",
          id == CATALOG_GROUP ? "the catalog" : "group " + id,
          stored,
          id == CATALOG_GROUP ? "; adopt them, or restore a backup of the whole service" : "");
    }
  }

  /** A group's first leader after a restore appends an entry with a founding id. */
  private static boolean isUnused(HostContext context, long group) throws IOException {
    RecoveredLog log = context.storage.recover(group);
    return log != null
        && Founding.generationOf(log.snapshot().index()) > 0
        && log.snapshot().membership().founding().isNone()
        && log.lastIndex() == log.snapshot().index();
  }
}
