// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.nemesis.Strike;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.tool.Ledger;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The schedules that seeds draw. */
class FaultsTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long HORIZON = 60 * SECOND;

  @Test
  void aStrikeIsReadAsItIsWritten() {
    for (Strike strike : Faults.swarm().draw(SeededRandom.ofSeed(5), HORIZON)) {
      assertThat(Strike.parse(strike.toString())).isEqualTo(strike);
    }
    assertThatThrownBy(() -> Strike.parse("crash 1 2")).hasMessage("not a strike: crash 1 2");
    assertThatThrownBy(() -> Strike.parse("boredom 1 2 3"))
        .hasMessageContaining("no fault boredom");
  }

  @Test
  void strikesOfAKindDoNotOverlapAndComeInOrder() {
    List<Strike> strikes = Faults.all(FaultKind.ISOLATION).draw(SeededRandom.ofSeed(1), HORIZON);
    for (int i = 1; i < strikes.size(); i++) {
      Strike before = strikes.get(i - 1);
      assertThat(strikes.get(i).atNanos()).isGreaterThan(before.atNanos() + before.forNanos());
    }
    assertThat(strikes).isNotEmpty();
  }

  @Test
  @Tag("slow")
  void eachKindIsThereInHalfOfAllSeedsUnlessItIsToldAlone() {
    for (FaultKind kind : FaultKind.all()) {
      long with = 0;
      for (long seed = 0; seed < 200; seed++) {
        boolean has =
            Faults.swarm().draw(SeededRandom.ofSeed(seed), HORIZON).stream()
                .anyMatch(strike -> strike.kind() == kind);
        with += has ? 1 : 0;
      }
      if (kind.isToldAlone()) {
        assertThat(with).as(kind.toString()).isZero();
        continue;
      }
      boolean isInAll = kind == FaultKind.TRANSFER || kind == FaultKind.AMBUSH;
      // Only the half of the seeds without repair has what repair cannot detect.
      long asIfInAllSeeds = kind.isUndetectable() ? 2 * with : with;
      assertThat(asIfInAllSeeds)
          .as(kind.toString())
          .isBetween(isInAll ? 150L : 50L, isInAll ? 200L : 150L);
    }
  }

  /** What was drawn from the seed and what was written down are one run. */
  @Test
  void aScheduleIsReplayedFromItsText() {
    Simulation<Long> simulation =
        Simulation.of(Ledger::new).workload(Ledger::put).duration(Duration.ofSeconds(5));
    SeedResult drawn = simulation.run(11);
    assertThat(drawn.strikes()).isNotEmpty();
    SeedResult replayed =
        simulation.faults(Faults.exactly(drawn.strikes().toArray(String[]::new))).run(11);
    assertThat(replayed.traceHash()).isEqualTo(drawn.traceHash());
  }

  /** Whatever a seed has drawn, there are times in which none of it lasts. */
  @Test
  void eachRunHasTimesWithoutFaults() {
    for (long seed = 1; seed <= 200; seed++) {
      List<Strike> strikes = Faults.swarm().draw(SeededRandom.ofSeed(seed), HORIZON);
      long quiet = 0;
      long over = 0;
      for (Strike strike : strikes) {
        quiet += Math.max(0, strike.atNanos() - over) >= 2 * SECOND ? 1 : 0;
        over = Math.max(over, strike.atNanos() + strike.forNanos());
      }
      assertThat(quiet).as("seed %d", seed).isGreaterThanOrEqualTo(4);
    }
  }
}
