// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.ShardedSimulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OlderLevelsTest {
  private static final int NEWEST = RaftHost.supportedFeatureLevel();
  private static final Duration SHORT = Duration.ofSeconds(5);
  private static final Profile MIXED = Profile.named("mixed");

  private static void assertUpgradesRollsBackAndRaises(LongFunction<SeedResult> simulation) {
    List<String> missing =
        new ArrayList<>(List.of("level-upgrade", "level-rollback", "level-raise"));
    for (long seed = 1; seed <= 20 && !missing.isEmpty(); seed++) {
      SeedResult result = simulation.apply(seed);
      assertThat(result.violation()).as("seed %s", seed).isNull();
      missing.removeAll(result.faults().keySet());
    }
    assertThat(missing).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void anOldGroupIsLifted(int level) {
    Faults faults = Faults.none().fromFeatureLevel(level);
    SeedResult result = BuiltIn.PLAIN.simulation().duration(SHORT).faults(faults).run(1);
    assertThat(result.violation()).isNull();
    assertThat(result.faults()).containsKey("level-lift").doesNotContainKey("level-rollback");
  }

  @Test
  void oneGroupIsUpgradedRolledBackAndRaised() {
    Faults faults = Faults.none().fromFeatureLevel(NEWEST - 1);
    assertUpgradesRollsBackAndRaises(
        BuiltIn.PLAIN.simulation().duration(SHORT).faults(faults)::run);
  }

  @Test
  @Tag("slow")
  void shardsAreUpgradedRolledBackAndRaised() {
    Faults faults = Faults.none().fromFeatureLevel(NEWEST - 1);
    assertUpgradesRollsBackAndRaises(
        ShardedSimulation.of(new TallyService(true, false)).duration(SHORT).faults(faults)::run);
  }

  @Test
  void theWideWorkloadOfTheBuiltInServicesDrawsEveryLevel() {
    assertThat(
            IntStream.range(0, 2_000)
                .map(seed -> new Subject(MIXED, seed, SHORT, null).faults().firstFeatureLevel()))
        .hasSameElementsAs(IntStream.rangeClosed(0, NEWEST).boxed().toList());
  }

  @Test
  void aUsersServiceHasAnOlderLevelOnlyOnRequest() {
    assertThat(MIXED.faults().wide().firstFeatureLevel()).isEqualTo(NEWEST);
    assertThat(MIXED.faults().fromFeatureLevel(3).wide().only().firstFeatureLevel()).isEqualTo(3);
  }

  @Test
  void aMinimizedTestKeepsTheLevel() {
    RegressionTest test = new RegressionTest(new Subject(MIXED, 1, SHORT, null), "liveness", 3);
    assertThat(test.source(List.of())).contains(".fromFeatureLevel(3);");
  }

  @Test
  void unknownLevelsAndDrillsAreRefused() {
    for (int level : List.of(-1, NEWEST + 1)) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Faults.none().fromFeatureLevel(level))
          .withMessage("the feature level must be 0 to %s, but is %s", NEWEST, level);
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Profile.named("shard-drills").faults().fromFeatureLevel(3))
        .withMessageContaining("use a profile such as mixed");
  }
}
