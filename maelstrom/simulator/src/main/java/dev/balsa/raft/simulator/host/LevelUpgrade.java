// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Upgrades a cluster whose hosts start limited to an older feature level, and checks that no level
 * rises too early. Without {@link #startAt}, all hosts support the newest level and nothing
 * happens.
 *
 * <p>From level 8 on, the hosts restart one at a time without the limit, and half of the seeds
 * first upgrade and roll back all hosts. From a lower one they restart together, and must lift
 * their groups to level 8. The raise is requested at a random time from the last upgrade's start
 * on, so some requests come too early. A quarter of the seeds never request it.
 */
@NullMarked
public final class LevelUpgrade {
  private static final int NEWEST = RaftHost.supportedFeatureLevel();

  /** The level to which a leader lifts an older group without a request. */
  private static final int LIFTED = 8;

  /**
   * In election timeouts. A request that waits for a member takes one, and delays other changes.
   */
  private static final int RAISE_INTERVAL = 3;

  private final Cluster<?> cluster;
  private final SeededRandom random;
  private final SortedMap<String, Long> events = new TreeMap<>();

  /** The limit of each host that has been deployed; any other gets {@link #deployed}. */
  private final Map<Long, Integer> limits = new TreeMap<>();

  /** The processes of the newest release that were asked to close for a rollback. */
  private final List<RaftHost> closedForRollback = new ArrayList<>();

  private int older = NEWEST;
  private int deployed = NEWEST;
  private long roundNanos;
  private boolean mayRaise;
  private boolean hasLifted;
  private boolean hasAnyGroupRisen;
  private boolean hasMainGroupRisen;

  LevelUpgrade(Cluster<?> cluster) {
    this.cluster = cluster;
    this.random = cluster.chance().fork("feature levels");
  }

  /** Limits all hosts to this level. Call it before the first one starts. */
  public void startAt(int level) {
    older = level;
    deployed = level;
  }

  /** The highest level that this host supports from its next start on. */
  int limitOf(long host) {
    return limits.computeIfAbsent(host, any -> deployed);
  }

  /**
   * Requests a raise for another workload, to the highest level that ends no planned rollback.
   * Returns whether it made the call.
   */
  public boolean maybeRaise(Machine host, RaftNode<?> node) {
    int level = mayRaise ? NEWEST : older;
    return level > 0 && host.ask(() -> node.raiseFeatureLevelTo(level));
  }

  /** How often each step has happened, by its name in reports. */
  public SortedMap<String, Long> events() {
    return events;
  }

  /** Schedules the upgrade, which ends within three quarters of this time. */
  public void begin(long durationNanos) {
    if (older == NEWEST) {
      return;
    }
    count("feature-level-" + older, 0);
    roundNanos = durationNanos / 8;
    Runnable first =
        older < LIFTED || random.oneIn(2)
            ? this::upgrade
            : () -> deploy(NEWEST, () -> deploy(older, this::upgrade));
    cluster.scheduleIfOpen(random.between(roundNanos, 3 * roundNanos), first);
  }

  private void upgrade() {
    deploy(NEWEST, () -> {});
    if (!random.oneIn(4)) {
      cluster.schedule(random.between(0, 3 * roundNanos), this::raise);
    }
  }

  private void deploy(int level, Runnable next) {
    List<Machine> hosts = new ArrayList<>(cluster.allMachines());
    deployed = level;
    deployNext(hosts, older < LIFTED ? 0 : roundNanos / hosts.size(), next);
  }

  private void deployNext(List<Machine> left, long maxPauseNanos, Runnable next) {
    if (left.isEmpty() || (deployed == older && hasAnyGroupRisen)) {
      next.run();
      return;
    }
    Machine host = left.remove(random.below(left.size()));
    if (limitOf(host.id()) != deployed) {
      limits.put(host.id(), deployed);
      count(deployed == NEWEST ? "level-upgrade" : "level-rollback", host.id());
      if (random.oneIn(2) || !host.close()) {
        host.crash(CrashMode.KEEP_ALL);
      } else if (deployed == older && host.isUp()) {
        closedForRollback.add(host.host());
      }
    }
    cluster.scheduleIfOpen(
        random.between(0, maxPauseNanos), () -> deployNext(left, maxPauseNanos, next));
  }

  /** With shards, only the catalog is raised: the library must raise the shards. */
  private void raise() {
    mayRaise = true;
    boolean isSharded = cluster.has(Feature.SHARDS);
    for (Machine host : List.copyOf(cluster.members())) {
      for (RaftNode<?> node : host.nodes()) {
        if (node.status().role() == RoleType.LEADER
            && node.status().membership().featureLevel() < NEWEST
            && (!isSharded || node.group() == mainGroup())) {
          host.ask(node::raiseFeatureLevel);
        }
      }
    }
    cluster.schedule(cluster.timeouts(RAISE_INTERVAL), this::raise);
  }

  /** The running replicas that the lift or a requested raise has not reached. */
  public List<String> unraised() {
    List<String> problems = new ArrayList<>();
    for (Machine host : cluster.members()) {
      for (RaftNode<?> node : host.nodes()) {
        int level = node.status().membership().featureLevel();
        if (level < (mayRaise ? NEWEST : Math.min(deployed, LIFTED))) {
          problems.add(
              "group %s stays at feature level %s on host %s"
                  .formatted(node.group(), level, host.id()));
        }
      }
    }
    return problems;
  }

  /** A replica has a new configuration. The leader that appends it is the first. */
  void onConfigured(Machine host, long group, Membership membership) {
    if (older < LIFTED && membership.featureLevel() == LIFTED && !hasLifted) {
      hasLifted = true;
      count("level-lift", host.id());
    }
    if (membership.featureLevel() <= Math.max(older, LIFTED)) {
      return;
    }
    // Upgraded hosts that use no level yet rightly found a group at the newest.
    if (!hasAnyGroupRisen && !mayRaise && usesOlderLevel(host)) {
      cluster.violated(
          Property.OUTCOMES,
          "group %s rose to feature level %s without a raise, which prevents a rollback to level %s"
              .formatted(group, membership.featureLevel(), Math.max(older, LIFTED)));
    }
    hasAnyGroupRisen = true;
    maybeCancelRollback(host);
    if (mayRaise && group == mainGroup() && !hasMainGroupRisen) {
      hasMainGroupRisen = true;
      count("level-raise", host.id());
      membership.members().forEach(this::requireUpgraded);
    }
  }

  /**
   * A closing process still answers with the newest level, and no member knows which release will
   * replace it. If a new group gets that level meanwhile, the older release must refuse the log. So
   * the operator starts the newer one again, as that refusal says.
   */
  private void maybeCancelRollback(Machine host) {
    if (limitOf(host.id()) < NEWEST && host.isUp() && closedForRollback.remove(host.host())) {
      limits.put(host.id(), NEWEST);
      count("level-rollback-too-late", host.id());
      cluster.marks().on(Excuse.LEVEL_ROLLBACK_TOO_LATE);
    }
  }

  private void requireUpgraded(Member member) {
    if (limitOf(member.id()) < NEWEST) {
      cluster.violated(
          Property.OUTCOMES,
          "the feature level was raised while member %s supports only level %s"
              .formatted(member.id(), older));
    }
  }

  private boolean usesOlderLevel(Machine host) {
    return host.node(mainGroup())
        .map(RaftNode::status)
        .map(Status::membership)
        .filter(members -> members.isBound())
        .filter(members -> !members.members().isEmpty())
        .isPresent();
  }

  private long mainGroup() {
    return cluster.has(Feature.SHARDS) ? Shards.CATALOG_GROUP : Observed.GROUP;
  }

  private void count(String event, long host) {
    events.merge(event, 1L, Long::sum);
    cluster.trace().note(event, host, "");
  }
}
