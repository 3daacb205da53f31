// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Recovers a shard from a lost quorum while clients call it and other faults go on. All its voters
 * but one stop, and that one is the source. The others then return one at a time, as the runbook
 * requires, and their replicas are discarded.
 */
@NullMarked
final class RecoveryWorkload {
  /** A plan may be refused for good, for example because a move has given the shard a quorum. */
  private static final long PLANNING_MILLIS = 8_000;

  /** By then a returned replica has met its successor, even if it cannot be discarded yet. */
  private static final long RETURN_MILLIS = 20_000;

  private static final long RETRY_MILLIS = 200;
  private static final long LOOK_NANOS = 200_000;
  private static final int MAX_LOOKS = 5_000;

  private final Deployment<?> world;
  private final SeededRandom random;
  private final long shard;
  private final Membership before;
  private final long source;
  private final List<Long> stopped;
  private final long earlierRewinds;

  private RecoveryWorkload(Deployment<?> world, SeededRandom random, long shard) {
    this.world = world;
    this.random = random;
    this.shard = shard;
    this.before = world.placements.of(shard);
    List<Long> hosts = before.members().stream().map(Member::id).toList();
    long survivor = Deployment.pick(hosts, random);
    this.source = survivor;
    this.stopped = hosts.stream().filter(host -> host != survivor).toList();
    this.earlierRewinds = world.checker(shard).rewinds;
  }

  /** Returns whether some shard can lose its quorum now while the catalog keeps its own. */
  static boolean maybeBegin(Deployment<?> world, SeededRandom random) {

    List<RecoveryWorkload> idle =
        world.operator.lasting().stream()
            .filter(shard -> world.mayRewind(shard) && world.placements.isSettled(shard))
            .map(shard -> new RecoveryWorkload(world, random, shard))
            .toList();
    List<RecoveryWorkload> possible =
        idle.stream().filter(RecoveryWorkload::sparesCatalog).toList();
    if (possible.isEmpty()) {
      world
          .marks()
          .withhold(idle.isEmpty() ? Withheld.OVERLAPPING_REWIND : Withheld.CATALOG_QUORUM);
    } else {
      Deployment.pick(possible, random).begin();
    }
    return !possible.isEmpty();
  }

  private boolean sparesCatalog() {
    return Quorums.isQuorum(
        world.placements.of(Shards.CATALOG_GROUP), host -> !stopped.contains(host));
  }

  private void begin() {
    world.beginRewind(shard);
    awaitUncommitted(random.oneIn(3) ? 0 : MAX_LOOKS);
  }

  /**
   * A random moment seldom finds the source with an entry that it does not know to be committed.
   */
  private void awaitUncommitted(int looks) {
    Optional<Status> status = world.member(source).node(shard).map(RaftNode::status);
    if (looks == 0
        || status.filter(now -> now.durableIndex() > now.hardState().commit()).isPresent()) {
      fallBehind();
    } else {
      world.schedule(LOOK_NANOS, () -> awaitUncommitted(looks - 1));
    }
  }

  /** The source is cut off before the others stop, so that it lacks acknowledged writes. */
  private void fallBehind() {
    Runnable reconnect = NetworkFaults.isolate(world, world.member(source));
    after(
        random.logUniform(1, 1_000),
        () -> {
          reconnect.run();
          if (world.placements.of(shard).equals(before) && sparesCatalog()) {
            stopped.forEach(host -> world.member(host).retire());
            recover(world.trueMillis() + PLANNING_MILLIS);
          } else {
            world.endRewind();
          }
        });
  }

  private void after(long millis, Runnable step) {
    world.admin.after(millis, "the recovery of shard " + shard, step);
  }

  private boolean hasBegun() {
    return world.checker(shard).rewinds > earlierRewinds;
  }

  private boolean isRecovered(Membership members) {
    return members.founding().index() > before.founding().index();
  }

  private void recover(long giveUpAt) {
    if (isRecovered(world.placements.of(shard))) {
      world.count(ShardEvent.RECOVER, source);
      restart(0);
    } else if (!hasBegun() && world.trueMillis() > giveUpAt) {
      restart(0);
    } else {
      world.admin.once(
          "recover " + shard + " from " + source,
          Advice.recovery(world, shard, source),
          failure -> after(RETRY_MILLIS, () -> recover(giveUpAt)));
    }
  }

  private void restart(int next) {
    if (next == stopped.size()) {
      world.resizes.restore(shard, world::endRewind);
      return;
    }
    Server<?> host = world.member(stopped.get(next));
    if (!world.operator.isRemoved(host.id())) {
      host.disk().heal(); // The faults may have ended while it was stopped.
      host.switchOn();
    }
    discard(host, world.trueMillis() + RETURN_MILLIS, () -> restart(next + 1));
  }

  private void discard(Server<?> host, long deadline, Runnable next) {
    if (!hasBegun()
        || host.hasStopped()
        || hasLeftOldFounding(host)
        || world.trueMillis() > deadline) {
      next.run();
      return;
    }
    world.deletions(shard).onDiscarding(host.id());
    world.admin.once(
        "discard " + shard + " on " + host.id(),
        shards -> shards.discardReplica(shard, host.id()),
        failure -> after(RETRY_MILLIS, () -> discard(host, deadline, next)));
  }

  private boolean hasLeftOldFounding(Server<?> host) {
    return host.isUp()
        && (!host.host().storedGroups().contains(shard)
            || host.node(shard)
                .filter(node -> isRecovered(node.status().membership()))
                .isPresent());
  }
}
