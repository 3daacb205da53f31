// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.fault.Victims;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** Gives a shard one to five replicas, or the catalog as many voters, and soon three again. */
@NullMarked
final class ResizeWorkload {
  /** While a group may be shrinking below three voters, no disk can be spared. */
  boolean isShrinking;

  boolean isResizing;

  private final Deployment<?> world;
  private final SeededRandom random;

  ResizeWorkload(Deployment<?> world) {
    this.world = world;
    this.random = world.chance().fork("resize");
  }

  void schedule() {
    world.after(random.between(200, 8_000), this::resize);
  }

  private void resize() {
    if (!world.isOpen()) {
      return;
    } else if (world.rewinding != 0) {
      world.marks().withhold(Withheld.RESIZE);
      schedule();
      return;
    }
    isResizing = true;
    long group =
        random.oneIn(3) ? Shards.CATALOG_GROUP : Deployment.pick(world.operator.live, random);
    int least = world.marks().allows(world.isWhole(), Withheld.RESIZE) ? 1 : Deployment.REPLICAS;
    int size = (int) random.between(least, Deployment.HOSTS);
    Set<Long> hosts =
        DrillOperator.idsOf(
            Victims.<Server<?>>shuffled(world, random).stream().limit(size).toList());
    isShrinking = size < Deployment.REPLICAS;
    world.placements.allow(group, Math.min(size, Deployment.REPLICAS));
    String name = "resize " + group + " to " + hosts;
    world.admin.once(
        name,
        shards -> place(shards, group, hosts),
        failure ->
            world.admin.after(
                random.logUniform(16, 2_000), name, () -> restore(group, this::onRestored)));
  }

  private void onRestored() {
    isShrinking = false;
    isResizing = false;
    schedule();
  }

  /** To the first hosts that stay, since a shard that is on every host cannot be drained. */
  void restore(long group, Runnable next) {
    Set<Long> hosts = new TreeSet<>();
    LongStream.range(1, Deployment.HOSTS)
        .filter(host -> host != world.operator.leaving)
        .forEach(hosts::add);
    world.admin.insist(
        group == Shards.CATALOG_GROUP ? ShardEvent.CATALOG_VOTERS : ShardEvent.RESIZE,
        group,
        shards ->
            world.placements.doomed.contains(group)
                ? CompletableFuture.allOf()
                : place(shards, group, hosts),
        next);
  }

  private CompletableFuture<?> place(Shards<?, ?, ?> shards, long group, Set<Long> hosts) {
    return group == Shards.CATALOG_GROUP
        ? world.steps.setCatalogVoters(shards, hosts)
        : shards.resize(group, hosts);
  }
}
