// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import static dev.balsa.examples.sample.GeneratedProject.DB;
import static dev.balsa.examples.sample.GeneratedProject.MACHINE;
import static dev.balsa.examples.sample.GeneratedProject.MAIN;
import static dev.balsa.examples.sample.GeneratedProject.UNIT_TEST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.release.ReleaseFile;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** Runs the sample's own tests in later releases, which carry a kept jar. It is no template. */
@Tag("slow")
class KeptReleaseTest {
  @TempDir Path temporary;
  private GeneratedProject project;
  private final List<URLClassLoader> loaders = new ArrayList<>();

  @BeforeEach
  void generate() throws IOException {
    project = new GeneratedProject(temporary);
  }

  @AfterEach
  void close() throws IOException {
    for (URLClassLoader loader : loaders) {
      loader.close();
    }
  }

  /**
   * The third release has two SQL files, and a column that no query or invariant could read before.
   */
  @Test
  void theSimulationUpgradesFromTheKeptReleaseWithoutAnyGuard() throws Exception {
    keep(1);
    project.countShippedUnits();
    keep(2);
    renameReservedIn(3);
    project.write(DB + "migration/V4__index.sql", "CREATE INDEX by_held ON stock (held);");
    TypedSimulation<?, ?, ?> simulation = simulation();

    SimulationReport report = simulation.duration(Duration.ofSeconds(10)).check();

    assertThat(report.toString())
        .containsPattern("\nChecked: .*invariants.*upgrade and rollback, the raise");
    assertThat(report.onTimeCalls()).containsOnlyKeys(2, 4);
    assertThat(report.excused())
        .containsEntry("a kept jar was not scanned for clocks and random numbers", 1L);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> simulation.fromVersion(1))
        .withMessageContaining("below version 2 of the kept release; remove the call");
  }

  @Test
  void invariantsRunFromTheRaiseOnAlsoOnTheKeptReleasesRows() throws Exception {
    keep(1);
    project.write(DB + "migration/V2__wrong.sql", "UPDATE stock SET reserved = 0;");

    assertThatThrownBy(simulation()::checkWithoutFaults)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContainingAll("raise the version to 2", "reserved is the sum");
  }

  @Test
  void invariantsThatNeverRanAreNotReportedAsChecked() throws Exception {
    keep(1);
    project.write(
        DB + "migration/V2__refused.sql",
        "ALTER TABLE stock ADD COLUMN price INTEGER DEFAULT 0 CHECK (price > 0);");

    SimulationReport report = simulation().allow("the migration to version 2 is refused").check();

    assertThat(report.toString())
        .containsPattern("\nNot checked: invariants \\(they run only after");
  }

  @Test
  void aHandlerThatBypassesTheKeptReleaseIsNamed() throws Exception {
    keep(1);
    renameReservedIn(2);
    project.edit(MACHINE, ".withPreviousRelease(PROTOCOL)", "");

    assertThatThrownBy(simulation()::checkWithoutFaults)
        .hasMessageContainingAll("no such column", "only through a handler with withPrevious");
  }

  @Test
  void aFaultOfTheKeptReleaseIsNamedAndItsUpgradeCanBeLeftOut() throws Exception {
    String correct = "long available = stock(item).available();";
    String faulty = "long available = Long.parseLong(item) + System.nanoTime();";
    project.edit(MACHINE, correct, faulty);
    keep(1);
    project.edit(MACHINE, faulty, correct);

    assertThatThrownBy(simulation()::checkWithoutFaults)
        .hasMessageContainingAll("NumberFormat", "ran in the kept release", "fromVersion(2)");
    // The scan does not report the clock, which only the kept release reads.
    assertThat(simulation().fromVersion(2).checkWithoutFaults().onTimeCalls()).containsOnlyKeys(2);
  }

  @Test
  void theTestKitRunsTheKeptReleaseUntilTheRaise() throws Exception {
    keep(1);
    project.countShippedUnits();
    project.edit(
        MAIN + "InventoryApi.java",
        "long reserved) implements Result {\r\n",
        "long reserved, @dev.balsa.raft.service.Since(2) long shipped) implements Result {\r\n"
            + "public Stock(String item, long onHand, long reserved) { this(item, onHand, reserved, 0); }");
    String test =
        """
        void countsFromTheRaiseOn() {
          var commands = InventoryApi.PROTOCOL.commands();
          try (var machine = TestMachine.startBeforeRaise(commands, InventoryMachine::new)) {
            machine.call(new Restock("apple", 10));
            long early = machine.call(new Reserve("apple", 3)).reservationId();
            long late = machine.call(new Reserve("apple", 2)).reservationId();
            assertEquals(0, machine.call(new Ship(early)).shipped()); // release 1 counts nothing

            machine.raiseVersion(2);
            assertEquals(2, machine.call(new Ship(late)).shipped());
          }
        }

        void restartsBeforeTheRaise() {
          try (var machine = TestMachine.startBeforeRaise(InventoryApi.PROTOCOL.commands(), InventoryMachine::new)) {
            machine.restart();
            machine.call(new Restock("apple", 10));
            machine.call(new Reserve("apple", 3));
            machine.restart();
            machine.advance(RESERVATION_TIME.plusSeconds(1));
            assertEquals(1, machine.node().applicationVersion());
            assertEquals(new Totals(1, 10, 0), machine.ask(InventoryMachine.QUERIES::answer, new GetTotals()));
          }
        }
        """;
    project.edit(UNIT_TEST, "  @AfterEach", test + "  @AfterEach");

    project.runTest(
        "InventoryMachineTest", "countsFromTheRaiseOn", "restartsBeforeTheRaise", "close");
  }

  @Test
  void aFirstReleaseCannotStartBeforeARaise() {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> TestMachine.startBeforeRaise(SampleApi.PROTOCOL.commands(), SampleMachine::new))
        .withMessageContaining("SampleMachine has no previous release");
  }

  private void renameReservedIn(int version) throws IOException {
    project.write(
        DB + "migration/V" + version + "__rename.sql",
        "ALTER TABLE stock RENAME COLUMN reserved TO held;");
    project.edit(
        MACHINE, "SELECT * FROM stock", "SELECT item, on_hand, held AS reserved FROM stock");
    project.edit(MACHINE, "SUM(reserved)", "SUM(held)");
    project.edit(MACHINE, "WHERE reserved >", "WHERE held >");
    project.edit(MACHINE, "OR reserved <>", "OR held <>");
    project.edit(MACHINE, "reserved = reserved", "held = held");
  }

  /** Builds the project's jar, and keeps it as if it were deployed. */
  private void keep(int version) throws IOException {
    Path jar = temporary.resolve("release-" + version + ".jar");
    Path resources = project.root.resolve("src/main/resources");
    String classes = project.compile("src/main").toString();
    String[] arguments = {
      "cf", jar.toString(), "-C", classes, ".", "-C", resources.toString(), "."
    };
    assertThat(ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, arguments))
        .isZero();
    ReleaseFile.main(
        new String[] {Integer.toString(version), jar.toString(), resources.toString()});
  }

  /** The project's simulation, with one short seed. */
  private TypedSimulation<?, ?, ?> simulation() throws Exception {
    URLClassLoader loader = project.load();
    loaders.add(loader);
    var method =
        loader.loadClass("com.example.InventorySimulationTest").getDeclaredMethod("simulation");
    var simulation = (TypedSimulation<?, ?, ?>) ReflectionSupport.invokeMethod(method, null);
    return simulation.seeds(1).clients(2).faults(Faults.none()).duration(Duration.ofSeconds(6));
  }
}
