// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.process;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.network.Envelope;
import dev.balsa.raft.harness.network.Latency;
import dev.balsa.raft.harness.network.MessageNetwork;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Timeout(300)
class MaelstromClusterTest {
  @Test
  void initIsTheFirstMessageOfARestartedNode(@TempDir Path directory) throws Exception {
    String node = Path.of("src/test/resources/control-node.pl").toAbsolutePath().toString();
    MessageNetwork network =
        new MessageNetwork(
            Set.of("n0"), new Latency(0, Latency.Distribution.CONSTANT), new SplittableRandom(1));
    Cluster cluster =
        new MaelstromCluster(
            List.of(node, "echo", "plain"),
            List.of("n0"),
            directory,
            network,
            Duration.ofMinutes(1));
    try {
      cluster.start();
      cluster.kill("n0");
      // This request overtakes init. A node that does not know its id answers it without a src.
      network.onSend(
          line -> {
            if (line.contains("\"init\"")) {
              network.send(new Envelope("c0", "n0", Json.body("echo").put("msg_id", 1)));
            }
          });
      cluster.restart(List.of("n0"));
      assertThat(cluster.diagnostics().problems()).isEmpty();
    } finally {
      cluster.stop();
    }
  }

  @Test
  void aRestartedNodeGetsItsTopologyBeforeAnyBroadcast(@TempDir Path directory) throws Exception {
    MessageNetwork network = twoNodes();
    Cluster cluster = broadcastCluster(directory, network, Duration.ofHours(1));
    try {
      startAndKillFirst(cluster);
      network.connect("c1", reply -> {});
      // This request arrives between init and topology.
      network.onSend(
          line -> {
            if (line.contains("\"topology\"")) {
              network.send(new Envelope("c1", "n0", broadcast()));
            }
          });
      cluster.restart(List.of("n0"));

      awaitBroadcast(cluster, "n1");
    } finally {
      cluster.stop();
    }
  }

  /**
   * A node that starts slowly must forward the value. With needs-a-peer and awaits-a-peer, the node
   * waits for the value in init. With awaits-a-peer it sends nothing first, so it gets the value
   * only after half of the init timeout. The others have an hour, so that this timer never fires.
   */
  @ParameterizedTest
  @CsvSource({"starts-slowly, n1, PT1H", "needs-a-peer, n0, PT1H", "awaits-a-peer, n0, PT40S"})
  void aPeersRequestDuringInitIsNotLost(
      String trait, String reader, Duration initTimeout, @TempDir Path directory) throws Exception {
    MessageNetwork network = twoNodes();
    Cluster cluster = broadcastCluster(directory, network, initTimeout);
    try {
      startAndKillFirst(cluster);
      Path removedInInit = Files.createFile(directory.resolve("nodes/n0").resolve(trait));
      CompletableFuture<Void> peer =
          CompletableFuture.runAsync(
              () -> {
                await(() -> Files.notExists(removedInInit));
                network.send(new Envelope("n1", "n0", broadcast()));
              });
      cluster.restart(List.of("n0"));
      peer.join();

      awaitBroadcast(cluster, reader);
    } finally {
      cluster.stop();
    }
  }

  private static MessageNetwork twoNodes() {
    return new MessageNetwork(
        Set.of("n0", "n1"), new Latency(0, Latency.Distribution.CONSTANT), new SplittableRandom(1));
  }

  private static Cluster broadcastCluster(
      Path directory, MessageNetwork network, Duration initTimeout) {
    String node = Path.of("src/test/resources/control-node.pl").toAbsolutePath().toString();
    return new MaelstromCluster(
        List.of(node, "broadcast", "one-hop"),
        List.of("n0", "n1"),
        directory,
        network,
        initTimeout);
  }

  private static void startAndKillFirst(Cluster cluster) throws Exception {
    ObjectNode topology = Json.body("topology");
    ObjectNode neighbors = topology.putObject("topology");
    neighbors.putArray("n0").add("n1");
    neighbors.putArray("n1").add("n0");
    cluster.start();
    cluster.askAll(topology);
    cluster.kill("n0");
  }

  private static ObjectNode broadcast() {
    return Json.body("broadcast").put("msg_id", 1).put("message", 7);
  }

  private static void awaitBroadcast(Cluster cluster, String node) {
    awaitAsserted(
        () ->
            assertThat(cluster.ask(node, Json.body("read"), 1, TimeUnit.MINUTES).get("messages"))
                .hasToString("[7]"));
    assertThat(cluster.diagnostics().problems()).isEmpty();
  }
}
