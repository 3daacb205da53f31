// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The calls that change the number of a shard's replicas, or of the catalog's voters.
 *
 * <p><b>Threads.</b> Any; the steps run on the {@link Dispatcher}.
 */
@NullMarked
record Resizing(Cluster cluster, Administration calls) {
  CompletableFuture<ShardInfo> resize(long id, List<Long> hosts) {
    Catalog catalog = cluster.catalog();
    return calls.withInventory(
        task -> {
          Placement shard = catalog.live(id);
          List<Long> before = shard.replicas();
          requireHosts("shard " + id, hosts);
          cluster.requireNotLost(id);
          if (shard.phase() != Phase.CANCELLING && catalog.destination(id).equals(hosts)) {
            task.mayHaveEffect = true;
            awaitEnd(task, id, before, hosts);
            return;
          }
          catalog.requireIdle(id);
          List<Long> added = without(hosts, before);
          calls.whenReachable(
              task,
              id,
              Stream.concat(before.stream(), added.stream()).toList(),
              () ->
                  cluster.hasQuorum(id, before)
                      && cluster.hasQuorum(id, hosts)
                      && cluster.unreachable(added).isEmpty(),
              () ->
                  ReplicaHealth.whenRemovable(
                      cluster,
                      task,
                      id,
                      before,
                      hosts,
                      health ->
                          calls.propose(
                              task,
                              new Change.Resize(
                                  id, before, steps(without(before, hosts), added, health)),
                              none -> awaitEnd(task, id, before, hosts))));
        });
  }

  /** Unreachable and unhealthy hosts leave first, so that every step has a quorum. */
  private static List<Placement.Move> steps(
      List<Long> removed, List<Long> added, ReplicaHealth health) {
    Comparator<Long> worstFirst =
        Comparator.<Long, Boolean>comparing(health.cluster().host()::isReachable)
            .thenComparing(health::isHealthy);
    List<Long> sources = removed.stream().sorted(worstFirst).toList();
    List<Placement.Move> steps = new ArrayList<>();
    for (int i = 0; i < Math.max(sources.size(), added.size()); i++) {
      steps.add(
          new Placement.Move(
              i < sources.size() ? sources.get(i) : 0, i < added.size() ? added.get(i) : 0, 0));
    }
    return steps;
  }

  private void awaitEnd(
      Dispatcher.Task<ShardInfo> task, long id, List<Long> before, List<Long> hosts) {
    Catalog catalog = cluster.catalog();
    task.await(
        id,
        () -> catalog.live(id).phase() == Phase.READY,
        () -> {
          ShardInfo now = cluster.describe(id);
          if (!now.replicas().equals(hosts)) {
            String detail =
                "the resize to hosts %s was cancelled or overtaken; shard %s was on hosts %s and is on hosts %s. %s"
                    .formatted(hosts, id, before, now.replicas(), now.problem())
                    .strip();
            throw now.replicas().equals(before)
                ? new ShardException(Reason.CANCELLED, detail)
                : new OutcomeUnknownException(detail);
          }
          Founding founding = catalog.inventory(id).configuration().founding();
          recordSize(task, id, founding, hosts.size(), () -> calls.completeWhenClean(task, id));
        });
  }

  CompletableFuture<@Nullable Void> setCatalogVoters(List<Long> hosts) {
    return calls.<@Nullable Void>withInventory(
        (Dispatcher.Task<@Nullable Void> task) -> {
          requireHosts("the catalog", hosts);
          List<Long> added = hosts.stream().filter(id -> !cluster.members().isVoter(id)).toList();
          calls.whenReachable(
              task,
              ShardConstants.CATALOG_GROUP,
              hosts,
              () -> cluster.hasQuorum(hosts) && cluster.unreachable(added).isEmpty(),
              () ->
                  ReplicaHealth.whenRemovable(
                      cluster,
                      task,
                      ShardConstants.CATALOG_GROUP,
                      cluster.voters(),
                      hosts,
                      health ->
                          calls.propose(
                              task, new Change.PinVoters(), none -> changeVoters(task, hosts))));
        });
  }

  private void changeVoters(Dispatcher.Task<@Nullable Void> task, List<Long> hosts) {
    recordSize(
        task,
        ShardConstants.CATALOG_GROUP,
        cluster.members().founding(),
        hosts.size(),
        () -> calls.changeMembers(task, cluster.timeout(), members -> toVoters(members, hosts)));
  }

  /** Lets the diagnosis distinguish a size that was chosen from one that a recovery has left. */
  private void recordSize(
      Dispatcher.Task<?> task, long id, Founding founding, int voters, Runnable next) {
    ChosenSizes sizes = cluster.catalog().sizes;
    // Taking all hosts that are left is no choice: the group should grow when more are added.
    boolean isChoice =
        sizes.byGroup().containsKey(id)
            || voters
                < cluster.hostIds().stream()
                    .filter(
                        host ->
                            cluster.host().isReachable(host)
                                && !cluster.catalog().draining.contains(host))
                    .count();
    if (isChoice
        && Founding.generationOf(founding.index()) > 0
        && !sizes.with(id, voters).equals(sizes)) {
      calls.propose(task, new Change.ChooseSize(id, voters), none -> next.run());
    } else {
      next.run();
    }
  }

  private static MembershipChange toVoters(Membership members, List<Long> hosts) {
    MembershipChange change = MembershipChange.none();
    for (Member member : members.members()) {
      boolean votes = members.voters().contains(member.id());
      if (votes != hosts.contains(member.id())) {
        change = votes ? change.demote(member.id()) : change.promote(member.id());
      }
    }
    return change;
  }

  private void requireHosts(String group, List<Long> hosts) {
    if (hosts.isEmpty()) {
      throw Catalog.invalid(group + " needs at least one of the hosts " + cluster.hostIds());
    }
    hosts.forEach(cluster::requireHost);
  }

  private static List<Long> without(List<Long> hosts, List<Long> others) {
    return hosts.stream().filter(host -> !others.contains(host)).toList();
  }
}
