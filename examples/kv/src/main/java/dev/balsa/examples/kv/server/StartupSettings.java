// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.server.membership.Url;
import dev.balsa.examples.kv.server.memory.MemoryBudget;
import dev.balsa.examples.kv.server.request.Quota;
import dev.balsa.examples.kv.settings.FeatureGate;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.netty.NettyTransport;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the settings that depend on the machine or the cluster, when a member starts. */
@NullMarked
final class StartupSettings {
  private static final Logger log = LoggerFactory.getLogger(KvMember.class);

  private StartupSettings() {}

  static NettyTransport.Builder peerListeners(MemberConfig config) throws StartException {
    List<String> urls = new ArrayList<>(List.of(config.listenPeerUrl()));
    urls.addAll(config.options().morePeerUrls());
    Url first = Url.parse(urls.get(0));
    NettyTransport.Builder peers = NettyTransport.builder().bind(first.hostAndPort());
    urls.stream().skip(1).forEach(url -> peers.alsoBind(Url.parse(url).hostAndPort()));
    if (first.socket() != null) {
      // Removes stale socket files.
      Listener.allOf("--listen-peer-urls", urls);
      peers.unixSockets();
    }
    return peers;
  }

  /** As in etcd, a member that cannot reach the others starts unchecked. */
  static void checkBeforeServing(MemberConfig config, MachineParts parts) throws StartException {
    try {
      parts.corruptionCheck.verify().get(config.requestTimeout().toMillis(), TimeUnit.MILLISECONDS);
      log.info("initial corruption check passed");
    } catch (TimeoutException e) {
      log.warn("initial corruption check skipped: no majority has answered in time");
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new StartException(
          "initial corruption check found data inconsistency with peers: " + cause.getMessage(),
          cause);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("interrupted", e);
    }
  }

  static Limits limits(MemberConfig config, MemoryBudget budget) {
    Limits limits = config.options().limits();
    if (limits.maxRequestBytes() <= budget.maxWriteBytes()) {
      return limits;
    }
    log.warn(
        "--max-request-bytes {} does not fit in {} MiB of usable heap; using {}. Raise -Xmx in"
            + " BALSA_JAVA_OPTS",
        limits.maxRequestBytes(),
        budget.heapBytes() >> 20,
        budget.maxWriteBytes());
    return limits.withMaxRequestBytes(budget.maxWriteBytes());
  }

  /** A quota that the heap cannot hold is lowered, not refused: etcd's usual flags must start. */
  static Quota quota(MemberConfig config, MemoryBudget budget, KvMachine machine) {
    long bytes = Math.min(config.quotaBytes(), budget.maxQuotaBytes());
    if (bytes < config.quotaBytes()) {
      log.warn(
          "a quota of {} bytes (--quota-backend-bytes) does not fit in {} MiB of usable heap; using"
              + " {} bytes. For a larger store raise -Xmx in BALSA_JAVA_OPTS, and the container's"
              + " memory limit with it",
          config.quotaBytes(),
          budget.heapBytes() >> 20,
          bytes);
    }
    return new Quota(machine, bytes, budget.storeHeapBytes());
  }

  /** Two heartbeat intervals, so that each heartbeat renews the lease in time. */
  static LeaseReads leaseReads(MemberConfig config) {
    return config.options().gates().contains(FeatureGate.LEASE_READS)
        ? LeaseReads.ofMillis(Math.min(2 * config.heartbeat().toMillis(), 10_000))
        : LeaseReads.OFF;
  }
}
