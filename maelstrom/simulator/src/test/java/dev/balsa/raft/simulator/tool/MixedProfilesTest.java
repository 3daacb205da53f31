// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.host.Feature;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MixedProfilesTest {
  private static final Duration SHORT = Duration.ofSeconds(10);

  private static SeedResult run(String name, long seed) {
    Profile profile = Profile.named(name);
    SeedResult result = new Subject(profile, seed, SHORT, null).run(profile.faults(), null);
    assertThat(result.violation()).as("%s, seed %s", name, seed).isNull();
    return result;
  }

  @Test
  void anyTwoFeaturesAreDrawnWithAndWithoutEachOther() {
    List<SortedSet<String>> seeds =
        LongStream.range(0, 400)
            .mapToObj(
                seed -> Profile.named(seed < 200 ? "mixed" : "dead-hosts").faults().features(seed))
            .toList();
    for (Feature one : Feature.values()) {
      for (Feature other : Feature.values()) {
        assertThat(seeds)
            .anyMatch(on -> on.contains(one.toString()) && on.contains(other.toString()));
        boolean isImplied = one == other || (one == Feature.PRESET && other == Feature.REPAIR);
        assertThat(
                seeds.stream()
                    .anyMatch(on -> on.contains(one.toString()) && !on.contains(other.toString())))
            .as("%s without %s", one, other)
            .isEqualTo(!isImplied);
      }
    }
  }

  @Test
  void everyFeatureMeetsFaultsWithinAFewSeeds() {
    SimulationReport report = SimulationReport.NONE.plus(run("dead-hosts", 8));
    for (long seed = 1; seed <= 10; seed++) {
      report = report.plus(run("mixed", seed));
    }
    assertThat(report.featuresThatMetNoFault()).isEmpty();
    assertThat(report.toString()).contains("pairs of a feature and a fault never met");
  }

  @Test
  void theReportNamesThePairsThatNeverMet() {
    Simulation<?> simulation = BuiltIn.PLAIN.simulation().duration(Duration.ofSeconds(2));
    String crash = "crash 1000000000 1 0001";
    SimulationReport report =
        SimulationReport.NONE
            .plus(simulation.faults(Faults.exactly(crash).withRepair()).run(1))
            .plus(simulation.faults(Faults.exactly("graceful-close 1000000000 1 0001")).run(1));

    assertThat(report.pairsThatNeverMet()).isEqualTo(Map.of("repair", List.of("graceful-close")));
    assertThat(report.featuresThatMetNoFault())
        .contains("leases", "shards")
        .doesNotContain("repair");
  }

  @Test
  void aScheduleReplaysFromItsTextWithEveryWorkload() {
    for (String name : List.of("shards", "operator", "mixed")) {
      SeedResult drawn = run(name, 2);
      Profile profile = Profile.named(name);
      Faults written = profile.faults().only(drawn.strikes().toArray(String[]::new));
      assertThat(new Subject(profile, 2, SHORT, null).run(written, null).traceHash())
          .as(name)
          .isEqualTo(drawn.traceHash());
    }
  }

  @Test
  void anOverwrittenDatabaseIsRepairedWithAndWithoutShards() {
    Faults faults =
        Faults.exactly(
                "corrupt-database 1500000000 1 01",
                "corrupt-database 2000000000 1 02",
                "corrupt-database 2500000000 1 03")
            .withRepair();
    Duration duration = Duration.ofSeconds(3);
    for (SeedResult result :
        List.of(
            BuiltIn.DURABLE.simulation().duration(duration).faults(faults).run(1),
            ShardedSimulation.of(new TallyService(false, true))
                .duration(duration)
                .faults(faults)
                .run(1))) {
      assertThat(result.violation()).isNull();
      assertThat(result.faults().get("corrupt-database")).isPositive();
      assertThat(result.marks()).doesNotContain(Excuse.CORRUPTION_NOT_REPORTED.toString());
    }
  }

  @Test
  void aShardedCampaignPrintsOnlyJsonAndCallsNoFaultARareState() {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    String[] arguments = "--seeds 1 --profile shards --duration 5 --pairs --json".split(" ");
    assertThat(Simulate.run(new PrintWriter(out), new PrintWriter(err), arguments)).isZero();
    assertThat(out.toString()).hasLineCount(1).containsPattern("\"kill\":[1-9]");
    assertThat(err.toString()).contains("leases met no fault").doesNotContain("rare state");
  }

  @Test
  void faultsAreAimedAtTheStepsOfAShardedCluster() {
    List<String> missing =
        new ArrayList<>(
            List.of(
                "a configuration is appended",
                "a configuration commits",
                "a catalog entry commits",
                "a typed entry of kind 11 commits",
                "a replica starts empty",
                "receive InstallSnapshot",
                "a snapshot replaces the log"));
    for (long seed = 1; seed <= 20 && !missing.isEmpty(); seed++) {
      SeedResult result =
          ShardedSimulation.of(new TallyService(false, false, 2))
              .upgradeFrom(new TallyService(false, false, 1))
              .faults(Faults.exactly("ambush 0 10000000000 " + seed))
              .duration(SHORT)
              .run(seed);
      assertThat(result.violation()).as("seed %s", seed).isNull();
      assertThat(result.marks()).contains("a fault hits a transition");
      missing.removeIf(mark -> result.marks().contains(Marks.TARGET + mark));
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void theAimedScenariosTakeEffectAndPass() {
    for (String name :
        List.of(
            "forwarded-twice",
            "retried-reads",
            "returning-learner",
            "removed-in-newer-term",
            "stale-suffix",
            "stalled-transfer",
            "full-copy-on-write",
            "held-back-write",
            "overtaken-snapshot")) {
      assertThat(LongStream.of(2, 3).anyMatch(seed -> run(name, seed).faults().containsKey(name)))
          .as(name)
          .isTrue();
    }
    assertThat(
            LongStream.rangeClosed(1, 5)
                .anyMatch(
                    seed -> run("transitions", seed).marks().contains("a fault hits a transition")))
        .isTrue();
  }

  @Test
  void theClientsDoEnoughInTheDurationOfMixed() {
    SeedResult result =
        BuiltIn.PLAIN
            .simulation()
            .duration(Profile.named("mixed").duration())
            .faults(Faults.none())
            .run(1);

    assertThat(result.acknowledged() + result.reads()).isBetween(350L, 600L);
  }
}
