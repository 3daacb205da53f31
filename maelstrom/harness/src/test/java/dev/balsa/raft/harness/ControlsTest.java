// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.balsa.raft.planted.PlantedChange;
import dev.balsa.raft.planted.PlantedRun;
import dev.balsa.raft.planted.ScenarioTags;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes that are wrong on purpose ({@code controls.txt}) are found invalid by what clients are
 * told. A run may miss what happens seldom, so there are several, each of its own seed. Takes
 * minutes, so it runs with {@code -Dcontrols=all}, or some by id; each build has the small nodes of
 * {@link ControlNodesTest}.
 */
@Tag("e2e")
class ControlsTest {
  private static final int RUNS_AT_MOST = 20;

  private static final List<PlantedChange> CHANGES =
      PlantedChange.readAll(Path.of("src/test/resources/controls.txt"));

  /** What brings each mistake to light. */
  private static final Map<String, String> FAULTS =
      Map.of(
          "stale-reads", "--nemesis partition-leader --key-count 10 --latency 5",
          "minority-quorum", "--nemesis partition --nemesis-interval 5 --latency 5",
          "early-acknowledgement", "--nemesis power-cut --nemesis-interval 2 --latency 5",
          // Two have to campaign in one term, so that news of the other comes too late.
          "forgotten-vote", "--nemesis partition,pause --nemesis-interval 3 --latency 150");

  @TempDir private Path directory;

  @Test
  void eachChangeCanBeMade() throws IOException {
    assertThat(CHANGES).extracting(PlantedChange::id).hasSameElementsAs(FAULTS.keySet());
    CHANGES.forEach(change -> change.applyTo(ScenarioTags.root()));
  }

  @TestFactory
  Stream<DynamicTest> eachWrongNodeIsFound() {
    String wanted = System.getProperty("controls", "");
    return FAULTS.keySet().stream()
        .filter(id -> wanted.equals("all") || List.of(wanted.split(",")).contains(id))
        .sorted()
        .map(id -> dynamicTest(id, () -> assertFound(id)));
  }

  private void assertFound(String id) throws IOException {
    Path home = Files.createDirectory(directory.resolve(id));
    StringBuilder classPath = new StringBuilder();
    List<PlantedChange> changes = CHANGES.stream().filter(one -> one.id().equals(id)).toList();
    for (PlantedChange change : changes) {
      Path changed = Files.createTempDirectory(home, "change");
      assertThat(PlantedRun.compile(change, changed)).isTrue();
      classPath.append(changed.resolve("classes")).append(File.pathSeparator);
    }
    classPath.append(System.getProperty("java.class.path"));
    Path program =
        Programs.java(home.resolve("node"), classPath.toString(), "dev.balsa.raft.maelstrom.Main");
    int runs = 0;
    int code = 0;
    while (code != 1 && runs < RUNS_AT_MOST) {
      runs++;
      code = run(program, home.resolve("store"), FAULTS.get(id), runs);
    }
    System.out.printf("| `%s` | %s | %d |%n", id, changes.get(0).story(), runs);
    assertThat(code).as("%s, in %d runs", id, runs).isEqualTo(1);
  }

  private static int run(Path program, Path store, String faults, int seed) {
    return Main.commandLine()
        .execute(
            ("test -w lin-kv --node-count 3 --concurrency 4n --rate 150 --time-limit 30"
                    + " --latency-dist exponential %s"
                    + " --bin %s --store %s --seed %d")
                .formatted(faults, program, store, seed)
                .split(" "));
  }
}
