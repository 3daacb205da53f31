// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.planted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.balsa.raft.planted.PlantedChange;
import dev.balsa.raft.planted.PlantedRun;
import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plants the changes of {@code scenarios/changes.txt} and of {@code planted/changes.txt}, one at a
 * time, and has the simulator find them. Takes hours with {@code .ci/planted}, which sets the
 * properties; without, the first change shows that the machinery works.
 */
@Tag("slow")
class SimulatedChangesTest {
  private static final Path ROOT = ScenarioTags.root();
  private static final Path PAGE = ROOT.resolve("maelstrom/traceability/injected-bugs.md");
  private static final Path RESULTS = Path.of("target", "planted", "results.txt");

  /** How many the simulator is to find, whatever else it cannot see. */
  private static final int LEAST_FOUND = 40;

  private static final List<PlantedChange> CHANGES = changes();

  @TempDir Path directory;

  private static List<PlantedChange> changes() {
    List<PlantedChange> changes = new ArrayList<>();
    changes.addAll(
        PlantedChange.readAll(ROOT.resolve("raft-core/src/test/resources/scenarios/changes.txt")));
    changes.addAll(
        PlantedChange.readAll(
            ROOT.resolve("maelstrom/simulator/src/test/resources/planted/changes.txt")));
    return changes;
  }

  @TestFactory
  Stream<DynamicTest> theSimulatorFindsEachChange() throws IOException {
    String wanted = System.getProperty("planted", CHANGES.get(0).id());
    Duration cpuAtMost = Duration.ofSeconds(Integer.getInteger("planted.seconds", 600));
    // What took hours to find is not lost to whoever runs all tests.
    Path file = System.getProperty("planted") == null ? directory.resolve("results") : RESULTS;
    if (!Boolean.getBoolean("planted.resume")) {
      Files.deleteIfExists(file);
    }
    Finds finds = new Finds(file);
    ExecutorService jobs = Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
    List<DynamicTest> tests = new ArrayList<>();
    for (PlantedChange change :
        select(wanted).stream().filter(each -> !isDone(finds.of(each), cpuAtMost)).toList()) {
      Future<Find> find = jobs.submit(() -> hunt(change, cpuAtMost, finds));
      tests.add(
          dynamicTest(
              change.toString(),
              () -> assertThat(find.get().isCaught()).as(find.get().toString()).isTrue()));
    }
    jobs.shutdown();
    return tests.stream();
  }

  private static Optional<Find> recorded(PlantedChange change) throws IOException {
    return Finds.readTable(PAGE).stream().filter(find -> find.isOf(change)).findFirst();
  }

  /**
   * A bug of a Raft rule or a storage fault has tagged tests, and counts once it has been found.
   */
  private static boolean isFindable(PlantedChange change) throws IOException {
    return change.id().matches("(R-|W)[0-9].*")
        ? recorded(change).isPresent()
        : !Finds.isListedAsMissed(PAGE, change);
  }

  private static List<PlantedChange> select(String wanted) throws IOException {
    List<PlantedChange> selected = new ArrayList<>();
    for (PlantedChange change : CHANGES) {
      if (wanted.equals("all")
          || (wanted.equals("findable") && isFindable(change))
          || List.of(wanted.split(",")).contains(change.id())) {
        selected.add(change);
      }
    }
    return selected;
  }

  @Test
  void theExtendedRunLeavesOutWhatThePageListsAsNotFound() throws IOException {
    assertThat(select("findable"))
        .extracting(PlantedChange::id)
        .contains("R-01", "R-49", "W16", "fence-03", "session-08", "sleep-01", "sleep-03")
        .doesNotContain("R-06");
  }

  private static boolean isDone(Optional<Find> known, Duration cpuAtMost) {
    return known
        .filter(find -> find.isCaught() || find.cpuSeconds() >= cpuAtMost.toSeconds())
        .isPresent();
  }

  private Find hunt(PlantedChange change, Duration cpuAtMost, Finds finds) throws Exception {
    Path own = Files.createTempDirectory(directory, change.id());
    Hunt hunt = new Hunt(change, own);
    Find find =
        Boolean.getBoolean("planted.blind")
            ? hunt.runBlind(cpuAtMost)
            : hunt.run(cpuAtMost, recorded(change).filter(known -> !known.profile().isEmpty()));
    synchronized (finds) {
      finds.put(find);
    }
    System.out.println(find);
    return find;
  }

  @Test
  void everyChangeFitsTheSourcesAndCompiles() throws IOException {
    for (PlantedChange change : CHANGES) {
      Path own = Files.createTempDirectory(directory, change.id());
      assertThat(PlantedRun.compile(change, own)).as(change.toString()).isTrue();
    }
  }

  /** With {@code -Dplanted.rewrite=true} the page gets the results of {@code .ci/planted}. */
  @Test
  void thePageTellsOfChangesThatThereAre() throws IOException {
    if (Boolean.getBoolean("planted.rewrite")) {
      assertThat(System.getenv("CI")).as("the page is not rewritten where it is judged").isNull();
      new Finds(RESULTS).writeTable(PAGE);
    }
    assertThat(Finds.readTable(PAGE))
        .extracting(find -> find.id() + ", " + find.story())
        .hasSizeGreaterThanOrEqualTo(LEAST_FOUND)
        .isSubsetOf(CHANGES.stream().map(Object::toString).toList());
  }
}
