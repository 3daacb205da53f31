// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One seed: sets up the cluster, runs operations under faults, heals, and checks that all settles.
 */
@NullMarked
public final class ShardedRun<R> {
  private static final long SETTLE_MILLIS = 60_000;

  /** A leader polls its members' clocks within this time. */
  private static final long CLOCK_POLL_MILLIS = 11_000;

  private static final long IDLE_MILLIS = 4_000;
  private static final long MAX_OVERDUE_MILLIS = 2_000;

  /** What happened; {@code violation} is null if all properties held. */
  public record Summary(
      @Nullable String violation,
      long nanos,
      long acknowledged,
      long reads,
      long refused,
      long unknown,
      long leaders,
      long crashes,
      SortedMap<String, Long> events,
      List<String> timeline) {}

  private final Deployment<R> world;
  private final Release<?, R, ?> first;
  private final Release<?, R, ?> last;
  private final AdminClient admin;
  private final PlacementWorkload operator;
  private final ShardCallers<R> clients;

  /** There is no upgrade if both releases have the same version. */
  public ShardedRun(
      SeededRandom random,
      Release<?, R, ?> first,
      Release<?, R, ?> last,
      Specification<?, ?, R> specification) {
    this.world = new Deployment<>(random, first, specification);
    this.first = first;
    this.last = last;
    this.admin = new AdminClient(world);
    this.operator = new PlacementWorkload(world, admin);
    this.clients = new ShardCallers<>(world);
  }

  public Trace trace() {
    return world.trace;
  }

  /** Runs the seed, with faults for this long. Call it once. */
  public Summary run(int shards, long millis) {
    try (world.directory) {
      try {
        setUp(shards);
        if (world.verdict.violation() == null) {
          injectFaults(millis);
          settle();
        }
      } catch (RuntimeException | AssertionError e) {
        world.verdict.violated(Property.NO_FAILURE, Verdict.describe(e));
      } finally {
        for (Server<R> server : world.servers) {
          if (server.process != null) {
            server.process.end(CrashMode.KEEP_ALL);
          }
        }
      }
    }
    Verdict.Violation violation = world.verdict.violation();
    return new Summary(
        violation == null ? null : violation.toString(),
        world.scheduler.now(),
        clients.acknowledged,
        clients.reads,
        clients.refused,
        clients.unknown,
        world.leaders,
        world.crashes,
        world.events,
        world.timeline);
  }

  private boolean upgrades() {
    return first.version() < last.version();
  }

  private void setUp(int count) {
    for (Event event : Event.values()) {
      if (!event.needsDatabase() && (upgrades() || !event.needsUpgrade())) {
        world.expect(event);
      }
    }
    world.note("options", 0, world.options.toString());
    world.servers.subList(0, Deployment.REPLICAS).forEach(Server::start);
    operator.setUp(count);
    if (first.version() > 1) {
      admin.insist(
          Event.RAISE, first.version(), shards -> shards.raiseVersion(first.version()), () -> {});
    }
    await(Property.LIVENESS, this::unfinishedCalls);
  }

  private void injectFaults(long millis) {
    FaultInjector faults = new FaultInjector(world, operator::isFullyReplicated);
    faults.start();
    clients.start(operator.live);
    operator.start(millis);
    if (upgrades()) {
      new RollingUpgrade<>(world, admin, first, last, millis)
          .start(world.server(operator.leaving % Deployment.REPLICAS + 1));
    }
    world.pass(millis);
    faults.stop();
    operator.stop();
    world.pass(FaultInjector.MAX_FAULT_MILLIS);
    clients.stop();
  }

  private void settle() {
    Convergence convergence = new Convergence(world, operator.live, last.version());
    await(Property.LIVENESS, this::unfinishedCalls);
    await(Property.CONVERGENCE, convergence::problems);
    // The clock stays wrong. With all voters reachable, it must not matter.
    world.pass(world.mayTimeLag ? CLOCK_POLL_MILLIS : 0);
    world.mayTimeLag = false;
    // Without commands, only the leader's timer can fire a deadline.
    world.pass(IDLE_MILLIS);
    convergence.checkDeadlines(world.trueMillis() - MAX_OVERDUE_MILLIS);
    clients.served.clear();
    await(Property.LIVENESS, this::probeShards);
  }

  private List<String> unfinishedCalls() {
    List<String> calls = new ArrayList<>(admin.unfinished);
    if (clients.open > 0) {
      calls.add(clients.open + " client calls");
    }
    return calls.isEmpty()
        ? calls
        : List.of("unfinished: " + calls, "last failure: " + admin.lastFailure);
  }

  private List<String> probeShards() {
    List<Long> silent =
        operator.live.stream().filter(shard -> !clients.served.contains(shard)).toList();
    silent.forEach(shard -> clients.call(shard, () -> {}));
    return silent.isEmpty()
        ? List.of()
        : List.of("shards " + silent + " do not serve", "last failure: " + clients.lastFailure);
  }

  private void await(Property property, Supplier<List<String>> check) {
    long deadline = world.trueMillis() + SETTLE_MILLIS;
    while (world.verdict.violation() == null) {
      List<String> problems = check.get();
      if (problems.isEmpty()) {
        return;
      }
      if (world.trueMillis() > deadline) {
        noteReplicas();
        world.verdict.violated(
            property,
            "after " + SETTLE_MILLIS / 1000 + " s without faults: " + String.join("; ", problems));
      }
      world.pass(100);
    }
  }

  private void noteReplicas() {
    for (Server<R> server : world.servers) {
      if (server.process != null) {
        RaftHost host = server.process.host();
        for (long group : new TreeSet<>(host.runningGroups())) {
          host.find(group)
              .ifPresent(
                  node ->
                      world.note(
                          "status",
                          server.id,
                          node.state() + " " + node.status() + " " + node.repairs()));
        }
      }
    }
  }
}
