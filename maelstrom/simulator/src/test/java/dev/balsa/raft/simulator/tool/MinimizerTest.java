// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.search.Minimizer;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MinimizerTest {
  private final List<String> all = IntStream.range(0, 57).mapToObj(Integer::toString).toList();

  @Test
  void whatIsNotNeededIsLeftOut() {
    List<String> needed = List.of("3", "17", "42");
    assertThat(new Minimizer<String>(some -> some.containsAll(needed)).minimize(all))
        .isEqualTo(needed);
  }

  @Test
  void whatIsNeededStays() {
    assertThat(new Minimizer<String>(all::equals).minimize(all)).isEqualTo(all);
  }

  @Test
  void nothingMayBeNeeded() {
    assertThat(new Minimizer<String>(some -> true).minimize(all)).isEmpty();
  }

  @Test
  void faultsWithoutMercyStaySo() {
    assertThat(testOf("beyond").source(List.of("rot 1 2 0003")))
        .contains("Profile.named(\"beyond\").faults().only(");
  }

  @Test
  void theTestNamesEachFault() {
    String source = testOf("calm").source(List.of("crash 1 2 0003"));
    assertThat(source).contains("class Seed7Test").contains("\"crash 1 2 0003\");").contains("7L");
  }

  @Test
  void aShardedOrOperatorScheduleKeepsItsProfile() {
    assertThat(testOf("shards").source(List.of("crash 1 2 0003")))
        .contains("ShardedSimulation.of(new ", "simulator.ShardedSimulation;")
        .contains("Profile.named(\"shards\").faults().only(");
    assertThat(testOf("operator").source(List.of("empty-members 1 2 0003")))
        .contains("Profile.named(\"operator\").faults().only(", "simulator.Profile;");
  }

  private static RegressionTest testOf(String profile) {
    Subject subject = new Subject(Profile.named(profile), 7, Duration.ofMinutes(1), null);
    return new RegressionTest(subject, "Durability", subject.faults().firstFeatureLevel());
  }
}
