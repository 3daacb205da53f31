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
class NonVoterWaitTest {
  /**
   * In the first seed, members 2 and 3 discard a write and miss the removal of member 5, which is
   * then shut down. The removal of member 8 is uncommitted, and needs one of the two. In the
   * second, member 2 discards a write and needs the logs of former members. In the third, learner
   * 11 is down until the end.
   */
  @ParameterizedTest
  @ValueSource(longs = {25035291431529L, 7000347L, 25035291445558L})
  void aWaitForANonVoterIsCountedAsAnExemption(long seed) {
    Profile profile = Profile.named("torn-churn");
    Subject subject = new Subject(profile, seed, Duration.ofSeconds(60), null);

    SeedResult result = subject.run(profile.faults(), null);

    assertThat(result.violation()).isNull();
    assertThat(result.marks()).contains(Excuse.NON_VOTER.toString());
  }
}
