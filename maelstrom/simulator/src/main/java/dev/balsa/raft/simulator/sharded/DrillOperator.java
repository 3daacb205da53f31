// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.fault.Victims;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The steps that drills are made of. Each lets time pass until it has ended, or for 30 s at most.
 */
@NullMarked
final class DrillOperator {
  static final long PATIENCE_MILLIS = 30_000;

  private final Deployment<?> world;
  private final SeededRandom random;

  DrillOperator(Deployment<?> world, SeededRandom random) {
    this.world = world;
    this.random = random;
  }

  /** Ends the workload and its faults. Returns whether the cluster has settled. */
  boolean takeOver() {
    world.isDrill = true;
    world.close();
    world.operator.stop();
    world.clients.stop();
    require(
        await(() -> world.admin.unfinished.isEmpty() && world.clients.open == 0),
        "calls do not end: " + world.admin.unfinished);
    world.passMillis(3_000);
    return world.verdict().violation() == null;
  }

  boolean await(BooleanSupplier condition) {
    return world.await(PATIENCE_MILLIS * Deployment.MILLI, condition);
  }

  void require(boolean holds, String otherwise) {
    if (!holds) {
      StringBuilder text = new StringBuilder(otherwise);
      for (Server<?> server : world.members()) {
        if (!server.lastFailure.isEmpty()) {
          text.append("\n  host ").append(server.id()).append(' ').append(server.lastFailure);
        }
      }
      world.verdict().violated(Property.LIVENESS, text.toString());
    }
  }

  /** So many of the hosts that are not shut down, in random order. */
  List<Server<?>> anyHosts(long count) {
    return Victims.<Server<?>>shuffled(world, random).stream().limit(count).toList();
  }

  static Set<Long> idsOf(List<Server<?>> servers) {
    return new TreeSet<>(servers.stream().map(Server::id).toList());
  }

  /** How a call has ended. */
  enum Outcome {
    DONE,
    REFUSED,
    PENDING
  }

  /** Makes the call, again and again while its outcome is unknown or no leader takes it. */
  Outcome call(String name, AdminClient.Action action) {
    Outcome[] outcome = {Outcome.PENDING};
    long deadline = world.trueMillis() + PATIENCE_MILLIS;
    attempt(name, action, deadline, outcome);
    await(() -> outcome[0] != Outcome.PENDING);
    return outcome[0];
  }

  private void attempt(String name, AdminClient.Action action, long deadline, Outcome[] outcome) {
    world.admin.once(
        name,
        action,
        failure -> {
          if (failure.isEmpty()) {
            outcome[0] = Outcome.DONE;
          } else if (failure.get() instanceof ShardException) {
            outcome[0] = Outcome.REFUSED;
          } else if (world.trueMillis() < deadline) {
            world.after(200, () -> attempt(name, action, deadline, outcome));
          }
        });
  }

  /** The catalog's shards; empty if it does not answer. */
  Optional<List<ShardInfo>> list() {
    List<ShardInfo> shards = new ArrayList<>();
    Outcome outcome = call("list", each -> each.list().thenAccept(shards::addAll));
    return outcome == Outcome.DONE ? Optional.of(shards) : Optional.empty();
  }

  /** Creates a shard on these hosts and uses it; 0 if the library refuses that. */
  long createAndUse(List<Server<?>> hosts) {
    long id = world.operator.newShard(hosts.size());
    Outcome outcome =
        call("create " + id + " on " + idsOf(hosts), shards -> shards.create(id, idsOf(hosts)));
    require(
        outcome != Outcome.PENDING, "a create on running hosts neither succeeds nor is refused");
    if (outcome != Outcome.DONE) {
      return 0;
    }
    world.operator.live.add(id);
    for (int i = 0; i < 4; i++) {
      require(serves(id), "the new shard " + id + " does not serve");
    }
    return id;
  }

  /** Moves one of the shard's replicas to a host that has none. */
  Outcome moveAny(ShardInfo shard) {
    long from = Deployment.pick(shard.replicas(), random);
    return move(shard.id(), from, shard.replicas());
  }

  Outcome move(long shard, long from, Collection<Long> replicas) {
    return anyHosts(Deployment.HOSTS).stream()
        .map(Server::id)
        .filter(id -> !replicas.contains(id))
        .findFirst()
        .map(
            to ->
                call(
                    "move " + shard + " from " + from + " to " + to,
                    shards -> shards.move(shard, from, to)))
        .orElse(Outcome.REFUSED);
  }

  /** Whether a client's call succeeds. The shard's checker sees its result. */
  boolean serves(long shard) {
    world.clients.served.remove(shard);
    boolean[] isOpen = {false};
    return await(
        () -> {
          if (!isOpen[0] && !world.clients.served.contains(shard)) {
            isOpen[0] = true;
            world.clients.call(shard, () -> isOpen[0] = false);
          }
          return world.clients.served.contains(shard);
        });
  }

  /** Every shard that has not forfeited its data must serve it. */
  void requireServed(String when) {
    for (long shard : List.copyOf(world.operator.live)) {
      if (!world.checker(shard).isForfeited) {
        require(serves(shard), "shard " + shard + " has all its data, and does not serve " + when);
      }
    }
  }
}
