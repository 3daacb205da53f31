// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.kit.LocalCluster;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The examples of docs/3-build/test-kit.md. */
@Tag("slow")
class TestingPagesTest {
  @Test
  void twinFindsThatASortedSnapshotChangesTheHolder() {
    class Sorting extends Locks {
      @Override
      protected State state() {
        return new State(new TreeMap<>(super.state().tickets()));
      }
    }
    try (var machine =
        TestMachine.startWithTwin(Locks.PROTOCOL.commands(), Sorting::new).failOnWarnings()) {
      machine.apply(new Locks.Acquire("zoe", "printer", 10));
      machine.apply(new Locks.Acquire("max", "printer", 10));
      assertThatThrownBy(() -> machine.read(locks -> locks.holder("printer")))
          .hasMessageContaining(
              "an order is lost: a restore changes tickets from [zoe, max] to [max, zoe]");
    }
  }

  @Test
  void leaseSurvivesARestartAndThenEnds() {
    try (var machine =
        TestMachine.startWithTwin(Locks.PROTOCOL.commands(), Locks::new).failOnWarnings()) {
      long token = machine.apply(new Locks.Acquire("zoe", "printer", 10));

      machine.snapshot();
      machine.restart();
      assertEquals(token, (long) machine.read(locks -> locks.holder("printer")));

      machine.advance(Duration.ofSeconds(10));
      var late = assertThrows(RejectedException.class, () -> machine.apply(new Locks.Renew("zoe")));
      assertEquals("expired", late.code());
    }
  }

  @Test
  @Tag("slow")
  void formerLeaderLearnsTheHolder() throws Exception {
    try (var cluster = LocalCluster.start(3, Locks.PROTOCOL.commands(), Locks::new)) {
      long leader = cluster.leader();
      cluster.stop(leader);
      var acquire = new Locks.Acquire("zoe", "printer", 3600);
      long token = cluster.client().proposeOnce("zoe-1", acquire).get().value();
      cluster.restart(leader);
      assertEquals(token, (long) cluster.read(leader, locks -> locks.holder("printer")));
    }
  }

  @Test
  @Tag("slow")
  void keepsItsInvariantUnderFaults() {
    SimulationReport report =
        Simulation.of(Locks::new, Locks.PROTOCOL.commands())
            .queries(Locks::holder, Locks.PROTOCOL.queries())
            .invariant("no ticket outlives its lease", this::hasOnlyLiveTickets)
            .failOnWarnings()
            .seeds(2)
            .check();
    System.out.println(report);

    assertThat(report.toString()).containsPattern("Checked: .*invariants");
    assertThat(report.outcomes().get("Renew")).containsOnlyKeys("succeeded", "rejected as expired");
  }

  @Test
  void passesTheSearchAlone() {
    SimulationReport report =
        Simulation.of(Locks::new, Locks.PROTOCOL.commands()).failOnWarnings().checkWithoutFaults();

    assertThat(report.outcomes().get("Acquire")).containsKeys("succeeded", "rejected as name");
  }

  boolean hasOnlyLiveTickets(Locks locks) {
    return locks.state().tickets().values().stream()
        .allMatch(ticket -> ticket.end().isAfter(locks.now()));
  }

  @Test
  void failureReadsAsThePageShowsIt() throws IOException {
    class OffByOne extends Locks {
      @Override
      public void onTime(Instant now) {
        super.onTime(now.minusMillis(1));
      }
    }
    var simulation =
        Simulation.of(OffByOne::new, Locks.PROTOCOL.commands(), LocksTest::anyCommand)
            .invariant("no ticket outlives its lease", this::hasOnlyLiveTickets)
            .failOnWarnings();

    String message = assertThrows(SimulationFailure.class, simulation::check).getMessage();
    assertThat(Files.readAllLines(Path.of("../../docs/3-build/test-kit.md")))
        .containsSequence(message.replace('\\', '/').lines().toList());
  }
}
