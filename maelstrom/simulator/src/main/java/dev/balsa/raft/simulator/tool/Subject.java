// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The service that one seed of {@code simulate} runs: the user's, or a built-in one. */
@NullMarked
record Subject(Profile profile, long seed, Duration duration, @Nullable UserCode user) {
  /** What a {@link ShardedSimulation} accepts; the other profiles of {@code all} may run longer. */
  private static final Duration LONGEST_SHARDED = Duration.ofMinutes(5);

  private Duration shardedDuration() {
    return duration.compareTo(LONGEST_SHARDED) > 0 ? LONGEST_SHARDED : duration;
  }

  /** For how long it has faults. */
  Duration length() {
    return isSharded() ? shardedDuration() : duration;
  }

  private boolean draws(Feature feature) {
    return profile.faults().features(seed).contains(feature.toString());
  }

  private boolean isSharded() {
    return user == null ? draws(Feature.SHARDS) : user.isSharded();
  }

  private TallyService tallies(int version) {
    return new TallyService(draws(Feature.TIME), draws(Feature.DATABASES), version);
  }

  /** Version 2 is raised in each new shard. A drill would interrupt that. */
  private int version() {
    return isWide() ? 2 : 1;
  }

  private boolean isWide() {
    return user == null && Set.of("shards", "mixed", "dead-hosts").contains(profile.name());
  }

  /**
   * The profile's, and with the built-in services of {@code shards}, {@code mixed} and {@code
   * dead-hosts} the wide workload.
   */
  Faults faults() {
    return isWide() ? profile.faults().wide().fromFeatureLevel(drawLevel()) : profile.faults();
  }

  /**
   * A third of those seeds start at an older feature level that has what their service needs, half
   * of them at the previous one.
   */
  private int drawLevel() {
    SeededRandom random = SeededRandom.ofSeed(seed).fork("first feature level");
    int newest = RaftHost.supportedFeatureLevel();
    if (!random.oneIn(3)) {
      return newest;
    }
    return random.oneIn(2) ? newest - 1 : (int) random.between(lowestLevel(), newest - 1);
  }

  private int lowestLevel() {
    if (isSharded() || draws(Feature.TIME)) {
      return 2;
    }
    return draws(Feature.REPAIR) || draws(Feature.DATABASES) ? 1 : 0;
  }

  /** A third of those seeds reach it by a rolling upgrade. */
  private boolean upgrades() {
    return version() > 1 && SeededRandom.ofSeed(seed).fork("upgrade").oneIn(3);
  }

  /** Half of the sharded seeds of {@code dead-hosts} have zones. */
  private boolean hasZones() {
    return profile.name().equals("dead-hosts")
        && isSharded()
        && SeededRandom.ofSeed(seed).fork("has zones").oneIn(2);
  }

  private ShardedSimulation<?> builtInSharded() {
    return upgrades()
        ? ShardedSimulation.of(tallies(2)).upgradeFrom(tallies(1))
        : ShardedSimulation.of(tallies(version()));
  }

  /** Runs the seed with these faults; {@code lines} receives each event. */
  SeedResult run(Faults faults, @Nullable Consumer<String> lines) {
    if (isSharded()) {
      ShardedSimulation<?> sharded = user == null ? builtInSharded() : user.sharded();
      if (hasZones()) {
        sharded.zones();
      }
      sharded.duration(shardedDuration()).faults(faults);
      return (lines == null ? sharded : sharded.trace(lines)).run(seed);
    }
    Simulation<?> simulation =
        user == null ? Simulate.builtIn(profile, seed).simulation(isWide()) : user.simulation();
    return simulation
        .members(profile.members())
        .duration(duration)
        .faults(faults)
        .trace(lines)
        .run(seed);
  }

  String packageName() {
    return user == null ? Simulation.class.getPackageName() : user.packageName();
  }

  /** The simulation as source code, without its duration and faults. */
  String source() {
    return factorySource()
        + (hasZones() ? ".zones()" : "")
        + (user != null && user.hasPreset() ? ".preset()" : "");
  }

  private String factorySource() {
    if (!isSharded()) {
      String service =
          user == null ? Simulate.builtIn(profile, seed).source(isWide()) : user.source();
      return "Simulation.of(" + service + ")\n            .members(" + profile.members() + ")";
    }
    if (user == null && upgrades()) {
      return "ShardedSimulation.of(%s).upgradeFrom(%s)"
          .formatted(sourceOf(tallies(2)), sourceOf(tallies(1)));
    }
    return "ShardedSimulation.of("
        + (user == null ? sourceOf(tallies(version())) : user.source())
        + ")";
  }

  private static String sourceOf(TallyService service) {
    return "new %s(%s, %s, %s)"
        .formatted(
            TallyService.class.getName(),
            service.isTimed(),
            service.isDurable(),
            service.version());
  }

  /** Whether the settings of {@link Faults#exactly} cannot describe this seed. */
  boolean needsProfile() {
    return profile.faults().playsOperator()
        || !profile
            .faults()
            .features(seed)
            .equals(profile.faults().hasRepair() ? Set.of("repair") : Set.of());
  }
}
