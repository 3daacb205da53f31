// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.nemesis;

import dev.balsa.raft.harness.network.Interference.Cause;
import dev.balsa.raft.harness.network.TcpNetwork;
import dev.balsa.raft.harness.process.Cluster;
import java.io.IOException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * Cuts one node off from its peers, and closes its connections at the end. After a short partition
 * TCP delivers the entries that were held back; after this the node has missed them, and may need a
 * snapshot.
 */
@NullMarked
record Isolation(Cluster cluster) implements Fault {
  @Override
  public String name() {
    return "isolate";
  }

  @Override
  public String missingEffect() {
    return "no message between nodes was blocked";
  }

  @Override
  public void prepare() throws IOException {
    if (!(cluster.network() instanceof TcpNetwork)) {
      throw new IOException("--nemesis isolate needs the connections of test-kv; use partition");
    }
  }

  @Override
  public String begin(RandomGenerator random) {
    String node = cluster.names().get(random.nextInt(cluster.names().size()));
    ((TcpNetwork) cluster.network()).isolate(node);
    return node;
  }

  @Override
  public boolean end() {
    ((TcpNetwork) cluster.network()).reconnect();
    return cluster.network().interference().drainCount(Cause.ISOLATION) > 0;
  }
}
