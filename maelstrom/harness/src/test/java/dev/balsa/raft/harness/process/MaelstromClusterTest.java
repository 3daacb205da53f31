// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.network.Envelope;
import dev.balsa.raft.harness.network.Latency;
import dev.balsa.raft.harness.network.MessageNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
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
}
