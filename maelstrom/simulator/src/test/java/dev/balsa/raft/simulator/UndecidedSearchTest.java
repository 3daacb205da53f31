// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.checker.Budget;
import dev.balsa.raft.simulator.tool.BuiltIn;
import dev.balsa.raft.simulator.tool.Ledger;
import dev.balsa.raft.simulator.tool.LedgerService;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A search that runs out of budget is not taken for a pass. */
@Isolated
class UndecidedSearchTest {
  private static Simulation<?> exhausted(Simulation<?> simulation) {
    return simulation
        .faults(Faults.none())
        .duration(Duration.ofSeconds(1))
        .seeds(1)
        .search(Budget.STANDARD.steps(1));
  }

  private static Simulation<?> withRetries() {
    return exhausted(BuiltIn.SESSIONS.simulation());
  }

  @Test
  void checkFailsIfNoHistoryWasChecked() {
    assertThatThrownBy(withRetries()::check)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("no history was checked")
        .hasMessageContaining("Model.key");
  }

  @Test
  void checkWarnsIfSomeHistoriesWereNotChecked() {
    Simulation<?> decided = exhausted(Simulation.of(new LedgerService(Ledger::new)));
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(printed, true, UTF_8));
    try {
      decided.seeds(2).check(seed -> (seed == 1 ? withRetries() : decided).run(1));
    } finally {
      System.setErr(original);
    }
    assertThat(printed.toString(UTF_8)).contains("1 of 2 seeds are undecided");
  }

  @Test
  void theReportCountsOnlyHistoriesThatTheLogCannotCheck() {
    SimulationReport report = exhausted(Simulation.of(new LedgerService(Ledger::new))).check();
    assertThat(report.toString()).doesNotContain("undecided");

    report = report.plus(withRetries().run(1));
    assertThat(report.undecided()).isEqualTo(1);
    assertThat(report.toString()).contains("(1 undecided: history not fully checked)");
  }
}
