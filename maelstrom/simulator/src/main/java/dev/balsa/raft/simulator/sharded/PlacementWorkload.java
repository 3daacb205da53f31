// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The operator: creates, moves and deletes shards without waiting for earlier calls, and replaces a
 * host.
 */
@NullMarked
final class PlacementWorkload {
  /** The shards that were created and are not being deleted. */
  final List<Long> live = new ArrayList<>();

  /** The host that is replaced by the last one. */
  final long leaving;

  private final Deployment<?> world;
  private final AdminClient admin;
  private final SeededRandom random;
  private long lastShard;
  private boolean isStopped;

  PlacementWorkload(Deployment<?> world, AdminClient admin) {
    this.world = world;
    this.admin = admin;
    this.random = world.random.fork("placement");
    this.leaving = random.between(1, Deployment.HOSTS - 1);
  }

  void setUp(int count) {
    addHost(
        Deployment.HOSTS - 1,
        () -> {
          while (lastShard < count) {
            long id = ++lastShard;
            Set<Long> hosts = drawHosts(Deployment.HOSTS - 1);
            admin.insist(Event.CREATE, id, shards -> shards.create(id, hosts), () -> live.add(id));
          }
        });
  }

  void start(long millis) {
    loop();
    admin.after(
        random.between(0, millis / 3),
        "add a host",
        () ->
            addHost(
                Deployment.HOSTS,
                () ->
                    admin.after(
                        random.between(0, 2 * millis / 3), "drain a host", this::drainAndRemove)));
  }

  void stop() {
    isStopped = true;
  }

  /** Whether every founder of every group has taken part, so that one of them may lose its disk. */
  boolean isFullyReplicated() {
    return world.placements.of(Shards.CATALOG_GROUP).isBound()
        && world.servers.stream()
            .allMatch(
                server ->
                    server.isRetired
                        || (server.process != null
                            && server.process.host().storedGroups().stream()
                                .allMatch(
                                    group ->
                                        world.placements.of(group).isBound()
                                            && !world.placements.of(group).members().isEmpty())));
  }

  private void addHost(long id, Runnable next) {
    world.after(random.between(0, 200), world.server(id)::start);
    admin.insist(Event.ADD_HOST, id, shards -> shards.addHost(id, World.addressOf(id)), next);
  }

  private void drainAndRemove() {
    admin.insist(
        Event.DRAIN,
        leaving,
        shards -> shards.drain(leaving),
        () ->
            admin.insist(
                Event.REMOVE_HOST,
                leaving,
                shards -> shards.removeHost(leaving),
                this::retireWhenRemoved));
  }

  private void retireWhenRemoved() {
    if (world.placements.of(Shards.CATALOG_GROUP).contains(leaving)) {
      admin.after(100, "the removal of host " + leaving, this::retireWhenRemoved);
    } else {
      world.server(leaving).retire();
    }
  }

  private Set<Long> drawHosts(int highest) {
    Set<Long> hosts = new TreeSet<>();
    while (hosts.size() < Deployment.REPLICAS) {
      hosts.add(random.between(1, highest));
    }
    return hosts;
  }

  private void loop() {
    if (isStopped) {
      return;
    }
    long shard = Deployment.pick(live, random);
    if (random.oneIn(12)) {
      create();
    } else if (random.oneIn(20) && live.size() > 1) {
      live.remove(Long.valueOf(shard));
      world.placements.doomed.add(shard);
      admin.insist(Event.DELETE, shard, shards -> shards.delete(shard), () -> {});
    } else {
      move(Event.MOVE, shard, drawHost(shard, true), drawHost(shard, false));
    }
    world.after(random.logUniform(16, 2_000), this::loop);
  }

  private void create() {
    long id = ++lastShard;
    Set<Long> hosts = drawHosts(Deployment.HOSTS);
    admin.once(
        "create " + id + " on " + hosts,
        shards -> shards.create(id, hosts),
        failure -> {
          if (failure.isEmpty()) {
            world.count(Event.CREATE, 0);
            live.add(id);
          }
        });
  }

  /** Sometimes a host that does not fit, which the library must refuse. */
  private long drawHost(long shard, boolean isMember) {
    long host;
    do {
      host = random.between(1, Deployment.HOSTS);
    } while (world.placements.of(shard).contains(host) != isMember && !random.oneIn(20));
    return host;
  }

  private void move(Event kind, long shard, long from, long to) {
    admin.once(
        "move " + shard + " from " + from + " to " + to,
        shards -> shards.move(shard, from, to),
        failure -> {
          if (failure.isEmpty()) {
            world.count(kind, 0);
            if (!isStopped && random.oneIn(3)) {
              move(Event.MOVE_BACK, shard, to, from);
            }
          } else if (failure.get() instanceof ShardException e
              && e.reason() == ShardException.Reason.CANCELLED) {
            world.count(Event.CANCEL_MOVE, 0);
          }
        });
    if (random.oneIn(3)) {
      String name = "cancel the move of " + shard;
      admin.after(
          random.logUniform(4, 500),
          name,
          () -> admin.once(name, shards -> shards.cancelMove(shard), failure -> {}));
    }
  }
}
