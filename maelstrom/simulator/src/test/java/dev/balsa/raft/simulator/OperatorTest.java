// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.tool.BuiltIn;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few seeds of the profiles in which an operator makes mistakes. */
@Tag("slow")
class OperatorTest {
  private static Simulation<?> simulation(String name) {
    Profile profile = Profile.named(name);
    return BuiltIn.PLAIN.simulation().members(profile.members()).faults(profile.faults());
  }

  @Test
  void noMistakeMixesFoundingsOrLosesTheLastCopyOfAWrite() {
    SimulationReport report = simulation("operator").seeds(16).check();
    assertThat(report.faults().keySet())
        .as("every kind of mistake")
        .containsAll(
            FaultKind.all().stream()
                .filter(FaultKind::isOperatorMistake)
                .map(Object::toString)
                .toList());
    assertThat(report.marks())
        .containsKeys(
            Situation.FOUNDED_TWICE.toString(),
            Situation.FOUNDINGS_MEET.toString(),
            Situation.NO_PROOF.toString(),
            Situation.SECOND_PROCESS_REFUSED.toString(),
            Situation.OLD_DISK_RETURNS.toString(),
            Situation.OLDER_COPY_VOTES.toString(),
            Situation.LOG_REPLACED.toString(),
            Situation.FULL_AT_FINDING.toString());

    String reason = Excuse.SECOND_FOUNDING.toString().substring(Excuse.PREFIX.length());
    assertThat(report.excused())
        .containsEntry(reason, report.marks().get(Excuse.SECOND_FOUNDING.toString()));
    assertThat(report.toString()).contains("excused seeds", reason);
  }

  @Test
  void fiveMembersSurviveTheSameMistakes() {
    assertThat(simulation("operator-5").seeds(3).check().acknowledged()).isGreaterThan(300);
  }

  @Test
  void aSeedReplays() {
    Simulation<?> simulation = simulation("operator").duration(Duration.ofSeconds(15));
    assertThat(simulation.run(1).traceHash())
        .isEqualTo(simulation.run(1).traceHash())
        .isNotEqualTo(simulation.run(2).traceHash());
  }

  @Test
  void fewerThanThreeMembersAreRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> simulation("operator").members(2).run(1))
        .withMessageContaining("members=2");
  }
}
