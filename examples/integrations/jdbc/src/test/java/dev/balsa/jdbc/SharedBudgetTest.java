// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.jdbc.sqlite.SharedBudget;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SharedBudgetTest {
  @Test
  void aHundredHoldersNeverExceedTheTotalAndEndWithEqualShares() {
    SharedBudget budget = new SharedBudget(1000);
    long[] shares = new long[100];
    for (int turn = 0; turn < 200; turn++) {
      shares[turn % 100] = budget.take(turn % 100, 600);
      assertThat(LongStream.of(shares).sum()).isLessThanOrEqualTo(1000);
    }
    assertThat(shares).containsOnly(10);

    IntStream.range(1, 100).forEach(budget::release);
    assertThat(budget.take(0, 600)).isEqualTo(600);
  }
}
