// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.GroupDeletedException;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the calls of docs/5-reference/embedding.md#many-groups on the real WAL and transport. */
@Timeout(300)
@Tag("slow")
class GroupsPageTest {
  @TempDir Path root;
  private final List<String> addresses = new ArrayList<>();
  private final List<RaftHost> hosts = new ArrayList<>();

  @AfterEach
  void stop() {
    hosts.forEach(RaftHost::close);
    hosts.clear();
  }

  private void start(int self) throws IOException {
    Members members =
        Members.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
    WalConfig directory = WalConfig.of(root.resolve("host-" + self)).withSegmentBytes(1 << 20);
    String address = addresses.get(self - 1);
    RaftHost host =
        RaftHost.builder()
            .self(self)
            .storage(Wal.in(directory))
            .transport(NettyTransport.builder().bind(address).build())
            .bootstrap(members)
            .start();
    hosts.add(host);
    for (long id : host.storedGroups()) {
      host.group(id, new Locks());
    }
  }

  private static long run(RaftNode<Applied<Long>> node, Command command) {
    return TypedClient.of(Locks.PROTOCOL.commands(), node)
        .proposeOnce(command.toString(), command)
        .join()
        .value();
  }

  @Test
  void groupsAreCreatedRestartedAndDeletedOnRunningHosts() throws Exception {
    for (int i = 0; i < 3; i++) {
      addresses.add(FreePorts.address());
    }
    List<RaftNode<Applied<Long>>> shards = new ArrayList<>();
    for (int self = 1; self <= 3; self++) {
      start(self);
      hosts.get(self - 1).group(1, new Locks());
      shards.add(hosts.get(self - 1).group(7, new Locks()));
    }
    awaitSettled(shards);
    long token = run(shards.get(0), new Acquire("zoe", "printer", 3600));
    shards.get(0).takeSnapshot().get();
    RaftNode<Applied<Long>> node = shards.get(0);
    node.stopGroup().get(); // the host and its other groups go on
    assertThat(run(hosts.get(0).group(7, new Locks()), new Release("zoe"))).isEqualTo(token);

    for (RaftHost host : hosts) {
      host.forceDeleteGroup(7).get();
    }
    for (int self = 1; self <= 3; self++) {
      assertThat(root.resolve("host-" + self + "/snapshots").toFile().list()).isNullOrEmpty();
    }
    stop();
    start(1);
    assertThat(hosts.get(0).runningGroups()).containsExactly(1L);
    assertThatThrownBy(() -> hosts.get(0).group(7, new Locks()))
        .isInstanceOf(GroupDeletedException.class);
  }
}
