// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import dev.balsa.remote.races.IdMachine.Add;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sets up one real host on a simulated disk, with random options. It checks the host's callbacks,
 * and what the host leaves behind.
 */
final class HostFixture implements NodeListener {
  static final Members ALONE = Members.of("1=a:1");
  static final Members THREE = Members.of("1=a:1", "2=b:1", "3=c:1");

  private final Run run;
  private final SimulatedFileSystem disk = new SimulatedFileSystem();

  /** The term of each group that this host leads. */
  private final Map<Long, Long> readyTerms = new ConcurrentHashMap<>();

  private final AtomicLong aheadNanos = new AtomicLong();
  private ScheduledThreadPoolExecutor executor;
  private HostThreads threads;

  HostFixture(Run run) {
    this.run = run;
  }

  static NodeOptions options(Run run) {
    NodeOptions.Builder options = NodeOptions.builder().tick(Duration.ofMillis(20));
    if (run.maybe("log and apply on the loop", 8)) {
      options.logOnLoop(true).applyOnLoop(true);
    } else {
      if (run.maybe("preset with two apply threads", 3)) {
        options.preset().applyThreads(2);
      }
      options.loops(run.maybe("two loops", 4) ? 2 : 1);
    }
    return options
        .requestTimeout(Duration.ofSeconds(20))
        .snapshotEvery(run.maybe("frequent snapshots", 2) ? 3 : 1000)
        .trailingEntries(1)
        .entryCacheBytes(run.maybe("no entry cache", 3) ? 0 : 1 << 20)
        .seed(run.random.nextLong())
        .build();
  }

  static WalConfig walConfig(Run run, SimulatedFileSystem disk) {
    WalConfig config =
        WalConfig.of(Path.of("/data"), disk).withSectorBytes(512).withSegmentBytes(8192);
    return run.maybe("spare segments", 2)
        ? config.withSpareExecutor(task -> new Thread(task, "spare").start())
        : config;
  }

  private LogDirectory log() {
    return Wal.in(walConfig(run, disk), new Random(run.random.nextLong()));
  }

  RaftHostBuilder hostBuilder(long self) {
    return RaftHost.builder().foundWithoutOrder(true).self(self).storage(log()).listener(this);
  }

  RaftNodeBuilder<Object> nodeBuilder(long self) {
    return RaftNode.builder().foundWithoutOrder(true).self(self).storage(log()).listener(this);
  }

  TypedGroup<Add, Long, IdMachine> startAlone(IdMachine machine) throws IOException {
    return maybeWithLeases(
        nodeBuilder(1)
            .transport(ThreadedTransport.alone())
            .bootstrap(ALONE)
            .options(options(run))
            .loop(maybeExecutor())
            .startWith(machine, TypedGroup::of));
  }

  /** Starts a member on which {@link #advanceClock} works. End it with {@link #closeThreads}. */
  TypedGroup<Add, Long, IdMachine> startWithOwnClock(IdMachine machine) throws IOException {
    LogDirectory log = log();
    log.format(ALONE.clusterId(""), 1);
    RaftHost host =
        RaftHost.manualBuilder(() -> System.nanoTime() + aheadNanos.get())
            .foundWithoutOrder(true)
            .storage(log.open())
            .transport(ThreadedTransport.alone())
            .options(options(run))
            .listener(this)
            .build();
    TypedGroup<Add, Long, IdMachine> group = TypedGroup.of(host.group(1, machine, ALONE), machine);
    threads = HostThreads.start(host, "balsa-1", maybeExecutor());
    host.start();
    return maybeWithLeases(group);
  }

  /** The threads sleep by the system's clock, so this also makes every later timer that late. */
  void advanceClock(Duration time) {
    aheadNanos.addAndGet(time.toNanos());
  }

  /** From now on, a lost wake-up leaves its call waiting, because no tick makes up for it. */
  void suspendTimers() {
    advanceClock(Run.PROMPTLY.multipliedBy(2));
  }

  void closeThreads() {
    // After a lost wake-up, an orderly close would only wait for its timeout.
    boolean hasFailed = run.hasFailed();
    boolean isClosed = threads.close(hasFailed ? Duration.ZERO : Run.PROMPTLY);
    run.check(isClosed || hasFailed, "close waits for a timer");
  }

  /** The executor stands for Netty's thread, which can run the loop. */
  private ScheduledThreadPoolExecutor maybeExecutor() {
    executor = run.maybe("loop on an executor", 3) ? new ScheduledThreadPoolExecutor(1) : null;
    return executor;
  }

  private TypedGroup<Add, Long, IdMachine> maybeWithLeases(TypedGroup<Add, Long, IdMachine> group) {
    if (run.maybe("leases", 3)) {
      group.node().setLeaseReads(LeaseReads.ofMillis(1000));
    }
    return group;
  }

  void checkClosed(RaftHost host) throws ReflectiveOperationException {
    if (executor != null) {
      executor.shutdownNow();
    }
    CompletableFuture<?> end = host.terminated();
    run.check(end.isDone() && !end.isCompletedExceptionally(), "the host has not stopped cleanly");
    run.check(disk.openFiles() == 0, "files are left open");
    run.check(readyTerms.isEmpty(), "onLeaderLost is missing");
    HostContext context = RunningHost.of(host).context();
    for (RequestGate gate :
        List.of(context.gate, context.localReads, context.indexReads, context.waiters)) {
      run.check(gate.count() == 0 && gate.bytes() == 0, "a gate does not return to zero");
    }
  }

  @Override
  public void onLeaderReady(long group, long term) {
    run.check(readyTerms.put(group, term) == null, "onLeaderReady came twice");
  }

  @Override
  public void onLeaderLost(long group, long term) {
    run.check(readyTerms.remove(group, term), "onLeaderLost came without onLeaderReady");
  }

  @Override
  public void onGroupFailed(long group, Throwable cause) {
    run.fail("a group has failed", cause);
  }

  @Override
  public void onFatal(Throwable cause) {
    run.fail("the host has failed", cause);
  }
}
