// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Sleeping groups over the real WAL and Netty. With {@code -Dsleep.groups=10000
 * -Dsleep.idleSeconds=20} it is also the measurement of their idle CPU time.
 */
@Tag("slow")
@Timeout(600)
@Isolated("measures the CPU time of the JVM")
class SleepingGroupsTest {
  private static final int GROUPS = Integer.getInteger("sleep.groups", 30);
  private static final int IDLE_SECONDS = Integer.getInteger("sleep.idleSeconds", 0);

  private static final int BATCH = 250;

  private final List<Server> servers = new ArrayList<>();

  private static final class Server implements MetricVisitor {
    final List<RaftNode<Long>> nodes = new ArrayList<>();
    final RaftHost host;
    final HostThreads threads;
    LongSupplier sleeping;

    Server(long id, Path directory, Members members) throws IOException {
      WalConfig wal = WalConfig.of(directory).withSegmentBytes(4 << 20);
      host =
          RaftHost.manualBuilder(HostThreads.clock())
              .foundWithoutOrder(true)
              .storage(Wal.openOrFormat(wal, members.clusterId("sleep"), id, new SecureRandom()))
              .transport(NettyTransport.builder().bind(members.addresses().get(id)).build())
              .build();
      host.metrics().visit(this);
      threads = HostThreads.start(host, "host" + id);
    }

    @Override
    public void gauge(Metric metric, LongSupplier value) {
      if (metric.name().equals("groups_sleeping")) {
        sleeping = value;
      }
    }

    @Override
    public void counter(Metric metric, LongSupplier value) {}

    @Override
    public void histogram(Metric metric, HostMetrics.Histogram values) {}
  }

  @AfterEach
  void close() {
    servers.forEach(server -> server.threads.close());
  }

  @Test
  void groupsSleepFailOverAndSleepAgain(@TempDir Path root) throws Exception {
    Members members =
        Members.of(
            "1=" + FreePorts.address(), "2=" + FreePorts.address(), "3=" + FreePorts.address());
    for (long id = 1; id <= 3; id++) {
      servers.add(new Server(id, root.resolve("m" + id), members));
    }
    for (Server server : servers) {
      server.host.start();
    }
    for (int first = 1; first <= GROUPS; first += BATCH) {
      addGroups(first, Math.min(GROUPS, first + BATCH - 1), members);
      // Few groups are awake at a time, as in a service that has grown.
      int earlier = first - BATCH;
      await(() -> servers.get(0).sleeping.getAsLong() >= earlier);
    }
    awaitSleep("the last was added");
    assertThat(servers.get(0).nodes.get(0).propose(Counter.add(5)).get()).isEqualTo(5);

    // No transfer of leadership, as in a crash.
    Server crashed = servers.remove(2);
    RunningHost.of(crashed.host).abort(new IOException("injected"), Runnable::run);
    crashed.threads.close();
    awaitSleep("the loss of a host");
    assertThat(servers.get(1).nodes.get(0).propose(Counter.add(2)).get()).isEqualTo(7);
  }

  private void addGroups(long first, long last, Members members) {
    List<Runnable> results = new ArrayList<>();
    for (long group = first; group <= last; group++) {
      for (Server server : servers) {
        CompletableFuture<RaftNode<Long>> added =
            server.host.groupAsync(group, new Counter(), members);
        results.add(() -> server.nodes.add(added.join()));
      }
    }
    results.forEach(Runnable::run);
  }

  private void awaitSleep(String after) throws InterruptedException {
    long start = System.nanoTime();
    await(() -> isAllLedAndAsleep());
    if (IDLE_SECONDS > 0) {
      double seconds = (System.nanoTime() - start) / 1e9;
      long before = cpuNanos();
      Thread.sleep(IDLE_SECONDS * 1_000L);
      double percent = (cpuNanos() - before) / 1e7 / IDLE_SECONDS / servers.size();
      System.out.printf(
          "%d groups asleep %.1f s after %s; then %.2f %% of a core per host%n",
          GROUPS, seconds, after, percent);
      assertThat(percent).isLessThan(5);
    }
  }

  private boolean isAllLedAndAsleep() {
    return servers.stream().allMatch(server -> server.sleeping.getAsLong() == GROUPS)
        && servers.stream()
                .flatMap(server -> server.nodes.stream())
                .filter(node -> node.status().role() == RoleType.LEADER)
                .count()
            == GROUPS;
  }

  /** Of all Java threads. */
  private static long cpuNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return Arrays.stream(threads.getAllThreadIds())
        .map(id -> Math.max(0, threads.getThreadCpuTime(id)))
        .sum();
  }
}
