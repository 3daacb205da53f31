// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.shard.UnexpectedReplica;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * How every drill ends: the operator does what the manual says, and the cluster must become whole.
 */
@NullMarked
record Remedies(Deployment<?> world, DrillOperator operator, Backups backups) {
  private static final long CATALOG = Shards.CATALOG_GROUP;

  /** The last of a group's rounds has no faults. */
  private static final int ROUNDS = 3;

  /** {@code touched}: the groups that may need the operator. */
  void apply(Set<Long> touched, Runnable afterRecovery) {
    List<Long> shards = List.copyOf(world.operator.live);
    operator.require(
        Property.CONTAINMENT, RecoveryChecker.containment(shards, touched, operator::serves));
    if (touched.contains(CATALOG)) {
      recoverUntil(CATALOG, this::allFollowCatalog);
    }
    operator.require(
        touched.contains(CATALOG) ? Property.RECOVERABILITY : Property.CONTAINMENT,
        allFollowCatalog(),
        "the catalog does not serve on all hosts");
    operator.eventually(Property.INVENTORY, this::inventory);

    Set<Long> withData = new TreeSet<>(shards.stream().filter(this::hasData).toList());
    withData.stream()
        .filter(touched::contains)
        .forEach(shard -> recoverUntil(shard, () -> servesEverywhere(shard)));

    operator.eventually(
        Property.RECOVERABILITY,
        () -> RecoveryChecker.recoverability(operator.list(), withData, operator::serves));
    withData.forEach(shard -> world.checker(shard).requireKept());
    shards.stream()
        .filter(shard -> !withData.contains(shard))
        .forEach(backups.exists() ? this::restore : this::delete);
    afterRecovery.run();
    operator.eventually(Property.INVENTORY, this::inventory);
    makeWhole();
  }

  private boolean allFollowCatalog() {
    return world.members().stream()
        .allMatch(
            host ->
                operator.callOn(host, "read the catalog", shards -> shards.catalog().readIndex())
                    == DrillOperator.Outcome.DONE);
  }

  private List<String> inventory() {
    List<ShardInfo> catalog = operator.list();
    List<UnexpectedReplica> listed = operator.unexpected();
    List<String> problems = new ArrayList<>();
    for (Server<?> host : world.members()) {
      problems.addAll(
          host.isUp()
              ? RecoveryChecker.inventory(
                  catalog,
                  listed,
                  new RecoveryChecker.Host(
                      host.id(), host.host().storedGroups(), host.host().runningGroups()))
              : List.of("host " + host.id() + " is down"));
    }
    return problems;
  }

  private boolean hasData(long shard) {
    return world.members().stream().anyMatch(host -> host.hasEntriesOf(shard));
  }

  private boolean servesEverywhere(long shard) {
    return operator.serves(shard)
        && operator
            .info(shard)
            .filter(info -> info.replicas().stream().allMatch(host -> isGoneOrReads(host, shard)))
            .isPresent();
  }

  private boolean isGoneOrReads(long host, long shard) {
    Server<?> server = world.member(host);
    return server.hasStopped()
        || operator.await(
            () ->
                operator.callOn(
                        server,
                        "read " + shard,
                        shards -> shards.<Boolean>read(shard, machine -> true))
                    == DrillOperator.Outcome.DONE);
  }

  private void recoverUntil(long group, BooleanSupplier works) {
    for (int round = 1; round <= ROUNDS && !operator.briefly(works); round++) {
      Runnable calm = round < ROUNDS ? operator.beginFaults() : () -> {};
      if (group != CATALOG
          && operator
              .info(group)
              .filter(shard -> shard.phase() != ShardInfo.Phase.LOST)
              .isEmpty()) {
        reinstate(group);
      } else {
        recover(group);
      }
      calm.run();
    }
  }

  private void reinstate(long shard) {
    operator.unexpected().stream()
        .filter(copy -> copy.shard() == shard && !world.member(copy.host()).hasStopped())
        .max(Comparator.comparing(UnexpectedReplica::last))
        .ifPresent(
            copy ->
                operator.count(
                    ShardEvent.REINSTATE,
                    shard,
                    shards -> shards.reinstateReplica(shard, copy.host())));
  }

  private void recover(long group) {
    world.groups().allowRecoveries();
    // After a restore a group may have a leader that one replica contradicts. Either side will do.
    long source = world.isRewritten ? anyRunningReplica(group) : 0;
    operator.count(
        ShardEvent.RECOVER,
        group,
        shards -> shards.planRecovery(group, source).thenCompose(plan -> confirm(shards, plan)));
  }

  private long anyRunningReplica(long group) {
    return operator.anyHosts(Deployment.HOSTS).stream()
        .filter(
            host -> host.node(group).filter(node -> node.status().last().index() > 0).isPresent())
        .mapToLong(Server::id)
        .findFirst()
        .orElse(0);
  }

  /** The operator confirms only that hosts are stopped which are. */
  private CompletableFuture<?> confirm(Shards<?, ?, ?> shards, RecoveryPlan plan) {
    world.note("plan", plan.source(), plan.toString());
    return plan.unreachable().stream().allMatch(host -> world.member(host).hasStopped())
        ? shards.recover(plan)
        : CompletableFuture.failedFuture(
            new OutcomeUnknownException("a running host has not answered"));
  }

  private void restore(long shard) {
    for (int round = 1; round <= ROUNDS; round++) {
      Runnable calm = round < ROUNDS ? operator.beginFaults() : () -> {};
      backups.restoreShard(shard, round < ROUNDS);
      calm.run();
    }
    operator.require(
        Property.RECOVERABILITY,
        servesEverywhere(shard),
        "shard " + shard + " does not serve after its restore: " + world.admin.lastFailure);
  }

  private void delete(long shard) {
    world.operator.live.remove(Long.valueOf(shard));
    world.placements.doomed.add(shard);
    if (operator.info(shard).isPresent()) {
      operator.insist(ShardEvent.DELETE, shard, shards -> shards.delete(shard));
    }
  }

  /** Gives each shard three replicas on the hosts that are left, and creates one more. */
  private void makeWhole() {
    world.operator.discardsCopies = true;
    for (long shard : world.operator.live) {
      Set<Long> hosts = DrillOperator.idsOf(operator.anyHosts(Deployment.REPLICAS));
      world.placements.allow(shard, hosts.size());

      operator.insist(ShardEvent.RESIZE, shard, shards -> shards.resize(shard, hosts));
    }
    for (Server<?> host : world.allMachines()) {
      if (host.hasStopped() && !backups.hasFoundedCluster) {
        operator.insist(ShardEvent.REMOVE_HOST, host.id(), shards -> shards.removeHost(host.id()));
      }
    }
    operator.require(
        Property.RECOVERABILITY,
        operator.createAndUse(operator.anyHosts(Deployment.REPLICAS)) != 0,
        "no shard can be created");
    operator.eventually(
        Property.CONVERGENCE,
        new Convergence(world, world.operator.live, world.lastVersion)::problems);
    operator.require(
        Property.RECOVERABILITY,
        RecoveryChecker.containment(world.operator.live, Set.of(), operator::serves));
  }
}
