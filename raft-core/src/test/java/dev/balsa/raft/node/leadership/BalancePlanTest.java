// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class BalancePlanTest {
  @Test
  void theHostsSeparatePlansTogetherReachTheQuotasInOneStep() {
    Random random = new Random(1);
    for (int run = 0; run < 1_000; run++) {
      Map<Long, Integer> counts = new TreeMap<>();
      for (long host = 2L + random.nextInt(6); host > 0; host--) {
        counts.put(host, random.nextInt(30));
      }
      Map<Long, Integer> after = new TreeMap<>(counts);
      for (long host : counts.keySet()) {
        BalancePlan.moves(host, counts, Comparator.naturalOrder())
            .forEach(
                (to, count) -> {
                  after.merge(host, -count, Integer::sum);
                  after.merge(to, count, Integer::sum);
                });
      }
      int first = after.get(1L);
      assertThat(after.values()).as("%s", counts).isSubsetOf(first, first - 1);
      for (long host : counts.keySet()) {
        assertThat(BalancePlan.moves(host, after, Comparator.naturalOrder())).isEmpty();
      }
    }
  }
}
