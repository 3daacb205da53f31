// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.coverage.Excuse;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class LongestLogWaitTest {
  /**
   * A replica that has resumed votes only for the longest log. In the first seed, the voter with
   * that log is absent. In the second, that log is torn, and its drop needs an absent voter.
   */
  @ParameterizedTest
  @ValueSource(longs = {7000609L, 7000301L})
  void aWaitForTheLongestLogIsCountedAsAnExemption(long seed) {
    Profile profile = Profile.named("torn-churn");
    Subject subject = new Subject(profile, seed, Duration.ofSeconds(60), null);

    SeedResult result = subject.run(profile.faults(), null);

    assertThat(result.violation()).isNull();
    assertThat(result.marks()).contains(Excuse.ABSENT_VOTER.toString());
  }
}
