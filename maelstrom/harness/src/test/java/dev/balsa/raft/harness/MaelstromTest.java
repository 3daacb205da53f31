// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes as processes; the command as a user runs it. */
@Tag("e2e")
@Timeout(300)
class MaelstromTest {
  @TempDir private Path store;

  /**
   * This seed leaves a quorum for nine seconds. Some others kill it before a slow machine has
   * elected a leader, and never restore it, so that no request can succeed.
   */
  @Test
  void aCorrectNodeIsValidUnderFaults() throws Exception {
    int code =
        Runs.run(
            store,
            Runs.node(),
            "lin-kv",
            "--seed",
            "15",
            "--concurrency",
            "2n",
            "--rate",
            "60",
            "--time-limit",
            "15",
            "--nemesis",
            "partition,kill,pause",
            "--nemesis-interval",
            "2.5",
            "--latency",
            "5",
            "--latency-dist",
            "exponential");
    JsonNode results = Runs.results(store, "lin-kv");
    assertThat(code).as(results.toPrettyString()).isZero();
    assertThat(results.at("/stats/ok-count").asInt()).isPositive();
    assertThat(results.get("nemesis")).hasSizeGreaterThan(1);
    Path directory = store.resolve("lin-kv").resolve("latest");
    assertThat(Files.readString(directory.resolve("results.edn"))).contains(":ok-count");
    assertThat(Files.readString(directory.resolve("latency.svg"))).contains("<circle");
    assertThat(Files.readString(directory.resolve("rate.svg"))).contains("<polyline");
    assertThat(Files.readString(directory.resolve("timeline.html")))
        .contains("raft_append_entries", "write key=", "[\"partition\",");
    assertThat(Files.readAllLines(directory.resolve("history.jsonl"))).hasSizeGreaterThan(10);
  }

  @Test
  @Tag("extended")
  void aTypedMachineIsValidUnderAllFaults() throws Exception {
    String flags =
        "--concurrency 2n --rate 60 --time-limit 50 --nemesis-interval 2 --nemesis partition,"
            + "partition-leader,kill,pause,loss,duplicate,slow-disk,full-disk,membership,power-cut"
            + " -- --typed";
    int code = Runs.run(store, Runs.node(), "lin-kv", flags.split(" "));
    JsonNode results = Runs.results(store, "lin-kv");
    assertThat(code).as(results.toPrettyString()).isZero();
    assertThat(results.get("nemesis")).as("valid? and the ten").hasSize(11);
  }

  /** Faults that the node takes part in. */
  @Test
  @Tag("extended")
  void aCorrectNodeIsValidWithBadDisksAndOtherVoters() throws Exception {
    int code =
        Runs.run(
            store,
            Runs.node(),
            "lin-kv",
            "--concurrency",
            "2n",
            "--rate",
            "60",
            "--time-limit",
            "24",
            "--nemesis",
            "slow-disk,full-disk,membership,power-cut",
            "--nemesis-interval",
            "1.5");
    JsonNode results = Runs.results(store, "lin-kv");
    assertThat(code).as(results.toPrettyString()).isZero();
    assertThat(results.get("nemesis")).as("valid? and the four").hasSize(5);
  }
}
