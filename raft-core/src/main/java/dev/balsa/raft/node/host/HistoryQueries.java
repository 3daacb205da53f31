// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.reconfig.NewGroupCheck;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.storage.LogWorker;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers a repaired host that asks whether a group has any history, where no core can: the group
 * does not run here, waits to be admitted, or a founder asks on that host's behalf. See {@link
 * NewGroupCheck}.
 *
 * <p><b>Threads.</b> The transport's; the log worker looks the group up.
 */
@NullMarked
final class HistoryQueries {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** More are dropped, and the peer asks again. */
  private static final int MAX_WAITING = 4_096;

  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupTable<?> groups;
  private final LogWorker log;
  private final RequestGate waiting = new RequestGate(MAX_WAITING, 0);

  HistoryQueries(HostContext context, PeerDirectory peers, GroupTable<?> groups, LogWorker log) {
    this.context = context;
    this.peers = peers;
    this.groups = groups;
    this.log = log;
  }

  void onQuery(long group, Replacement query) {
    if (peers.addresses().containsKey(query.from()) && waiting.maybeEnter(0)) {
      log.changes()
          .between(
              () -> {
                waiting.leave(0);
                try {
                  maybeAnswer(group, query);
                } catch (IOException e) {
                  LOG.debug("cannot look up group {}", group, e);
                }
              });
    }
  }

  private void maybeAnswer(long id, Replacement query) throws IOException {
    // A deleted replica has had a history, also if it was readmitted since.
    if (context.state.stopping
        || !NewGroupCheck.mayBeNew(context, peers, id)
        || context.storage.tombstone(id) != null) {
      return;
    }
    PeerGroup group = groups.find(id);
    Status status = group == null ? null : group.status();
    if (status == null ? context.storage.recover(id) == null : status.last().index() == 0) {
      Route back = new Route(context.identity.member(), query.route().from());
      long term = status == null ? 0 : status.hardState().term();
      context.transport.send(
          id, new Replacement(back, term, Replacement.Kind.EMPTY, query.replaces()));
      context.transport.flush();
    }
  }
}
