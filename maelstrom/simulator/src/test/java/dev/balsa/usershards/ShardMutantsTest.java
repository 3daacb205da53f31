// SPDX-License-Identifier: Apache-2.0
package dev.balsa.usershards;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.PlantedChange;
import dev.balsa.raft.planted.PlantedRun;
import dev.balsa.raft.planted.ScenarioTags;
import dev.balsa.raft.simulator.ShardedSimulation;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects the bugs of {@code planted/shards.txt}: the first, or those in {@code -Dshard.mutants}.
 */
@Tag("slow")
class ShardMutantsTest {
  private static final List<PlantedChange> MUTANTS =
      PlantedChange.readAll(Path.of("src/test/resources/planted/shards.txt"));

  @TempDir Path directory;

  /** Runs in a JVM that has the mutant first on its class path. */
  static final class Search {
    private Search() {}

    public static void main(String[] args) {
      ShardedSimulation.of(new LeaseService()).seeds(Integer.parseInt(args[0])).check();
    }
  }

  @Test
  void everyMutantFitsTheSources() {
    MUTANTS.forEach(
        mutant -> assertThat(mutant.applyTo(ScenarioTags.root()).source()).isNotEmpty());
  }

  @TestFactory
  Stream<DynamicTest> theSimulationFindsEachMutant() {
    String wanted = System.getProperty("shard.mutants", MUTANTS.get(0).id());
    return MUTANTS.stream()
        .filter(mutant -> mutant.id().matches(wanted))
        .map(mutant -> DynamicTest.dynamicTest(mutant.toString(), () -> find(mutant)));
  }

  private void find(PlantedChange mutant) throws IOException, InterruptedException {
    Path own = Files.createDirectory(directory.resolve(mutant.id()));
    assertThat(PlantedRun.compile(mutant, own)).isTrue();
    boolean isFirst = mutant.equals(MUTANTS.get(0));
    Path output = own.resolve("output.txt");
    Process search =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                own.resolve("classes") + File.pathSeparator + System.getProperty("java.class.path"),
                Search.class.getName(),
                isFirst ? "3" : "100")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(search.waitFor(15, TimeUnit.MINUTES)).isTrue();
    } finally {
      search.destroyForcibly();
    }
    assertThat(Files.readString(output))
        .contains("SimulationFailure: seed", isFirst ? "deletes its replica" : "replay with");
  }
}
