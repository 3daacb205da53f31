// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.peers.PeerReports;
import dev.balsa.raft.node.sched.HostLogger;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a new cluster at the highest feature level that all its founders support.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class FoundingLevel implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final String LEVEL_ONE_ADDS =
      "automatic replacement of lost state, repair from followers, a founding id if it was upgraded, group deletion, sleeping, membership changes from any member, and log compaction for durable state machines";

  private final HostContext context;
  private final PeerReports reports;
  private final GroupCore core;
  private boolean isFounding;
  private int level;

  public FoundingLevel(
      HostContext context, PeerReports reports, GroupCore core, Status atStart, boolean isDurable) {
    this.reports = reports;
    this.context = context;
    this.core = core;
    Membership first = atStart.membership();
    // A log with entries, or one of a joining member, may belong to a cluster that is being
    // upgraded. That one keeps its level, so that it can be rolled back. A durable state machine
    // cannot be, and cannot compact at level 0, so it goes on founding after a restart.
    boolean isNew =
        atStart.last().index() == atStart.snapshotIndex()
            && first.members().stream().allMatch(member -> member.memberId().incarnation() == 0);
    // An upgraded group gets no founding id at level 0, so one that has it was founded by this
    // version.
    this.isFounding =
        !first.members().isEmpty() && (isNew || isDurable || !first.founding().isNone());
  }

  /** The core binds incarnations at its tick. */
  @Override
  public void beforeTick() {
    if (!isFounding) {
      return;
    }
    Membership membership = core.status().membership();
    isFounding = !membership.isBound();
    int shared = isFounding ? sharedLevel(membership) : 0;
    if (shared != level) {
      level = shared;
      core.setFoundingFeatureLevel(level);
    }
  }

  /** Logs once for the host that a group has settled below the newest level. */
  @Override
  public void onStatus(Status status) {
    if (isBehind(status) && context.state.reportedOldLevel.compareAndSet(false, true)) {
      LOG.warn(
          "member {}: group {} runs at feature level {}, below level {}, and so lacks {}. Upgrade and start all members; then, unless a rollback is planned, call raiseFeatureLevel() or run 'balsa-kv feature-level raise'. The metric groups_below_feature_level counts such groups",
          status.self(),
          status.group(),
          status.membership().featureLevel(),
          HostSettings.FEATURE_LEVEL,
          LEVEL_ONE_ADDS);
    }
  }

  /** Whether this group runs below the newest level. A new one does not until it binds a member. */
  public static boolean isBehind(Status status) {
    Membership membership = status.membership();
    return membership.featureLevel() < HostSettings.FEATURE_LEVEL
        && status.leader() != 0
        && membership.id().index() <= status.hardState().commit()
        && membership.binds(status.self());
  }

  private int sharedLevel(Membership membership) {
    int shared = HostSettings.FEATURE_LEVEL;
    for (Member member : membership.members()) {
      if (member.id() != context.identity.member().id()) {
        shared = Math.min(shared, reports.featureLevel(member.id()));
      }
    }
    return Math.max(0, shared);
  }
}
