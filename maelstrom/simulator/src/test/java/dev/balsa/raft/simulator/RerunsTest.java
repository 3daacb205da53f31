// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Reruns;
import dev.balsa.raft.simulator.tool.Ledger;
import dev.balsa.raft.simulator.tool.LedgerService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RerunsTest {
  private static final String COMMON = Marks.TARGET + "common";
  private static final String RARE = Marks.TARGET + "rare";

  /** The seed that a campaign plans when this seed has reached only this mark. */
  private static long rerunOf(long seed, String mark) {
    Reruns reruns = new Reruns();
    reruns.add(seed, List.of(Marks.TARGET + mark), 0, Map.of());
    return reruns.seedAt(seed + Reruns.lead(0));
  }

  @Test
  void theMarkSeenLeastIsAimedAtInTheSeedThatReachedIt() {
    Reruns reruns = new Reruns();
    reruns.add(7, List.of(COMMON, RARE), 3, Map.of(COMMON, 4L, RARE, 1L));
    reruns.add(8, List.of(COMMON), 4, Map.of(COMMON, 5L, RARE, 1L));

    long seed = reruns.seedAt(8 + Reruns.lead(4));
    assertThat(Reruns.original(seed)).isEqualTo(7);
    assertThat(Reruns.aimsAt(seed, "rare")).isTrue();
    assertThat(Reruns.aimsAt(seed, "common")).isFalse();
    assertThat(reruns.seedAt(9)).isEqualTo(9);
  }

  @Test
  void aSeedThatNoRerunCanNameIsNotRepeated() {
    for (long seed : new long[] {-100, 10_000_000_000_000L}) {
      assertThat(Reruns.original(seed)).isEqualTo(seed);
      assertThat(rerunOf(seed, "rare")).isEqualTo(seed + Reruns.lead(0));
    }
  }

  @Test
  void aRerunEqualsItsOriginalUntilAFaultFollowsTheMark() {
    String mark = "candidate becomes leader";
    List<String> original = traceOf(5);
    List<String> rerun = traceOf(rerunOf(5, mark));

    assertThat(original).noneMatch(line -> line.contains("has reached"));
    assertThat(rerun).anyMatch(line -> line.endsWith("has reached: " + mark));
    List<String> beforeElection =
        original.stream().takeWhile(line -> !line.contains("RequestVoteResponse")).toList();
    assertThat(beforeElection).hasSizeGreaterThan(20);
    assertThat(rerun).containsSequence(beforeElection);
  }

  @Test
  void checkReplacesSeedsByReruns() {
    SeedResult passed =
        Simulation.of(new LedgerService(Ledger::new))
            .faults(Faults.exactly("ambush 0 1000000000 1"))
            .duration(Duration.ofSeconds(1))
            .run(1);
    List<Long> seeds = new ArrayList<>();
    SimulationReport report =
        SimulationFailure.check(
            1,
            21,
            seed -> {
              seeds.add(seed);
              return passed;
            });

    assertThat(report.seeds()).isEqualTo(21);
    assertThat(seeds.get(20)).isNotEqualTo(1);
    assertThat(Reruns.original(seeds.get(20))).isEqualTo(1);
  }

  private static List<String> traceOf(long seed) {
    List<String> lines = new ArrayList<>();
    SeedResult result =
        Simulation.of(new LedgerService(Ledger::new))
            .faults(Faults.exactly("ambush 1999999999 1 1"))
            .duration(Duration.ofSeconds(2))
            .trace(lines::add)
            .run(seed);
    assertThat(result.violation()).isNull();
    return lines;
  }
}
