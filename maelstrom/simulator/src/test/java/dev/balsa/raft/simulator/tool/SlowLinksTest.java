// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SlowLinksTest {
  @Test
  void everyScenarioTakesEffectAndPasses() {
    Profile profile = Profile.named("slow-links");
    Set<String> faults = new TreeSet<>();
    for (long seed = 1; seed <= 8; seed++) {
      SeedResult result =
          new Subject(profile, seed, Duration.ofSeconds(25), null).run(profile.faults(), null);
      assertThat(result.violation()).as("seed %s", seed).isNull();
      faults.addAll(result.faults().keySet());
    }
    assertThat(faults).contains("hung-leader", "silent-sender", "slow-catch-up", "overload");
  }

  @Test
  void aBacklogThatKeepsTheLinkFullForLongIsNoViolation() {
    Profile profile = Profile.named("slow-links");
    Subject subject = new Subject(profile, 4077010995011L, Duration.ofSeconds(40), null);

    assertThat(subject.run(profile.faults(), null).violation()).isNull();
  }
}
