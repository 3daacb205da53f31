// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.node.impl.RunningHost;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether replicas may leave a group. A quorum is not enough: a halted, odd or lagging
 * replica stores entries like any other, but is no copy of the state.
 *
 * <p><b>Threads.</b> Any, except for {@link #whenRemovable}.
 *
 * @param unhealthy by reachable host: what is wrong with its replica
 */
@NullMarked
record ReplicaHealth(Cluster cluster, long group, Map<Long, String> unhealthy) {
  private static final long RETRY_MILLIS = 250;

  static CompletableFuture<ReplicaHealth> of(Cluster cluster, long group, Set<Long> hosts) {
    return RunningHost.of(cluster.host())
        .unhealthyReplicas(group, hosts)
        .thenApply(found -> new ReplicaHealth(cluster, group, found));
  }

  /**
   * Goes on if the group may shrink or move from {@code before} to {@code after}. A replica gets a
   * request timeout to recover. A step of the {@link Dispatcher}.
   */
  static void whenRemovable(
      Cluster cluster,
      Dispatcher.Task<?> task,
      long group,
      List<Long> before,
      List<Long> after,
      Consumer<ReplicaHealth> next) {
    ReplicaHealth unknown = new ReplicaHealth(cluster, group, Map.of());
    if (after.containsAll(before)) {
      next.accept(unknown);
    } else {
      unknown.poll(task, before, after, cluster.timeout(), next);
    }
  }

  private void poll(
      Dispatcher.Task<?> task,
      List<Long> before,
      List<Long> after,
      BooleanSupplier timeout,
      Consumer<ReplicaHealth> next) {
    Set<Long> hosts = new TreeSet<>(before);
    if (group == ShardConstants.CATALOG_GROUP) {
      hosts.addAll(after); // its new voters have a replica already
    }
    task.then(
        of(cluster, group, hosts),
        health -> {
          String obstacle = health.obstacle(before, after);
          if (obstacle.isEmpty()) {
            next.accept(health);
          } else if (timeout.getAsBoolean()) {
            throw new ShardException(ShardException.Reason.NO_QUORUM, obstacle);
          } else {
            long retryAt = cluster.dispatcher().millis() + RETRY_MILLIS;
            task.await(
                Dispatcher.NO_SHARD,
                () -> cluster.dispatcher().millis() >= retryAt,
                () -> poll(task, before, after, timeout, next));
          }
        });
  }

  boolean isHealthy(long host) {
    return cluster.host().isReachable(host) && !unhealthy.containsKey(host);
  }

  /**
   * Why the hosts that are not in {@code after} may not leave; empty if they may. A healthy replica
   * leaves only if none that stays is unhealthy. Any other leaves if one that stays is healthy.
   */
  String obstacle(List<Long> before, List<Long> after) {
    List<Long> leaving = before.stream().filter(host -> !after.contains(host)).toList();
    String problems =
        after.stream()
            .filter(unhealthy::containsKey)
            .map(host -> "host " + host + ": " + unhealthy.get(host))
            .collect(Collectors.joining("; "));
    if (problems.isEmpty()
        || (leaving.stream().noneMatch(this::isHealthy)
            && after.stream().anyMatch(this::isHealthy))) {
      return "";
    }
    return "hosts %s cannot leave %s, because a replica that would remain is unhealthy (%s); repair that replica or move it away first"
        .formatted(
            leaving,
            group == ShardConstants.CATALOG_GROUP ? "the catalog" : "shard " + group,
            problems);
  }
}
