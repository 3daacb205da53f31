// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.testkit.Directories;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("slow")
class CopyCheckTest {
  private static final List<String> CHANGES =
      List.of(
          "add 4 127.0.0.1:1",
          "promote 4",
          "remove 3",
          "transfer 2",
          "snapshot",
          "check",
          "skip 5",
          "replace 2",
          "restart 7 --host 2",
          "set-session-limits --max-sessions 5",
          "raise-level",
          "raise-version 2",
          "create 7 --hosts 1",
          "delete 7",
          "move 7 --from 1 --to 2",
          "cancel-move 7",
          "drain 2",
          "cancel-drain 2",
          "resize 7 --hosts 1",
          "discard 7 --host 2",
          "reinstate 7 --host 2",
          "recover",
          "recover --all",
          "restore backup.tar --shard 7 --replace");

  @TempDir Path directory;
  private final TestCluster cluster = new TestCluster();

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void start(int hosts) throws Exception {
    cluster.start(directory, hosts, false, server -> server.authorizer(Authorizer.ALLOW_ALL));
  }

  @Test
  @Tag("slow")
  void aCommandForACopyLeavesTheOriginalUnchanged() throws Exception {
    start(3);
    cluster.host(1).stop();
    Path original = directory.resolve("host1");
    Path copied = directory.resolve("copy");
    Directories.copy(original, copied);
    cluster.restart(1);
    var members = cluster.host(2).node.status().membership();

    // The copy cannot reach the original's peer ports, but the tool reaches its remote ports.
    try (RaftHost copy =
            RaftHost.builder()
                .foundWithoutOrder(true)
                .self(1)
                .storage(Wal.in(WalConfig.of(copied).withSegmentBytes(1 << 20)))
                .transport(MemoryNetwork.synchronous().transport("copy"))
                .join(cluster.host(2).peerAddress)
                .start();
        RemoteServer server =
            serve(RemoteServer.forAdministration(copy.group(1, new TestCluster.Total())))) {
      String options = " --yes --endpoints " + server.address();
      for (String change : CHANGES) {
        assertThat(Invocation.of(change + options).exits(1).err())
            .as(change)
            .contains("two processes answer as member 1", cluster.host(1).address);
      }
      Invocation.of("members" + options).exits(0);
      // The original does not know the copy's address.
      Invocation.of("snapshot --endpoints " + cluster.host(2).address).exits(0);

      // Now one process claims the id, and a recovery would supersede the two that serve.
      cluster.host(1).stop();
      for (String recover : List.of("recover", "recover --all")) {
        assertThat(Invocation.of(recover + options).exits(1).err())
            .contains("calls hosts [2, 3] unreachable, but they answer this tool");
      }
      assertThat(copy.find(1).orElseThrow().status().membership()).isEqualTo(members);
    }
    assertThat(cluster.host(2).node.status().membership()).isEqualTo(members);
  }

  @Test
  void oneProcessMayHaveSeveralAddresses() throws Exception {
    start(1);
    String own = cluster.host(1).address;
    try (RemoteServer second = serve(cluster.host(1).builder())) {
      Invocation.of("snapshot --endpoints " + second.address()).exits(0);
      Invocation.of("snapshot --endpoints %s,%s,%s".formatted(own, second.address(), own)).exits(0);
    }
  }

  @Test
  void anotherServiceAtAMembersClientAddressIsNoCopy() throws Exception {
    start(1);
    TestCluster.Host host = cluster.host(1);
    host.server.close();
    try (TestCluster other =
            new TestCluster().start(directory.resolve("other"), 1, false, server -> server);
        RemoteServer foreign = serve(other.host(1).builder().bind(host.address));
        RemoteServer tunnel = serve(host.builder())) {
      assertThat(foreign.address()).isEqualTo(host.address);
      Invocation.of("snapshot --endpoints " + tunnel.address()).exits(0);
    }
  }

  private static RemoteServer serve(RemoteServer.Builder server) throws IOException {
    return server.authorizer(Authorizer.ALLOW_ALL).start();
  }
}
