// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * The operator's orders to found the cluster. They go to waiting founders, also to several at once,
 * until a leader has bound a member to its directory. After that no emptied founder gets one.
 */
@NullMarked
public final class FoundingOperator {
  private final Cluster<?> cluster;
  private final SeededRandom chance;
  private boolean isDue = true;
  private boolean isCareless;

  FoundingOperator(Cluster<?> cluster) {
    this.cluster = cluster;
    this.chance = cluster.chance().fork("orders");
  }

  /** The hosts that start from now on are a new cluster, such as a restored one. */
  public void expectNewCluster() {
    isDue = true;
  }

  /** Orders every waiting founder for ever, as an init step in a start script would. */
  public void becomeCareless() {
    isCareless = true;
  }

  /** Whether the cluster has yet to be founded. */
  public boolean isDue() {
    return isDue;
  }

  public boolean isCareless() {
    return isCareless;
  }

  void onStarted(Machine machine, RaftHost host) {
    if (isDue || isCareless) {
      machine.later(chance.between(0, cluster.timeouts(1)), () -> maybeOrder(machine, host));
    }
  }

  private void maybeOrder(Machine machine, RaftHost host) {
    var waiting =
        host.runningGroups().stream()
            .sorted()
            .flatMap(group -> host.find(group).stream())
            .filter(node -> node.condition().has(Limit.NOT_FOUNDED))
            .findFirst();
    if (waiting.isEmpty() || !(isDue || isCareless)) {
      // A group that is added while the host runs may be its first.
      if (host.runningGroups().isEmpty()) {
        onStarted(machine, host);
      }
      return;
    }
    // Some orders end in the middle of their election.
    long nanos = chance.between(cluster.timeouts(1), cluster.timeouts(12));
    cluster.trace().note("order", machine.id(), "group " + waiting.get().group());
    var _ = waiting.get().found(Duration.ofNanos(nanos));
    machine.later(nanos, () -> onStarted(machine, host));
  }

  /** The watch's view is still that of before. */
  void onConfigured(Watch watch, Membership next) {
    isDue &=
        !(watch.view().isLeader() && !hasBinding(watch.view().membership()) && hasBinding(next));
  }

  private static boolean hasBinding(Membership membership) {
    return membership.members().stream().anyMatch(each -> each.memberId().incarnation() != 0);
  }
}
