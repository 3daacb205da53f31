// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs three processes of {@link MaelstromHost} under the Maelstrom harness. */
@Tag("e2e")
@EnabledOnOs({OS.LINUX, OS.MAC})
class LinKvTest {
  private static final String OPTIONS =
      "test -w lin-kv --node-count 3 --concurrency 4n --rate 100 --time-limit 25 --seed 1"
          + " --nemesis partition,kill,power-cut --nemesis-interval 2 --init-timeout 60";

  @Test
  void isLinearizableUnderPartitionsKillsAndPowerCuts(@TempDir Path store) throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> jvmOptions =
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            "-cp",
            System.getProperty("java.class.path"));
    List<String> command = new ArrayList<>(List.of(java));
    command.addAll(jvmOptions);
    command.add("dev.balsa.raft.harness.Main");
    command.addAll(List.of(OPTIONS.split(" ", -1)));
    command.addAll(List.of("--store", store.toString(), "--bin", java, "--"));
    command.addAll(jvmOptions);
    command.add(MaelstromHost.class.getName());

    Path output = store.resolve("output");
    Process harness =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(harness.waitFor(5, TimeUnit.MINUTES)).as("the harness ends").isTrue();
    } finally {
      harness.descendants().forEach(ProcessHandle::destroyForcibly);
      harness.destroyForcibly();
    }

    assertThat(harness.exitValue()).as(Files.readString(output)).isZero();
    JsonNode results = new ObjectMapper().readTree(store.resolve("latest/results.json").toFile());
    System.out.println(results);
    assertThat(results.at("/valid?").asText()).isEqualTo("true");
    assertThat(results.at("/nemesis/partition").asInt()).isPositive();
    assertThat(results.at("/nemesis/kill").asInt()).isPositive();
    assertThat(results.at("/nemesis/power-cut").asInt()).isPositive();
    assertThat(results.at("/stats/ok-count").asInt()).isGreaterThan(50);
  }
}
