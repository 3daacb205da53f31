// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A few short seeds of each profile that the tests tagged {@code slow} search at length. */
class ShortSearchesTest {
  private static final int SEEDS = 2;
  private static final Duration FAULTS_LAST = Duration.ofSeconds(10);

  @ParameterizedTest
  @ValueSource(
      strings = {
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
        "shard-drills"
      })
  void noPropertyIsViolated(String name) {
    Profile profile = Profile.named(name);
    long acknowledged = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      Subject subject = new Subject(profile, seed, FAULTS_LAST, null);
      SeedResult result = subject.run(subject.faults(), null);
      assertThat(result.violation()).as("seed %d", seed).isNull();
      acknowledged += result.acknowledged();
    }
    assertThat(acknowledged).isPositive();
  }
}
