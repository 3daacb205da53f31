// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.host.TornWrites;
import dev.balsa.raft.simulator.service.Judgement;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * One seed: sets up the cluster, runs operations under faults, heals, and checks that all settles.
 */
@NullMarked
public final class ShardedRun<R> implements AutoCloseable {
  private static final long SETTLE_MILLIS = 60_000;

  /** A leader polls its members' clocks within this time. */
  private static final long CLOCK_POLL_MILLIS = 11_000;

  private static final long LAST_CALLS_MILLIS = 3_000;
  private static final long IDLE_MILLIS = 4_000;

  private final Deployment<R> world;
  private final Release<?, R, ?> first;
  private final Release<?, R, ?> last;

  /** Whether a group is right to wait until an operator recovers it, so that nothing settles. */
  private boolean awaitsLostVoter;

  /** There is no upgrade if both releases have the same version. */
  public ShardedRun(
      SeededRandom random,
      Set<Feature> features,
      Release<?, R, ?> first,
      Release<?, R, ?> last,
      Specification<?, ?> specification) {
    this.world = new Deployment<>(random, features, first, last, specification);
    this.first = first;
    this.last = last;
  }

  public Cluster<?> cluster() {
    return world;
  }

  /** Results are checked as they come, so this has only the count of those that were not. */
  public Judgement judgement() {
    return new Judgement(null, null, false, world.clients.uncheckedRejections);
  }

  /** How often each {@link ShardEvent} that the run could have has happened. */
  public SortedMap<String, Long> events() {
    return world.events;
  }

  /** The operator's calls, the configurations and the restarts, a line each. */
  public String timeline() {
    return String.join("\n", world.timeline);
  }

  @Override
  public void close() {
    try (world.directory) {
      world.allMachines().forEach(server -> server.closeMachines(CrashMode.KEEP_ALL));
    }
  }

  private boolean upgrades() {
    return first.version() < last.version();
  }

  /** Puts the hosts into zones. Call it before {@link #setUp}. */
  public void useZones() {
    world.zones.enable();
  }

  /** Starts the cluster, and waits until it has so many shards. */
  public void setUp(int count) {
    for (ShardEvent event : ShardEvent.values()) {
      if (!event.needsDrill() && !event.needsZones() && (upgrades() || !event.needsUpgrade())) {
        world.expect(event);
      }
    }
    world.note("options", 0, world.options().toString());
    world.allMachines().subList(0, Deployment.REPLICAS).forEach(Server::start);
    world.operator.setUp(count);
    if (first.version() > 1) {
      world.admin.insist(
          ShardEvent.RAISE,
          first.version(),
          shards -> shards.raiseVersion(first.version()),
          () -> {});
    }
    await(Property.LIVENESS, this::unfinishedCalls);
  }

  /**
   * Starts the clients, and an operator who has this long for its work. {@code turbulence} is
   * injected during a drill.
   */
  public void begin(long millis, Fault turbulence) {
    world.turbulence = turbulence;
    world.clients.start(ShardCallers.CLIENTS);
    world.operator.start(millis);
    world.resizes.schedule();
    world.clients.tables.start();
    world.zones.start(millis);
    if (upgrades()) {
      world.versions.upgrade(last, millis);
    }
  }

  /** The faults have ended: checks that all settles. */
  public void settle() {
    if (world.isDrill) {
      return;
    }
    world.operator.stop();
    world.passMillis(LAST_CALLS_MILLIS);
    world.clients.stop();
    Convergence convergence = new Convergence(world, world.operator.live, world.lastVersion);
    await(Property.LIVENESS, this::unfinishedCalls);
    await(Property.CONVERGENCE, convergence::problems);
    await(Property.CONVERGENCE, world.levels()::unraised);
    await(Property.ZONES, world.zones::crowdedGroups);
    await(Property.ZONES, world.zones::unsettledMembers);
    // The clock stays wrong. With all voters reachable, it must not matter.
    world.passMillis(world.mayTimeLag ? CLOCK_POLL_MILLIS : 0);
    world.mayTimeLag = false;
    // Without commands, only the leader's timer can fire a deadline.
    world.passMillis(IDLE_MILLIS);
    await(Property.ZONES, world.zones::unsettledMembers);
    if (awaitsLostVoter) {
      return;
    }
    convergence.checkDeadlines(world.trueMillis() - world.toleranceMillis());
    world.clients.served.clear();
    await(Property.LIVENESS, this::probeShards);
    await(
        Property.CONVERGENCE,
        () -> world.diagnose().problems().stream().map(String::valueOf).toList());
  }

  private List<String> unfinishedCalls() {
    List<String> calls = new ArrayList<>(world.admin.unfinished);
    if (!world.clients.isIdle()) {
      calls.add("client calls");
    }
    return calls.isEmpty()
        ? calls
        : List.of("unfinished: " + calls, "last failure: " + world.admin.lastFailure);
  }

  private List<String> probeShards() {
    List<Long> silent =
        world.operator.live.stream()
            .filter(shard -> !world.clients.served.contains(shard))
            .toList();
    silent.forEach(shard -> world.clients.call(shard, () -> {}));
    return silent.isEmpty()
        ? List.of()
        : List.of(
            "shards " + silent + " do not serve", "last failure: " + world.clients.lastFailure);
  }

  private void await(Property property, Supplier<List<String>> check) {
    long deadline = world.trueMillis() + SETTLE_MILLIS;
    while (world.verdict().violation() == null && !awaitsLostVoter) {
      List<String> problems = check.get();
      if (problems.isEmpty()) {
        return;
      }
      if (world.trueMillis() > deadline) {
        awaitsLostVoter = new TornWrites(world).excusesWait(any -> true);
        if (awaitsLostVoter) {
          return;
        }
        world.noteReplicas();
        world.violated(
            property,
            "after " + SETTLE_MILLIS / 1000 + " s without faults: " + String.join("; ", problems));
      }
      world.passMillis(100);
    }
  }
}
