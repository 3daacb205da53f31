// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.shard.Shards;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of a member whose settings name it as the only founder, although its cluster has grown. On
 * an empty disk it would elect itself, and acknowledge writes that the cluster never gets. It can
 * know that only while it still has its data.
 *
 * <p><b>Threads.</b> Safe for any thread. It checks on the JDK's timer thread, and never blocks.
 */
@NullMarked
final class SoleFounder {
  private static final Logger LOG = LoggerFactory.getLogger(SoleFounder.class);
  private static final long CHECK_SECONDS = 1;

  private volatile @Nullable RaftHost watched;

  /** Called only for a host that has such settings. */
  void watch(RaftHost host, String remedy) {
    watched = host;
    warnOnceGrown(host, remedy, host.terminated());
  }

  private void warnOnceGrown(RaftHost host, String remedy, CompletableFuture<?> terminated) {
    if (hasGrown()) {
      LOG.warn(
          "member {} is set up as the only founder, but its cluster has other members. After a disk loss it would found a second cluster, whose writes are lost. {}, and restart it",
          host.self().id(),
          remedy);
    } else if (!terminated.isDone()) {
      CompletableFuture.delayedExecutor(CHECK_SECONDS, TimeUnit.SECONDS, Runnable::run)
          .execute(() -> warnOnceGrown(host, remedy, terminated));
    }
  }

  /** Looks at the catalog, or else the only group. */
  private boolean hasGrown() {
    RaftHost host = watched;
    return host != null
        && host.find(Shards.CATALOG_GROUP).or(() -> host.find(1)).stream()
            .flatMap(node -> node.status().membership().members().stream())
            .anyMatch(member -> member.id() != host.self().id());
  }

  void visitMetrics(MetricVisitor visitor) {
    String help = "1 if this member of a grown cluster would found a new one after a disk loss";
    visitor.gauge(
        new Metric(Metric.Kind.GAUGE, "sole_founder_at_risk", "members", help),
        () -> hasGrown() ? 1 : 0);
  }
}
