// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class UselessVotersTest {
  private static SeedResult run(String name, long seed) {
    Profile profile = Profile.named(name);
    Subject subject = new Subject(profile, seed, profile.duration(), null);
    SeedResult result = subject.run(subject.faults(), null);
    assertThat(result.violation()).isNull();
    return result;
  }

  @ParameterizedTest
  @CsvSource({
    "useless-voters, 12, blocked-loop, false, USELESS_UNDER_LOAD",
    "useless-voters, 3, blocked-loop, true, USELESS_WHILE_IDLE",
    "useless-voters, 13, one-way-cut, false, USELESS_WHILE_IDLE",
    "useless-voters, 1, one-way-cut, true, USELESS_IN_CATALOG",
    "useless-voters, 40, large-frame-loss, false, USELESS_WHILE_IDLE",
    "useless-voters-5, 3, blocked-loop, false, USELESS_WHILE_IDLE",
    // The leader compacts its log, and the transfer of its snapshot stalls.
    "useless-voters-5, 2, large-frame-loss, false, USELESS_UNDER_LOAD",
  })
  void statusDoesNotCountAVoterThatCannotHelp(
      String profile, long seed, String fault, boolean hasShards, Situation situation) {
    SeedResult result = run(profile, seed);

    assertThat(result.faults()).containsEntry(fault, 1L);
    assertThat(result.faults().containsKey("create")).isEqualTo(hasShards);
    assertThat(result.marks())
        .contains(situation.toString())
        .doesNotContain(Excuse.BETWEEN_FOLLOWERS.toString());
  }

  @Test
  void aFaultBetweenFollowersIsCountedAsAnExemption() {
    assertThat(run("useless-voters", 36).marks()).contains(Excuse.BETWEEN_FOLLOWERS.toString());
  }
}
