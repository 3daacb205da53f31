// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** What the diagnosis says in the first seconds after the recovery of one group. */
class RecoveryAdviceTest {
  @Test
  void aSurvivorThatReturnsByItselfIsNeverCritical() {
    OneGroupSite site = new OneGroupSite(5);
    site.kill(1, 2, 3);
    site.only(ProblemKind.NO_QUORUM);
    site.recover();
    for (int tick = 0; tick < 60; tick++) {
      assertThat(site.problemsNow()).as("at tick %s", tick).noneMatch(Problem::isCritical);
      site.cluster.tick(1);
    }
    assertThat(site.cluster.leader().status().membership().voters().toArray())
        .containsExactly(4, 5);
  }
}
