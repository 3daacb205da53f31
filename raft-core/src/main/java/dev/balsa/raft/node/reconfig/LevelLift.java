// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.GatedFeature;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader, lifts a group of an older release to the {@linkplain
 * HostSettings#LOWEST_FEATURE_LEVEL lowest feature level} that this release runs at. No member is
 * asked, because the handshake refuses those that support less. The newest level ends the rollback,
 * so it is left to the operator, and each host logs that once.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class LevelLift implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** The highest level that adds a feature. A raise beyond it gains nothing, so none is advised. */
  private static final int LAST_GAINFUL_LEVEL = List.of(GatedFeature.values()).getLast().level();

  /** What that level adds. */
  private static final String NEWEST_FEATURES =
      "recorded facts, idempotency keys in the database, strict mode for a SQL group that already has rows, sessions that TLS binds to their client, and some refusals of unsafe SQL";

  private final HostContext context;
  private final GroupHealth health;
  private final GroupCore core;
  private boolean isDue;

  public LevelLift(HostContext context, GroupHealth health, GroupCore core) {
    this.context = context;
    this.health = health;
    this.core = core;
  }

  /** Whether this group has a leader, and would gain features by a raise. */
  public static boolean isBehind(Status status) {
    Membership membership = status.membership();
    return membership.featureLevel() < LAST_GAINFUL_LEVEL
        && status.leader() != 0
        && membership.id().index() <= status.hardState().commit()
        && membership.binds(status.self());
  }

  @Override
  public boolean hasWork() {
    return isDue;
  }

  @Override
  public long dueTick() {
    return isDue ? EACH_TICK : NEVER;
  }

  @Override
  public void onStatus(Status status) {
    Membership membership = status.membership();
    boolean isLifted = membership.featureLevel() >= context.lowestFeatureLevel;
    isDue = !isLifted && status.role() == RoleType.LEADER;
    // A copy begins at the level of its source, and Shards raises it to that of the catalog.
    if (isLifted
        && isBehind(status)
        && !membership.founding().isCopy()
        && context.state.reportedOldLevel.compareAndSet(false, true)) {
      LOG.warn(
          "member {}: group {} runs at feature level {}, below level {}, and so lacks {}. Upgrade and start all members; then, unless a rollback is planned, call raiseFeatureLevel() or run 'balsa-admin raise-level' or 'balsa-kv feature-level raise'. The metric groups_below_feature_level counts such groups",
          status.self(),
          status.group(),
          membership.featureLevel(),
          LAST_GAINFUL_LEVEL,
          NEWEST_FEATURES);
    }
  }

  /** The core refuses until this leader has committed an entry; the next iteration tries again. */
  @Override
  public void beforeTick() {
    // With a new configuration, an old copy of a shard would look newer than the catalog's record.
    if (isDue
        && !health.isUnconfirmed()
        && core.raiseFeatureLevel(context.lowestFeatureLevel).isAccepted()) {
      isDue = false;
      LOG.info("group {}: lifted to feature level {}", health.id(), context.lowestFeatureLevel);
    }
  }
}
