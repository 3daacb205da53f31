// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.nemesis.Strike;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Watches, progress notifications, leases, locks and auth changes under the simulator's faults,
 * while running members install snapshots. {@code -Dinstall.seeds=N} runs more seeds, and {@code
 * -Dseed=N} repeats one.
 */
@Tag("slow")
class SimulatedInstallTest {
  private static final int SEEDS = Integer.getInteger("install.seeds", 24);
  private static final int MIN_OCCURRENCES = 3;
  private static final int SECONDS = 30;
  private static final int SECONDS_PER_LAG = 5;

  static {
    // The simulated members crash every few seconds.
    System.setProperty("org.slf4j.simpleLogger.log.dev.balsa.raft", "off");
  }

  private final Map<String, Integer> coverage = new TreeMap<>();

  @Test
  @Tag("extended")
  void membersMatchTheModelAcrossSnapshotInstalls() {
    Long only = Long.getLong(Simulation.SEED_PROPERTY);
    if (only != null) {
      run(only);
      return;
    }
    search(SEEDS);
    System.out.println(coverage);
    assertThat(coverage)
        .containsKeys("install at a running member", "lock acquired after waiting")
        .allSatisfy(
            (situation, count) ->
                assertThat(count).as(situation).isGreaterThanOrEqualTo(MIN_OCCURRENCES));
  }

  @Test
  void membersMatchTheModelInAFewSeeds() {
    search(2);
    assertThat(coverage).containsKey("install at a running member");
  }

  @Test
  void membersMatchTheModelInOneSeed() {
    search(1);
    assertThat(coverage).isNotEmpty();
  }

  private void search(int seeds) {
    LongStream.iterate(1, seed -> seed + 1)
        .filter(SimulatedInstallTest::keepsAShortLog)
        .limit(seeds)
        .forEach(this::run);
  }

  /** Whether the options that this seed draws make a lag of a few seconds end in an install. */
  private static boolean keepsAShortLog(long seed) {
    NodeOptions options = Settings.draw(SeededRandom.ofSeed(seed));
    return options.snapshotEvery() > 0 && options.snapshotEvery() + options.trailingEntries() <= 15;
  }

  /** Most seeds leave one member after the other behind; the rest draw from all faults. */
  private static Faults faults(long seed) {
    Chance chance = Chance.ofSeed(seed).fork("lags");
    if (chance.oneIn(4)) {
      return Faults.swarm();
    }
    List<String> strikes = new ArrayList<>();
    for (int second = 1; second < SECONDS; second += SECONDS_PER_LAG) {
      strikes.add(
          new Strike(
                  chance.oneIn(3) ? FaultKind.DEAFNESS : FaultKind.ISOLATION,
                  TimeUnit.SECONDS.toNanos(second),
                  TimeUnit.MILLISECONDS.toNanos(chance.between(2_000, 4_000)),
                  chance.nextLong())
              .toString());
    }
    return Faults.exactly(strikes.toArray(String[]::new));
  }

  private void run(long seed) {
    SimulatedService service = new SimulatedService(seed, coverage);
    SeedResult result =
        Simulation.of(service).faults(faults(seed)).duration(Duration.ofSeconds(SECONDS)).run(seed);
    for (SimulatedMember member : service.members) {
      member.catchUp();
      member.checkWatchers();
      assertThat(member.problems.stream().limit(5)).as("seed %d", seed).isEmpty();
    }
    assertThat(result.violation()).as("seed %d", seed).isNull();
  }
}
