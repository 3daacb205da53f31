// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.tool.BuiltIn;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few seeds of the profiles with repair on, with stale replies, and without pre-vote. */
@Tag("slow")
class RepairTest {
  private static SimulationReport run(String name, BuiltIn service, int seeds) {
    return run(name, service, 1, seeds);
  }

  private static SimulationReport run(String name, BuiltIn service, long first, int seeds) {
    Profile profile = Profile.named(name);
    SimulationReport report =
        service
            .simulation()
            .members(profile.members())
            .faults(profile.faults())
            .duration(Duration.ofSeconds(30))
            .firstSeed(first)
            .seeds(seeds)
            .check();
    assertThat(report.marks().keySet()).noneMatch(Marks::isImpossible);
    return report;
  }

  @Test
  void membersRepairEachOtherWithNoOperator() {
    assertThat(run("repair", BuiltIn.PLAIN, 8).marks())
        .containsKeys(
            Situation.ENTRIES_REPAIRED.toString(),
            Situation.SNAPSHOT_REPAIRED.toString(),
            Situation.STATE_REPAIRED.toString(),
            Situation.QUORUM_CORRUPT.toString(),
            Situation.FULL_AT_FINDING.toString(),
            Situation.SET_ASIDE.toString());
  }

  @Test
  void membersSurviveCorruptMetadata() {
    SimulationReport report = run("corrupt-metadata", BuiltIn.PLAIN, 4);

    assertThat(report.faults())
        .containsKeys("corrupt-end-file", "corrupt-state-file", "corrupt-configuration");
    assertThat(report.marks()).containsKey(Situation.STATE_REPAIRED.toString());
    assertThat(report.withheld()).doesNotContainKey(Withheld.METADATA.reason());
  }

  @Test
  void fiveMembersWithDurableStateMachinesRepairEachOther() {
    assertThat(run("repair-5", BuiltIn.DURABLE, 2).marks())
        .containsKey(Situation.STATE_REPAIRED.toString());
  }

  @Test
  void aClusterThatHasLostTooMuchStaysUnavailableAndSaysWhy() {
    // Few seeds lose a quorum, and which do changes with the code.
    Set<String> marks = new TreeSet<>();
    for (long first = 1;
        first < 60 && !marks.contains(Situation.QUORUM_LOST.toString());
        first += 6) {
      marks.addAll(run("repair-beyond", BuiltIn.PLAIN, first, 6).marks().keySet());
    }
    assertThat(marks).contains(Situation.QUORUM_LOST.toString(), Situation.BLOCKED.toString());
  }

  @Test
  void repliesOfEarlierTermsAndRunsAreIgnored() {
    assertThat(run("stale-replies", BuiltIn.PLAIN, 3).marks())
        .containsKeys(
            "request vote response of older term as candidate",
            "append entries response of older term as leader",
            "heartbeat response of older term as leader");
  }

  @Test
  void membershipChangesWithoutPreVote() {
    assertThat(run("churn-without-pre-vote", BuiltIn.PLAIN, 3).marks())
        .containsKey("follower becomes candidate")
        .doesNotContainKey("follower becomes pre candidate");
  }
}
