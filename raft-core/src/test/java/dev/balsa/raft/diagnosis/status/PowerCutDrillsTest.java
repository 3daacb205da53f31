// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestMember;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the advice for one group after a power cut that reordered a member's last write. */
class PowerCutDrillsTest {
  private final OneGroupSite site = new OneGroupSite(3);
  private final TestMember leader = site.cluster.leader();
  private final long absent = leader.id % 3 + 1;

  /** The leader has the command "last" in its log, and no other member has. */
  private long cutPowerDuringLastWrite() {
    LongStream.of(1, 2, 3).filter(id -> id != leader.id).forEach(site::kill);
    var _ = leader.node().propose(Tally.command("last"));
    site.cluster.tick(1);
    long index = leader.status().last().index();
    site.kill(leader.id);
    return index;
  }

  /** What a start does with a write that cannot stay in the log as marked entries. */
  private static void withdraw(MemoryLogEngine disk) throws IOException {
    disk.store(disk.directoryState().withdrawing(List.of(1L), "its last write was discarded"));
  }

  private Problem startWithoutOneVoter(boolean isDiscarded) throws IOException {
    long index = cutPowerDuringLastWrite();
    if (isDiscarded) {
      // Its log stays the furthest, so the advice depends on whether it can be the source.
      withdraw(leader.disk);
    } else {
      leader.disk.tear(1, index);
    }
    site.start(leader.id, absent % 3 + 1);
    Problem problem = site.only(isDiscarded ? ProblemKind.NO_QUORUM : ProblemKind.TORN_WRITE);
    assertThat(problem.hosts()).containsExactly(absent);
    assertThat(problem.next()).hasToString("start host " + absent);
    assertThat(problem.summary()).doesNotContain("corrupt");
    return problem;
  }

  private void assertServesWithAllAnsweredWrites() {
    site.write(1);
    assertThat(site.acknowledged).containsExactly("w1", "w2", "w3", "w4");
    site.running()
        .forEach(each -> assertThat(each.machine().commands()).containsAll(site.acknowledged));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theAbsentVoterIsNamedAndEndsTheWait(boolean isDiscarded) throws IOException {
    startWithoutOneVoter(isDiscarded);
    site.start(absent);

    assertThat(site.problems()).isEmpty();
    assertServesWithAllAnsweredWrites();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theAbsentVoterIsGoneForGood(boolean isDiscarded) throws IOException {
    assertThat(startWithoutOneVoter(isDiscarded).alternatives())
        .map(Step::text)
        .containsExactly("balsa-admin recover");
    site.recover();

    site.only(ProblemKind.HOST_DOWN);
    assertServesWithAllAnsweredWrites();
  }

  @Test
  void aPowerCutOnAllMembersNeedsNoOperator() {
    site.write(1);
    long index = leader.status().last().index();
    site.kill(1, 2, 3);
    site.cluster.all().forEach(member -> member.disk.tear(1, index));
    site.start(1, 2, 3);

    for (int tick = 0; tick < 70; tick++) {
      site.cluster.tick(1);
      Diagnosis diagnosis = Diagnosis.of(site.reports(), List.of());
      assertThat(diagnosis.isHealthy()).as("%s", diagnosis).isTrue();
      assertThat(diagnosis.toString()).doesNotContain("corrupt");
    }
    assertThat(site.problemsNow()).isEmpty();
  }
}
