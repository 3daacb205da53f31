// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CheckBudgetTest {
  private final CheckBudget budget = new CheckBudget();

  @Test
  void hashesForOtherLeadersLengthenOnlyTheNextPause() {
    budget.onHashed(0, 1, 50);
    budget.onCheckEnded(0);
    budget.onHashed(10, 1, 50);
    assertThat(budget.remaining(10)).isEqualTo(90);
    budget.onHashed(100, 1, 50);
    budget.onCheckEnded(100);
    assertThat(budget.remaining(100)).isEqualTo(200);
  }

  @Test
  void aSeriesOfChecksOfOneGroupCountsAsItsLast() {
    for (int now = 1; now <= 10; now++) {
      budget.onHashed(now, 1, 1);
      budget.onCheckEnded(now);
    }
    assertThat(budget.remaining(10)).isEqualTo(100);
  }
}
