// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.story.ToleranceDrill;
import dev.balsa.raft.simulator.story.VoterFault;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Runs the {@link ToleranceDrill} on a shard or on the catalog. */
@NullMarked
public final class ShardTolerance implements ToleranceDrill.Service {
  /** No workload creates it. The catalog commits a request to delete it, and then rejects that. */
  private static final long UNKNOWN_SHARD = 1_000_000;

  private final Deployment<?> world;
  private final Advice advice;
  private final long group;

  private ShardTolerance(Drills drill, long group) {
    this.world = drill.world;
    this.advice = drill.advice;
    this.group = group;
  }

  /** The steps of the drill. A third of the seeds test the catalog. */
  public static void run(Drills drill, VoterFault.Kind kind) {
    Deployment<?> world = drill.world;
    // The workload may have left a problem, such as an unexpected replica.
    drill.advice.follow(problem -> true);
    List<Long> shards =
        world.operator.live.stream()
            .filter(id -> world.placements.of(id).voters().size() >= Deployment.REPLICAS)
            .toList();
    long group =
        shards.isEmpty() || drill.random.oneIn(3)
            ? Shards.CATALOG_GROUP
            : Deployment.pick(shards, drill.random);
    ShardTolerance service = new ShardTolerance(drill, group);
    drill.operator.requireEffect(
        service.voters().size() >= Deployment.REPLICAS, "no group has three voters");
    new ToleranceDrill(world, service, group, drill.random).run(kind);
  }

  @Override
  public IdSet voters() {
    return world.placements.of(group).voters();
  }

  @Override
  public int configuredTolerance() {
    return Stream.concat(world.operator.live.stream(), Stream.of(Shards.CATALOG_GROUP))
        .mapToInt(id -> (world.placements.of(id).voters().size() - 1) / 2)
        .min()
        .orElseThrow();
  }

  @Override
  public List<HostReport> reports() {
    return world.reports();
  }

  @Override
  public void write(long host) {
    if (group == Shards.CATALOG_GROUP) {
      world.admin.once(
          () -> world.member(host), "write", shards -> shards.delete(UNKNOWN_SHARD), failure -> {});
    } else {
      world.clients.call(group, () -> {});
    }
  }

  /** The operator follows {@code status}, and only the step that fits the cause ends the fault. */
  @Override
  public void end(VoterFault.Kind kind, Runnable cure) {
    Action remedy =
        switch (kind) {
          case BLOCKED_LOOP -> Action.UNBLOCK_LOOP;
          case ONE_WAY_CUT -> Action.CONNECT_HOSTS;
          case LARGE_FRAME_LOSS -> Action.CHECK_PATH;
        };
    if (kind == VoterFault.Kind.BLOCKED_LOOP) {
      advice.expect(ProblemKind.NOT_REPLICATING);
    }
    advice.effects.put(
        remedy,
        () -> {
          advice.effects.remove(remedy);
          cure.run();
        });
    advice.follow(problem -> true);
    // A fault that no leader sees gets no advice.
    advice.effects.getOrDefault(remedy, () -> {}).run();
  }
}
