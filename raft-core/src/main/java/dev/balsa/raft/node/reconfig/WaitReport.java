// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.peers.RefusalLog;
import dev.balsa.raft.node.peers.Successors;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Logs why a group serves nothing once that has lasted for ten election timeouts, and again at
 * doubling intervals. These waits have no deadline, because the operator may be about to end them.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public final class WaitReport implements GroupPart {
  /** In election timeouts. */
  private static final int PATIENCE = 10;

  private final HostContext context;
  private final PeerGroup group;
  private final GroupCore core;
  private final RefusalLog log;
  private final Successors successors;
  private long since;
  private long reportAt = NEVER;

  public WaitReport(
      HostContext context, PeerGroup group, GroupCore core, RefusalLog log, Successors successors) {
    this.successors = successors;
    this.context = context;
    this.group = group;
    this.core = core;
    this.log = log;
  }

  @Override
  public boolean hasWork() {
    return reportAt != NEVER;
  }

  @Override
  public void onStatus(Status status) {
    boolean isRestoring = core.isRestoring();

    if ((status.leader() != 0 && !isRestoring) || group.isRemoved()) {
      reportAt = NEVER;
    } else if (reportAt == NEVER) {
      since = group.ticks();
      reportAt = since + (long) PATIENCE * context.options.electionTicks();
    }
  }

  @Override
  public long dueTick() {
    return reportAt;
  }

  @Override
  public void onTick(long now) {
    if (now >= reportAt) {
      reportAt = now + (now - since);
      // A copy admits its other hosts once it is loaded. Shards reports it if that goes wrong.
      if (core.status().membership().members().isEmpty() && successors.isCopy(group.id())) {
        return;
      }
      // SnapshotInstall logs the progress instead.
      if (core.status().leader() != 0 && group.health().snapshotProgress().isPresent()) {
        return;
      }
      log.warn(
          "member {}: group {} has waited {} ms {}",
          MemberId.text(context.identity.member().id()),
          group.id(),
          context.options.tick().multipliedBy(now - since).toMillis(),
          reason(core.status()));
    }
  }

  private String reason(Status status) {
    if (status.membership().members().isEmpty()) {
      return "to be admitted; add this member on the group's leader. A host that was started with"
          + " join(...) founds no group by itself: for a new one, call group(id, machine, members)"
          + " with an unused id";
    }
    if (status.leader() != 0) {
      return "for its state from leader "
          + MemberId.text(status.leader())
          + "; see that member's log and snapshotFailures";
    }
    List<String> unreachable =
        status.membership().members().stream()
            .map(Member::id)
            .filter(id -> id != status.self().id() && !context.transport.isReachable(id))
            .map(MemberId::text)
            .toList();
    String voters = status.membership().voters() + " (unreachable: " + unreachable + ")";
    if (group.condition().has(Limit.NOT_FOUNDED)) {
      return "for its first leader among " + voters + ". " + GroupHealth.FOUNDING_ADVICE;
    }
    return status.last().index() == 0
        ? "for its first leader; add it with the same members on each of "
            + voters
            + ". If one of those was repaired, every host of the cluster must be up"
        : "for a leader; a majority of "
            + voters
            + " must be connected and run the group. A member that was removed while it was down"
            + " finds none";
  }
}
