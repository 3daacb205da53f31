// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import static dev.balsa.raft.model.GatedFeature.LOG_TAIL_CHECKS;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.peers.PeerReports;
import dev.balsa.raft.node.sched.Task;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares the last command that was committed before this start with the first leader's. A quorum
 * that was restored from backups elects the same terms again, so Log Matching would accept its
 * entries after different ones. From feature level 4, {@link LogTailCheck} takes its place.
 *
 * <p><b>Threads.</b> The loop's; the fetch worker reads the entry and receives the answer.
 */
@NullMarked
public final class FirstLeaderCheck {
  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final PeerReports reports;

  /** The index to compare; 0 once that is done, or if there is none. */
  private long index;

  public FirstLeaderCheck(
      HostContext context, GroupHandle group, GroupCore core, PeerReports reports) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.reports = reports;
    Status status = core.status();
    boolean isNeeded = !LOG_TAIL_CHECKS.isOn(status.membership().featureLevel());
    this.index = isNeeded ? status.hardState().commit() : 0;
  }

  public boolean isPending() {
    return index != 0;
  }

  public void onMessage(Message message) {
    if (index == 0 || !(message instanceof Heartbeat || message instanceof AppendEntries)) {
      return;
    }
    Status status = core.status();
    if (message.term() < status.hardState().term()
        || !context.transport.isReachable(message.from())) {
      return;
    }
    long compared = index;
    index = 0;
    if (!reports.lacksStage(message.from())) {
      Route route = Route.of(status, message.route().from());
      context.fetches.add(Task.of(() -> ask(route, message.term(), compared)));
    }
  }

  private void ask(Route route, long term, long at) {
    Entry own = group.isOut() ? null : StoredEntries.read(context, group.id(), at);
    // Offline recovery rewrites configurations, and versions may differ in how.
    if (own != null && own.type() == EntryType.NORMAL) {
      context.transport.send(
          group.id(), new LogCheck(route, term, LogCheck.Kind.QUERY, own.id(), own.crc(), at));
      context.transport.flush();
    }
  }

  static void onAnswer(HostContext context, @Nullable PeerGroup group, LogCheck answer) {
    if (group == null
        || answer.kind() != LogCheck.Kind.DIFFERENT
        || !answer.route().founding().equals(group.membership().founding())) {
      return;
    }
    // The answer may have been meant for another copy of this directory.
    Entry own = StoredEntries.read(context, group.id(), answer.entry().index());
    if (own != null
        && own.id().equals(answer.entry())
        && own.crc() == answer.checksum()
        && own.index() <= group.status().hardState().commit()) {
      group
          .health()
          .failForContradiction(
              answer.from(), group.status().membership(), "its entry " + own.index() + " differs");
    }
  }
}
