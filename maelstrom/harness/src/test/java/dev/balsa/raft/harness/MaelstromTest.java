// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes as processes, and wrong ones; the command as a user runs it. */
@Tag("e2e")
@Timeout(300)
class MaelstromTest {
  @TempDir private Path store;

  @Test
  void aCorrectNodeIsValidUnderFaults() throws Exception {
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
            "25",
            "--nemesis",
            "partition,kill,pause",
            "--nemesis-interval",
            "3",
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

  /** Faults that the node takes part in. */
  @Test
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

  /** Who does not know such requests is not made to look tested by them. */
  @Test
  void aNodeWhoseDiskCannotBeTroubledIsRefusedThat() throws Exception {
    assertThat(Runs.run(store, wrongNode(), "lin-kv", "--nemesis", "partition,full-disk"))
        .isEqualTo(2);
  }

  @Test
  void anUnreplicatedNodeIsFound() throws Exception {
    int code =
        Runs.run(
            store,
            wrongNode(),
            "lin-kv",
            "--rate",
            "100",
            "--time-limit",
            "4",
            "--availability",
            "0.1");
    assertThat(code).isEqualTo(1);
    assertThat(Runs.results(store, "lin-kv").at("/workload/failure").asText())
        .contains("there is no place for");
    assertThat(store.resolve("lin-kv").resolve("latest").resolve("failure.html")).exists();
  }

  /** Whoever asks a node that was killed gets no answer, and all that is answered is right. */
  @Test
  void whatFailsIsNotAvailable() throws Exception {
    int code =
        Runs.run(
            store,
            Runs.node(),
            "echo",
            "--rate",
            "50",
            "--time-limit",
            "4",
            "--nemesis",
            "kill",
            "--nemesis-interval",
            "1",
            "--availability",
            "total");
    JsonNode results = Runs.results(store, "echo");
    assertThat(code).as(results.toPrettyString()).isEqualTo(1);
    assertThat(results.at("/availability/valid?").asBoolean(true)).isFalse();
    assertThat(results.at("/workload/valid?").asBoolean()).isTrue();
  }

  private String wrongNode() throws IOException {
    return Programs.java(
            store.resolve("wrong-node"),
            System.getProperty("java.class.path"),
            UnreplicatedNode.class.getName())
        .toString();
  }

  @Test
  void whatDoesNotStartIsSaidSo() {
    assertThat(Runs.run(store, "/bin/true", "lin-kv")).isEqualTo(2);
    assertThat(Runs.run(store, "/no/such/file", "lin-kv")).isEqualTo(2);
    assertThat(Runs.run(store, Runs.node(), "lin")).isEqualTo(2);
    assertThat(Runs.run(store, Runs.node(), "lin-kv", "--nemesis", "rain")).isEqualTo(2);
    assertThat(Runs.run(store, Runs.node(), "lin-kv", "--concurrency", "n")).isEqualTo(2);
    assertThat(Runs.run(store, Runs.node(), "lin-kv", "--availability", "most")).isEqualTo(2);
    assertThat(Runs.run(store, Runs.node(), "txn-list-append", "--consistency-models", "causal"))
        .isEqualTo(2);
  }
}
