// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Short seeds of each profile that the tests tagged {@code slow} search at length. */
class ShortSearchesTest {
  private static final Duration FAULTS_LAST = Duration.ofSeconds(10);

  static List<String> profiles() {
    return List.of(
        "swarm",
        "swarm-3",
        "swarm-2",
        "swarm-1",
        "beyond",
        "power-cuts",
        "torn-power-cuts",
        "broken-snapshots",
        "sick-disks",
        "slow-links",
        "repair",
        "operator",
        "sessions",
        "durable",
        "group-churn",
        "sleep",
        "leases",
        "mixed",
        "shards",
        "shard-drills");
  }

  @ParameterizedTest
  @ValueSource(strings = {"swarm", "torn-power-cuts"})
  void noPropertyIsViolatedInOneSeed(String name) {
    assertThat(run(name, 3)).isPositive();
  }

  @ParameterizedTest
  @MethodSource("profiles")
  @Tag("slow")
  void noPropertyIsViolatedInTwoSeeds(String name) {
    assertThat(run(name, 1)).isPositive();
    assertThat(run(name, 2)).isPositive();
  }

  /** Returns the number of acknowledged commands. */
  private static long run(String profile, long seed) {
    Subject subject = new Subject(Profile.named(profile), seed, FAULTS_LAST, null);
    SeedResult result = subject.run(subject.faults(), null);
    assertThat(result.violation()).as("seed %d", seed).isNull();
    return result.acknowledged();
  }
}
