// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.shard.UnexpectedReplica;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.fault.Victims;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * The operator: creates, moves and deletes shards without waiting for earlier calls, and replaces a
 * host.
 */
@NullMarked
final class PlacementWorkload {
  private static final String PLANNED_ADD = "add a host";
  private static final String PLANNED_DRAIN = "drain a host";

  /** The shards that were created and are not being deleted. */
  final List<Long> live = new ArrayList<>();

  /** The host that is replaced by the last one. */
  final long leaving;

  /** Off while a drill may need an unexpected replica. */
  boolean discardsCopies = true;

  /** The shards that the catalog did not list when they were to be deleted. */
  private final Set<Long> notFound = new TreeSet<>();

  private final Deployment<?> world;
  private final AdminClient admin;
  private final SeededRandom random;
  private long lastShard;
  private boolean isStopped;
  private boolean hasLeft;

  PlacementWorkload(Deployment<?> world, AdminClient admin) {
    this.world = world;
    this.admin = admin;
    this.random = world.chance().fork("placement");
    this.leaving = random.between(1, Deployment.HOSTS - 1);
  }

  void setUp(int count) {
    addHost(
        Deployment.HOSTS - 1,
        () -> {
          while (lastShard < count) {
            long id = ++lastShard;
            Set<Long> hosts = drawHosts(Deployment.HOSTS - 1);
            admin.insist(
                ShardEvent.CREATE, id, shards -> shards.create(id, hosts), () -> live.add(id));
          }
        });
  }

  void start(long millis) {
    discardKeptReplicas(List.of());
    loop();
    admin.after(
        random.between(0, millis / 3),
        PLANNED_ADD,
        () ->
            addHost(
                Deployment.HOSTS,
                () ->
                    admin.after(
                        random.between(0, 2 * millis / 3), PLANNED_DRAIN, this::drainAndRemove)));
  }

  /** Whether the time for adding or draining a host has yet to come. */
  boolean hasPlannedCall() {
    return admin.unfinished.contains(PLANNED_ADD) || admin.unfinished.contains(PLANNED_DRAIN);
  }

  void stop() {
    isStopped = true;
  }

  /** Discards what two listings in a row show, so that the library has had time for its proof. */
  private void discardKeptReplicas(List<UnexpectedReplica> before) {
    List<UnexpectedReplica> now = new ArrayList<>();
    for (Server<?> server : world.members()) {
      ShardProgram<?, ?, ?> process = server.program();
      if (process != null && discardsCopies) {
        process.<List<UnexpectedReplica>>call(
            () -> process.shards().unexpectedReplicas(),
            (found, failure) -> {
              if (failure == null) {
                now.addAll(found);
                found.stream().filter(before::contains).forEach(each -> maybeDiscard(server, each));
              }
            });
      }
    }
    world.after(4_000, () -> discardKeptReplicas(now));
  }

  private void maybeDiscard(Server<?> server, UnexpectedReplica replica) {
    ShardProgram<?, ?, ?> process = server.program();
    if (process != null
        && replica.host() == server.id()
        && !replica.reason().startsWith("no leader")) {
      world.marks().on(Excuse.COPY_DISCARDED);
      world.deletions(replica.shard()).forget(server.id());
      world.placements.discarded.add(replica);
      world.note("discard", server.id(), replica.toString());
      process.call(
          () ->
              process
                  .shards()
                  .discardReplica(replica.shard(), replica.host())
                  .thenApply(done -> true),
          (done, failure) -> {});
    }
  }

  private void addHost(long id, Runnable next) {
    world.after(random.between(0, 200), world.member(id)::start);
    admin.insist(
        ShardEvent.ADD_HOST, id, shards -> shards.addHost(id, Cluster.addressOf(id)), next);
  }

  private void drainAndRemove() {
    if (world.isDrill) {
      return;
    }
    world.zones.checker.onDrainBegun(leaving);
    admin.insist(
        ShardEvent.DRAIN,
        leaving,
        shards -> shards.drain(leaving),
        () ->
            admin.insist(
                ShardEvent.REMOVE_HOST,
                leaving,
                shards -> shards.removeHost(leaving),
                this::retireWhenRemoved));
  }

  boolean isRemoved(long host) {
    return host == leaving && hasLeft;
  }

  private void retireWhenRemoved() {
    if (world.placements.of(Shards.CATALOG_GROUP).contains(leaving)) {
      admin.after(100, "the removal of host " + leaving, this::retireWhenRemoved);
    } else {
      hasLeft = true;
      world.zones.checker.onRetired();
      world.member(leaving).retire();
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
      create(++lastShard, drawHosts(Deployment.HOSTS));
    } else if (random.oneIn(20)
        && shard != world.rewinding
        && lasting().stream().anyMatch(id -> id != shard)) {
      delete(shard, () -> {});
    } else {
      move(ShardEvent.MOVE, shard, drawHost(shard, true), drawHost(shard, false));
    }
    world.after(random.logUniform(16, 2_000), this::loop);
  }

