// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.context.EstablishedGroups;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds the stored groups that do not run to the host's {@link EstablishedGroups}. Without them, an
 * upgraded host that starts a new group first would pass for a new host.
 *
 * <p><b>Threads.</b> The log worker; before the host has started, the one that starts groups.
 */
@NullMarked
final class StoredLevels {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final LongPredicate isRunning;
  private boolean hasRead;

  StoredLevels(HostContext context, LongPredicate isRunning) {
    this.context = context;
    this.isRunning = isRunning;
  }

  /** Reads them once, before the first group starts that may be new. */
  void beforeStart(RecoveredLog log) {
    Membership membership = latest(log);
    if (hasRead || (EstablishedGroups.isEstablished(membership) && membership.isBound())) {
      return;
    }
    hasRead = true;
    Set<Long> stored;
    try {
      stored = context.storage.storedGroups();
    } catch (UnsupportedOperationException e) {
      return; // only running groups count on such an engine
    }
    stored.stream().filter(id -> !isRunning.test(id)).forEach(this::read);
  }

  private void read(long id) {
    try {
      Membership membership = latest(context.storage.recover(id));
      context.established.record(membership);
      if (EstablishedGroups.isEstablished(membership)) {
        context.mode.onStoredGroup();
      }
    } catch (IOException | RuntimeException e) {
      // One group's log must not keep another from starting.
      LOG.warn(
          "cannot read the feature level of group {}, so it counts as 0: {}", id, e.toString());
      context.established.recordOwn(0);
    }
  }

  static Membership latest(RecoveredLog log) {
    List<Entry> entries = log.configurations();
    Entry last = entries.isEmpty() ? null : entries.get(entries.size() - 1);
    return last == null || last.index() <= log.snapshot().index()
        ? log.snapshot().membership()
        : MembershipCodec.decode(last.id(), last.data());
  }
}
