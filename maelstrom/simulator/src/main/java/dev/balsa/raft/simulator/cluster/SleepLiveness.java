// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.network.SimulatedNetwork.Mishap;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks an idle shard while faults go on. Once its replicas and their links have been unchanged
 * for a while, a connected quorum must have a leader and have caught up, and a leader without a
 * quorum must have stepped down. A later fault would wake the group and hide a lost wake-up.
 */
@NullMarked
final class SleepLiveness {
  /** For how many election timeouts nothing may happen. Noticing and electing take up to five. */
  private static final int STUCK_TIMEOUTS = 8;

  /** After how many a healthy group must have slept. A declined offer costs five. */
  private static final int AWAKE_TIMEOUTS = 20;

  private final World<?> world;
  private final ShardSafety safety;
  private final List<ShardReplica> replicas;
  private final long timeoutNanos;
  private List<Object> situation = List.of();
  private List<Long> leaders = List.of();
  private long unchangedSince;
  private long disturbedAt;
  private long lastSentAt;
  private long lastSilenceAt;

  SleepLiveness(World<?> world, ShardSafety safety, List<ShardReplica> replicas) {
    this.world = world;
    this.safety = safety;
    this.replicas = replicas;
    this.timeoutNanos = world.timeouts(1);
  }

  void onSend() {
    lastSentAt = world.scheduler().now();
  }

  /** Requests or a change of membership are in flight. */
  void reset() {
    situation = List.of();
  }

  /** {@code readmitted} has deleted its log and may refuse its vote; null if no replica has. */
  void check(@Nullable ShardReplica readmitted) {
    long now = world.scheduler().now();
    List<Object> current = situation();
    // A message that is later than an election timeout rightly costs a follower its leader for a
    // moment.
    List<Long> known =
        replicas.stream().map(each -> each.run() == null ? 0L : statusOf(each).leader()).toList();
    if (!known.equals(leaders) && !world.network().isHealthy()) {
      disturbedAt = now;
    }
    leaders = known;
    if (!current.equals(situation) || world.network().has(Mishap.LOSS)) {
      situation = current;
      unchangedSince = now;
      lastSilenceAt = now;
    } else if (now - Math.max(unchangedSince, disturbedAt) > STUCK_TIMEOUTS * timeoutNanos) {
      replicas.stream()
          .filter(each -> each.run() != null)
          .forEach(each -> checkAt(each, readmitted));
    } else if (now - unchangedSince > STUCK_TIMEOUTS * timeoutNanos) {
      world.marks().on(Excuse.IDLE_CHECK_DELAYED);
    }
    // Falling asleep needs messages that arrive soon and in order.
    if (now - lastSentAt > timeoutNanos || !world.network().isHealthy()) {
      lastSilenceAt = now;
    }
  }

  private List<Object> situation() {
    List<Object> all = new ArrayList<>();
    for (ShardReplica replica : replicas) {
      all.add(replica.member.boot());
      all.add(replica.run());
      if (replica.run() != null) {
        Status status = statusOf(replica);
        all.addAll(
            List.of(
                status.hardState().term(),
                status.last(),
                status.appliedIndex(),
                status.role() == RoleType.LEADER));
      }
      replicas.forEach(
          other -> all.add(world.network().linkState(replica.member.id(), other.member.id())));
    }
    return all;
  }

  private static Status statusOf(ShardReplica replica) {
    return Objects.requireNonNull(replica.run()).node().status();
  }

  private List<ShardReplica> reachedBy(ShardReplica one) {
    return replicas.stream()
        .filter(
            other ->
                other.run() != null
                    && world.network().isConnected(one.member.id(), other.member.id()))
        .toList();
  }

  private void checkAt(ShardReplica replica, @Nullable ShardReplica readmitted) {
    List<ShardReplica> reached = reachedBy(replica);
    int quorum = replicas.size() / 2 + 1;
    if (reached.size() < quorum) {
      require(
          statusOf(replica).role() != RoleType.LEADER,
          "an idle leader keeps leading without a quorum");
    } else if (reached.stream().allMatch(other -> reachedBy(other).equals(reached))
        && reached.stream().filter(other -> !other.equals(readmitted)).count() >= quorum) {
      require(
          haveOneLeader(reached), "an idle quorum has no leader, or a replica does not catch up");
      require(
          reached.size() < replicas.size()
              || world.scheduler().now() - lastSilenceAt < AWAKE_TIMEOUTS * timeoutNanos,
          "an idle group never sleeps");
    }
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      safety.require(false, Property.LIVENESS, otherwise + ShardReplica.describe(replicas));
    }
  }

  /** Whether all of these run, follow one of them, and have applied its whole log. */
  static boolean haveOneLeader(List<ShardReplica> replicas) {
    if (replicas.stream().anyMatch(replica -> replica.run() == null)) {
      return false;
    }
    List<Status> all = replicas.stream().map(SleepLiveness::statusOf).toList();
    return all.stream()
        .filter(status -> status.role() == RoleType.LEADER)
        .anyMatch(leader -> all.stream().allMatch(status -> follows(status, leader)));
  }

  private static boolean follows(Status status, Status leader) {
    return status.leader() == leader.self().id() && status.appliedIndex() == leader.last().index();
  }
}