  /** The live shards that were not created for the time of a fault; at least one. */
  List<Long> lasting() {
    return live.stream().filter(id -> !world.placements.sizes.containsKey(id)).toList();
  }

  void delete(long shard, Runnable next) {
    live.remove(Long.valueOf(shard));
    world.placements.doomed.add(shard);
    admin.insist(ShardEvent.DELETE, shard, shards -> shards.delete(shard), next);
  }

  /** A shard id that has not been used, for a shard that stays. */
  long newLastingShard() {
    return ++lastShard;
  }

  /** A shard id that has not been used, for so many replicas. */
  long newShard(int replicas) {
    world.placements.sizes.put(++lastShard, replicas);
    return lastShard;
  }

  /**
   * Creates so many shards on the same one to five hosts. Returns what deletes them, since one that
   * is on every host cannot be drained.
   */
  Runnable createForAWhile(long count, SeededRandom own) {
    List<Server<?>> candidates = Victims.<Server<?>>shuffled(world, own);
    Set<Long> hosts =
        DrillOperator.idsOf(candidates.stream().limit(own.between(1, Deployment.HOSTS)).toList());
    List<Long> ids = new ArrayList<>();
    while (ids.size() < count) {
      long id = newShard(hosts.size());
      create(id, hosts);
      ids.add(id);
    }
    return () -> ids.forEach(this::deleteIfCreated);
  }

  private void create(long id, Set<Long> hosts) {
    admin.once(
        "create " + id + " on " + hosts,
        shards -> shards.create(id, hosts),
        failure -> {
          if (failure.isEmpty() && !world.placements.doomed.contains(id)) {
            world.count(ShardEvent.CREATE, 0);
            live.add(id);
          } else if (failure.filter(PlacementWorkload::mayHaveEffect).isPresent()) {
            deleteIfCreatedLate(id);
          }
        });
  }

  private static boolean mayHaveEffect(Throwable failure) {
    return !(failure instanceof RaftException known) || known.mayHaveEffect();
  }

  /** A create with an unknown outcome can take effect after {@link #deleteIfCreated} has looked. */
  private void deleteIfCreatedLate(long id) {
    if (notFound.contains(id) && !world.placements.of(id).members().isEmpty()) {
      delete(id, () -> {});
    } else {
      world.after(1_000, () -> deleteIfCreatedLate(id));
    }
  }

  private void deleteIfCreated(long id) {
    if (admin.unfinished.stream().anyMatch(call -> call.startsWith("create " + id + " "))) {
      admin.after(200, "the creation of " + id, () -> deleteIfCreated(id));
      return;
    }
    live.remove(Long.valueOf(id));
    world.placements.doomed.add(id);
    admin.insist(
        ShardEvent.DELETE,
        id,
        shards ->
            shards
                .list()
                .thenCompose(
                    all -> {
                      if (all.stream().anyMatch(shard -> shard.id() == id)) {
                        return shards.delete(id).thenApply(deleted -> true);
                      }
                      notFound.add(id);
                      return CompletableFuture.completedFuture(false);
                    }),
        () -> {});
  }

  /** Sometimes a host that does not fit, which the library must refuse. */
  private long drawHost(long shard, boolean isMember) {
    long host;
    do {
      host = random.between(1, Deployment.HOSTS);
    } while (world.placements.of(shard).contains(host) != isMember && !random.oneIn(20));
    return host;
  }

  private void move(ShardEvent kind, long shard, long from, long to) {
    admin.once(
        "move " + shard + " from " + from + " to " + to,
        shards -> world.steps.move(shards, shard, from, to),
        failure -> {
          if (failure.isEmpty()) {
            world.count(kind, 0);
            if (!isStopped && random.oneIn(3)) {
              move(ShardEvent.MOVE_BACK, shard, to, from);
            }
          } else if (failure.get() instanceof ShardException e
              && e.reason() == ShardException.Reason.CANCELLED) {
            world.count(ShardEvent.CANCEL_MOVE, 0);
          }
        });
    if (random.oneIn(3)) {
      boolean isAimed = random.oneIn(2);
      cancelLater(shard, to, isAimed ? 1 : random.logUniform(4, 500), isAimed ? 200 : 0);
    }
  }

  /**
   * Looks so many more times whether the target has been added, which a random delay seldom hits.
   */
  private void cancelLater(long shard, long to, long millis, int looks) {
    String name = "cancel the move of " + shard;
    admin.after(
        millis,
        name,
        () -> {
          if (looks > 0 && !world.placements.of(shard).contains(to)) {
            cancelLater(shard, to, millis, looks - 1);
          } else {
            admin.once(name, shards -> shards.cancelMove(shard), failure -> {});
          }
        });
  }
}
