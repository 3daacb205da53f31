// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.lint.KeptJar;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.nemesis.Nemesis;
import dev.balsa.raft.simulator.sharded.Release;
import dev.balsa.raft.simulator.sharded.ShardedRun;
import dev.balsa.raft.simulator.sharded.Specification;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs a sharded service on five simulated hosts with the real {@code Shards} and WAL. An operator
 * creates, moves, resizes and deletes shards and replaces a host, while clients send commands and
 * faults are injected. Each run follows from its seed: replay one with {@code -Dseed=N}.
 *
 * <p><b>Threads.</b> For one thread; runs in the calling one.
 *
 * @param <R> the type of the service's results
 */
@NullMarked
public final class ShardedSimulation<R> {

  private final Release<?, R, ?> release;
  private final Specification<?, ?> specification;
  private Release<?, R, ?> first;
  private Faults faults = Faults.shards();
  private int shards = 3;
  private int seeds = 20;
  private long firstSeed = 1;
  private Duration duration = Duration.ofSeconds(20);
  private @Nullable Consumer<String> lines;
  private boolean hasPreset;
  private boolean hasZones;

  private ShardedSimulation(Release<?, R, ?> release, Specification<?, ?> specification) {
    this.release = release;
    this.first = release;
    this.specification = specification;
  }

  /** A simulation of this service. */
  public static <C, R, M extends TypedMachine<C, R>> ShardedSimulation<R> of(
      ShardedService<C, R, M> service) {
    Specification.Inputs<ShardedService.Input<C>> inputs =
        (command, now, version) ->
            new ShardedService.Input<>(service.commands().decode(command), now, version);
    var model = service.model();
    return new ShardedSimulation<>(
        releaseOf(service),
        new Specification<>(
            new ResultModel<>(model, false), model instanceof RejectingModel, inputs));
  }

  private static <C, R, M extends TypedMachine<C, R>> Release<C, R, M> releaseOf(
      ShardedService<C, R, M> service) {
    return new Release<>(
        Release.versionOf(service.machine(1)),
        service.commands(),
        service::machine,
        (random, shard) -> service.command(new Chance(random), shard),
        service::query,
        machine -> {
          if (!KeptJar.isBeforeRaise(machine)) {
            service.checkInvariants(machine);
          }
          return service.describeState(machine);
        });
  }

  /**
   * Starts all hosts with an older version. Each run then does a rolling upgrade, a rollback, the
   * upgrade again and the raise, and checks that the older version is refused afterwards. The newer
   * version's model checks both. By default there is no upgrade.
   *
   * @throws IllegalArgumentException unless the older machine's {@code supportedVersion()} is lower
   */
  public <C, M extends TypedMachine<C, R>> ShardedSimulation<R> upgradeFrom(
      ShardedService<C, R, M> older) {
    Release<C, R, M> old = releaseOf(older);
    require(
        old.version() < release.version(),
        "the older service supports version %s, which must be below the newer one's %s; implement Versioned in the newer machine and return a higher version"
            .formatted(old.version(), release.version()));
    first = old;
    return this;
  }

  /** How many shards exist at the start; 1 to 100, by default 3. Each has three replicas. */
  public ShardedSimulation<R> shards(int count) {
    require(count >= 1 && count <= 100, "shards must be 1 to 100, but is " + count);
    shards = count;
    return this;
  }

  /**
   * What goes wrong; by default the faults of the profile {@code shards}. Kinds that need the
   * single group of a {@link Simulation} have no effect, and the report names them.
   *
   * @throws IllegalArgumentException for the faults of an {@code operator} or a focused profile
   */
  public ShardedSimulation<R> faults(Faults newFaults) {
    require(
        !newFaults.playsOperator() && newFaults.focus().isEmpty(),
        "the operator and focused profiles have workloads of their own; use shards or mixed");
    faults = newFaults;
    return this;
  }

  /** Runs every seed with the preset, as {@link Simulation#preset} does; off by default. */
  public ShardedSimulation<R> preset() {
    hasPreset = true;
    return this;
  }

  /**
   * Puts the hosts into three zones; off by default. Each run then also rebalances the shards and
   * rolls out new leader zones. It checks that no automatic choice crowds a zone while a better
   * host is usable, and that the priorities settle.
   */
  public ShardedSimulation<R> zones() {
    hasZones = true;
    return this;
  }

  /** How many seeds {@link #check} runs; at least 1, by default 20. */
  public ShardedSimulation<R> seeds(int count) {
    require(count >= 1, "seeds must be at least 1, but is " + count);
    seeds = count;
    return this;
  }

  /** The first of these seeds, by default 1. */
  public ShardedSimulation<R> firstSeed(long seed) {
    firstSeed = seed;
    return this;
  }

  /** For how much simulated time each run injects faults; 1 s to 5 minutes, by default 20 s. */
  public ShardedSimulation<R> duration(Duration time) {
    require(
        time.compareTo(Duration.ofSeconds(1)) >= 0 && time.compareTo(Duration.ofMinutes(5)) <= 0,
        "duration must be 1 s to 5 minutes, but is "
            + time
            + "; for a longer test, run more seeds");
    duration = time;
    return this;
  }

  /** Receives each event as a line, which slows the run down; off by default. */
  public ShardedSimulation<R> trace(Consumer<String> reader) {
    lines = reader;
    return this;
  }

  private static void require(boolean holds, String message) {
    if (!holds) {
      throw new IllegalArgumentException(message);
    }
  }

  /**
   * Runs all seeds, or the one in the system property {@value Simulation#SEED_PROPERTY}. The
   * report's {@code faults} count the faults and the operator's completed calls, by kind.
   *
   * @throws SimulationFailure at the first seed that violates a property
   */
  public SimulationReport check() {
    return SimulationFailure.check(firstSeed, seeds, this::run);
  }

  /** Runs one seed, and returns its result also if it violates a property. */
  public SeedResult run(long seed) {
    Faults faults = hasPreset ? this.faults.withPreset() : this.faults;
    SeededRandom chance = SeededRandom.ofSeed(seed);
    ShardedRun<R> run =
        new ShardedRun<>(chance, faults.settings(chance), first, release, specification);
    if (hasZones) {
      run.useZones();
    }
    Cluster<?> cluster = run.cluster();
    cluster.levels().startAt(faults.firstFeatureLevel());
    if (lines != null) {
      cluster.trace().tell(lines);
    }
    Nemesis nemesis = new Nemesis(cluster, faults.draw(chance, duration.toNanos()));
    try (run) {
      run.setUp(shards);
      if (cluster.verdict().violation() == null) {
        nemesis.begin();
        run.begin(duration.toMillis(), nemesis.anyOf(FaultKind.turbulence()));
        cluster.levels().begin(duration.toNanos());
        nemesis.run(duration.toNanos());
      }
      if (cluster.verdict().violation() == null) {
        nemesis.healAllBut(List.of());
        run.settle();
      }
    } catch (RuntimeException | AssertionError e) {
      cluster.violated(Property.NO_FAILURE, Verdict.describe(e));
    }
    return SeedResult.of(seed, cluster, faults, nemesis, run.judgement())
        .with(run.events(), run.timeline());
  }
}
