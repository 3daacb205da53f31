// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Creates and deletes further groups on the members' hosts, in a run with a {@link Focus} and
 * without repair. They share log, transport and workers with the main group, whose checkers must
 * not notice. The sharded profiles cover the repair of several groups.
 */
@NullMarked
public final class Shards {

  private static final long HEALED_STEP_NANOS = 50_000_000;

  private final World<?> world;
  private final SeededRandom chance;
  private final boolean isEnabled;

  /** Deleted ones too: their tombstones are checked after each restart. */
  private final TreeMap<Long, Shard> shards = new TreeMap<>();

  Shards(World<?> world) {
    this.world = world;
    this.chance = world.chance().fork("shards");
    this.isEnabled = world.focus() != Focus.NONE && !world.repairs();
  }

  boolean isEnabled() {
    return isEnabled;
  }

  void begin() {
    if (isEnabled) {
      look();
    }
  }

  private void look() {
    // More often after the healing, so that the bound on recovery is not spent on waiting.
    world.schedule(
        chance.between(0, world.isOpen() ? world.focus().stepNanos : HEALED_STEP_NANOS),
        this::look);
    long existing = shards.values().stream().filter(shard -> !shard.isGone()).count();
    if (world.isOpen() && existing < world.focus().maxShards() && chance.oneIn(2)) {
      create();
    }
    shards.values().forEach(shard -> shard.advance());
  }

  private void create() {
    List<SimulatedMember<?>> hosts = new ArrayList<>(world.survivors());
    hosts.removeIf(host -> !world.isSound(host.id()));
    int size = chance.oneIn(12) ? (int) chance.between(1, 2) : 3;
    while (hosts.size() > size) {
      hosts.remove(chance.below(hosts.size()));
    }
    if (!hosts.isEmpty()) {
      long group = Observed.GROUP + 1 + shards.size();
      shards.put(group, new Shard(world, group, hosts));
    }
  }

  private Shard shard(long group) {
    return Objects.requireNonNull(shards.get(group));
  }

  void onTrace(long group, long member, TraceEvent event) {
    Shard shard = shard(group);
    shard.onTrace(shard.replicaAt(member), event);
  }

  Runnable writeCheck(long group, long member) {
    return shard(group).replicaAt(member).writeCheck();
  }

  /** Checks the history of every shard that has existed. */
  public void checkHistories() {
    shards.values().forEach(shard -> shard.history().check());
  }

  /** How many writes have succeeded in all shards. */
  public long writes() {
    return shards.values().stream().mapToLong(shard -> shard.history().writes()).sum();
  }

  /** How many reads have succeeded in all shards. */
  public long reads() {
    return shards.values().stream().mapToLong(shard -> shard.history().reads()).sum();
  }

  void onSend(long group, Message message) {
    shard(group).onSend(message);
  }

  /** Whether every shard serves on all its hosts, or is deleted on all. */
  public boolean haveRecovered() {
    return shards.values().stream().allMatch(Shard::hasRecovered);
  }

  /** The shards that have not recovered. */
  public String describeStuck() {
    StringBuilder text = new StringBuilder();
    shards.forEach(
        (group, shard) ->
            text.append(shard.hasRecovered() ? "" : "\ngroup " + group + " " + shard));
    return text.toString();
  }
}
