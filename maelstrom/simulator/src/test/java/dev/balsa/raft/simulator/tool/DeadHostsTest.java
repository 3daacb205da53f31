// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class DeadHostsTest {
  private static Map<String, Long> countsOf(String profile, long seed, int seconds) {
    Subject subject = new Subject(Profile.named(profile), seed, Duration.ofSeconds(seconds), null);
    SeedResult result = subject.run(subject.faults(), null);
    assertThat(result.violation()).isNull();
    return result.faults();
  }

  @Test
  void oneGroupRegainsItsToleranceAfterEachOfThreeDeaths() {
    assertThat(countsOf("dead-host-drills", 8, 10)).containsEntry("automatic-swap", 3L);
  }

  @Test
  void shardsRegainTheirToleranceAfterEachOfTwoDeaths() {
    assertThat(countsOf("dead-host-drills", 3, 1)).containsKeys("automatic-swap", "automatic-move");
  }
}
