// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.fasterxml.jackson.databind.JsonNode;
import dev.balsa.raft.harness.json.Json;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Real members of the key-value cluster, behind a network of ours; the command as a user runs it.
 */
@Tag("e2e")
@Timeout(300)
class KeyValueTest {
  private static final int ATTEMPTS = 4;

  @TempDir private Path store;

  private int run(CommandLine line, String arguments) throws Exception {
    Path program = Path.of("../../examples/kv/src/test/bin/member").toAbsolutePath();
    String all = "test-kv --node-count 3 --program " + program + " --store " + store + " ";
    return line.execute((all + arguments).split(" "));
  }

  /** The seed is fixed, because some leave no quorum for the whole of so short a run. */
  @Test
  void aCorrectClusterIsValidUnderFaults() throws Exception {
    int code =
        run(
            Main.commandLine(),
            "-w watch --concurrency 2n --rate 60 --time-limit 10 --recovery-time 0"
                + " --nemesis partition,kill,pause --nemesis-interval 1.5 --seed 15");
    Path file = store.resolve("watch").resolve("latest").resolve("results.json");
    JsonNode results = Json.MAPPER.readTree(file.toFile());
    assertThat(code).as(results.toPrettyString()).isZero();
    assertThat(results.get("nemesis")).as("valid? and the three").hasSize(4);
    assertThat(results.at("/workload/final-reads").asInt()).isEqualTo(3);
  }

  /**
   * An isolated member misses entries that the leader then drops, so it installs a snapshot while
   * its clients stay connected. On a slow machine a run may show too little; that is tried again,
   * but an invalid run never is.
   */
  @ParameterizedTest
  @ValueSource(strings = {"auth", "lease", "lock", "watch"})
  @Tag("extended")
  void isValidWhileRunningMembersInstallSnapshots(String workload) throws Exception {
    JsonNode results = null;
    for (int seed = 1; seed <= ATTEMPTS; seed++) {
      int code =
          run(
              Main.commandLine(),
              "-w %s --seed %d --time-limit %d".formatted(workload, seed, 5 * seed)
                  + " --concurrency 3n --rate 100 --recovery-time 0"
                  + " --nemesis isolate --nemesis-interval 1.5"
                  + " -- --snapshot-count=5 --snapshot-catchup-entries=0"
                  + " --heartbeat-interval=50 --election-timeout=500"
                  + " --experimental-watch-progress-notify-interval=100ms");
      results = Runs.results(store, workload);
      assertThat(code).as(results.toPrettyString()).isNotEqualTo(1);
      if (code == 0 && installs(results) > 0) {
        return;
      }
    }
    fail("no valid run with an installed snapshot; the last: " + results);
  }

  private static int installs(JsonNode results) {
    int count = 0;
    for (JsonNode ofMember : results.get("snapshots-installed")) {
      count += ofMember.asInt();
    }
    return count;
  }

  /** A test that never finds anything proves nothing. */
  @Test
  void readsThatMayBeOldAreFound() throws Exception {
    int code =
        run(
            Main.commandLine(),
            "-w register --serializable --concurrency 4n --rate 200 --time-limit 10"
                + " --key-count 1 --latency 50");
    assertThat(code).isEqualTo(1);
  }

  @Test
  void whatTcpDoesNotDoIsRefused() throws Exception {
    List<String> refusals = new ArrayList<>();
    CommandLine line =
        Main.commandLine()
            .setExecutionExceptionHandler(
                (failure, command, parsed) -> {
                  refusals.add(failure.getMessage());
                  return 2;
                });
    assertThat(run(line, "-w register --nemesis duplicate")).isEqualTo(2);
    assertThat(refusals).containsExactly("--nemesis duplicate: on TCP nothing arrives twice");
  }
}
