// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Simulates the queue with derived commands, and compares those with the written generator. */
@Tag("slow")
class DerivedJobsTest {
  /** Gives the invariant a count that does not rely on the table {@code done}. */
  private static class Queue extends JobQueue {
    boolean hasRightTotal() {
      String sql = "SELECT COUNT(*) FROM jobs WHERE state = 'DONE'";
      return query(sql, row -> row.getLong(1)).get(0) == count(Jobs.State.DONE);
    }
  }

  private final Logger hosts = (Logger) LoggerFactory.getLogger("dev.balsa");
  private final Level level = hosts.getLevel();

  @BeforeEach
  void silenceTheHosts() {
    hosts.setLevel(Level.OFF);
  }

  @AfterEach
  void restoreTheLogLevel() {
    hosts.setLevel(level);
  }

  private static TypedSimulation<?, ?, Queue> derived(Supplier<Queue> machines) {
    return withChecks(Simulation.of(machines, Jobs.PROTOCOL.commands()));
  }

  private static TypedSimulation<?, ?, Queue> written(Supplier<Queue> machines) {
    return withChecks(
        Simulation.of(machines, Jobs.PROTOCOL.commands(), SimulatedJobQueueTest::anyCommand));
  }

  private static TypedSimulation<?, ?, Queue> withChecks(TypedSimulation<?, ?, Queue> simulation) {
    return simulation
        .queries(Queue::count, Jobs.PROTOCOL.queries())
        .invariant("the total is right", Queue::hasRightTotal)
        .failOnWarnings()
        .seeds(2);
  }

  @Test
  void theQueueSurvivesDerivedCommands() {
    SimulationReport report = derived(Queue::new).seeds(1).check();

    assertThat(report.outcomes()).containsOnlyKeys("Submit", "Take", "Complete");
    assertThat(report.outcomes().values()).allMatch(counts -> counts.containsKey("succeeded"));
  }

  @Test
  @Tag("extended")
  void bothFindAnIdThatComesFromAField() {
    class Counting extends Queue {
      private long submitted;

      @Override
      protected Jobs.Result apply(Jobs.Command command, long index) {
        return super.apply(command, command instanceof Jobs.Submit ? ++submitted : index);
      }
    }
    String hint = "the instance field Counting.submitted";
    assertThatThrownBy(derived(Counting::new)::check).hasMessageContaining(hint);
    assertThatThrownBy(written(Counting::new)::check).hasMessageContaining(hint);
  }

  @Test
  void differingRowsAreShownAsRows() {
    class Numbering extends Queue {
      private long submitted;

      @Override
      protected Jobs.Result apply(Jobs.Command command, long index) {
        Jobs.Result result = super.apply(command, index);
        if (command instanceof Jobs.Submit) {
          // It changes no result, so only the comparison of states can find it.
          String payload = "x".repeat(300) + " number " + ++submitted;
          update("INSERT INTO jobs VALUES (?, ?, 'NOTE', 0, 0)", -index, payload);
        }
        return result;
      }
    }
    assertThatThrownBy(derived(Numbering::new)::check)
        .hasMessageContaining("the instance field Numbering.submitted")
        .hasMessageFindingMatch(
            "only .*: jobs\\|id=-\\d+\\|payload=x+\\.\\.\\.x+ number \\d+\\|state=NOTE")
        .hasMessageNotContaining("at byte");
  }

  @Test
  @Tag("extended")
  void onlyDerivedCommandsFindAJobThatCompletesTwice() {
    class Lenient extends Queue {
      @Override
      protected Jobs.Result apply(Jobs.Command command, long index) {
        Jobs.Result result = super.apply(command, index);
        if (command instanceof Jobs.Complete done && result instanceof Jobs.None) {
          // As if the statement's condition allowed any state but WAITING.
          update(
              "UPDATE jobs SET state = 'DONE' WHERE id = ? AND attempt = ? AND state <> 'WAITING'",
              done.id(),
              done.attempt());
        }
        return result;
      }
    }
    assertThatThrownBy(derived(Lenient::new)::check).hasMessageContaining("the total is right");
    assertThat(written(Lenient::new).check().warnings()).isEmpty();
  }
}
