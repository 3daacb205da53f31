// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.tool.Ledger;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A focused profile creates, stops, deletes and readmits groups. */
@Tag("slow")
class ShardsTest {
  private static final Pattern ENDED = Pattern.compile("(\\w+) ended\\W+group \\d+$");
  private static final List<String> CALLS =
      List.of("start", "stop", "delete", "recreate", "rejoin");

  @Test
  void everyKindOfCallSucceedsUnderFaults() {
    Set<String> succeeded = new TreeSet<>();
    Simulation<?> simulation =
        Simulation.of(Ledger::new)
            .workload(Ledger::put)
            .faults(Faults.swarm().focusedOn("group-churn"))
            .duration(Duration.ofSeconds(20))
            .trace(
                line -> {
                  Matcher call = ENDED.matcher(line.contains(" ended") ? line : "");
                  if (call.find()) {
                    succeeded.add(call.group(1));
                  }
                });
    for (long seed = 1; seed <= 40 && !succeeded.containsAll(CALLS); seed++) {
      assertThat(simulation.run(seed).violation()).as("seed %d", seed).isNull();
    }
    assertThat(succeeded).containsAll(CALLS);
  }
}
