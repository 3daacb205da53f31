// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("slow")
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
class StrictCheckTest {
  private final List<SumMachine> machines =
      List.of(new SumMachine(), new SumMachine(), new SumMachine());
  private final List<RaftNode<Applied<Long>>> nodes = new ArrayList<>();
  private final List<RemoteServer> servers = new ArrayList<>();
  private final List<String> endpoints = new ArrayList<>();

  private void start(Path directory) throws IOException {
    Members members = Members.none();
    for (int id = 1; id <= 3; id++) {
      endpoints.add(FreePorts.address());
      members =
          members.and(id, FreePorts.address(), "").withClientAddress(id, endpoints.get(id - 1));
    }
    for (int i = 0; i < 3; i++) {
      long id = i + 1L;
      nodes.add(
          RaftNode.<Applied<Long>>builder()
              .self(id)
              .storage(
                  Wal.in(WalConfig.of(directory.resolve("host" + id)).withSegmentBytes(1 << 20)))
              .transport(NettyTransport.builder().bind(members.addresses().get(id)).build())
              .stateMachine(machines.get(i))
              .bootstrap(members)
              .start());
      servers.add(
          RemoteServer.of(
                  TestCluster.PROTOCOL,
                  nodes.get(i),
                  machines.get(i),
                  (machine, query) -> machine.total)
              .authorizer(Authorizer.ALLOW_ALL)
              .bind(endpoints.get(i))
              .start());
    }
    awaitSettled(nodes);
  }

  @AfterEach
  void stop() {
    nodes.forEach(RaftNode::close);
    servers.forEach(RemoteServer::close);
  }

  private Invocation admin(String command) {
    return Invocation.of(command + " -e " + endpoints.get(0));
  }

  @Test
  void aDifferenceThatIsNotBindingFailsOnlyAStrictCheck(@TempDir Path directory)
      throws IOException {
    start(directory);
    // On a busy machine, a member can miss a check.
    awaitAsserted(() -> admin("check --strict").exits(0));
    machines.get(1).total = 1;
    machines.get(2).total = 2;
    awaitAsserted(
        () -> {
          admin("check").exits(0);
          admin("check --strict").exits(4);
          assertThat(admin("status").exits(0).out())
              .startsWith("healthy")
              .contains("notice: group 1: state() differs on hosts 1, 2 and 3", "equal at index");
          Invocation json = admin("status --json").exits(0);
          assertThat(json.column("name")).isEmpty();
          assertThat(json.err()).contains("state() differs");
        });

    machines.get(1).total = 0;
    nodes.get(2).close();
    servers.get(2).close();
    awaitAsserted(
        () -> assertThat(admin("check --strict").exits(1).out()).contains("NOT_COMPARED"));
  }
}
