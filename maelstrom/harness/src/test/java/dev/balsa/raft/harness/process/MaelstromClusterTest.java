// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.process;

import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.network.Envelope;
import dev.balsa.raft.harness.network.Latency;
import dev.balsa.raft.harness.network.MessageNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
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
    String node = Path.of("src/test/resources/control-node.pl").toAbsolutePath().toString();
    List<String> names = List.of("n0", "n1");
    MessageNetwork network =
        new MessageNetwork(
            Set.copyOf(names),
            new Latency(0, Latency.Distribution.CONSTANT),
            new SplittableRandom(1));
    Cluster cluster =
        new MaelstromCluster(
            List.of(node, "broadcast", "one-hop"),
            names,
            directory,
            network,
            Duration.ofMinutes(1));
    ObjectNode topology = Json.body("topology");
    ObjectNode neighbors = topology.putObject("topology");
    neighbors.putArray("n0").add("n1");
    neighbors.putArray("n1").add("n0");
    try {
      cluster.start();
      cluster.askAll(topology);
      cluster.kill("n0");
      network.connect("c1", reply -> {});
      // This request arrives between init and topology.
      ObjectNode broadcast = Json.body("broadcast").put("msg_id", 1).put("message", 7);
      network.onSend(
          line -> {
            if (line.contains("\"topology\"")) {
              network.send(new Envelope("c1", "n0", broadcast));
            }
          });
      cluster.restart(List.of("n0"));

      awaitAsserted(
          () ->
              assertThat(cluster.ask("n1", Json.body("read"), 1, TimeUnit.MINUTES).get("messages"))
                  .hasToString("[7]"));
      assertThat(cluster.diagnostics().problems()).isEmpty();
    } finally {
      cluster.stop();
    }
  }
}
