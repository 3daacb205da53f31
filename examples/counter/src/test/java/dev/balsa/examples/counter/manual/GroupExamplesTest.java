// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.counter.manual.TypedExamplesTest.Total;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.GroupDeletedException;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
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
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the code of docs/5-reference/groups.md on the real WAL and transport. */
@Timeout(300)
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class GroupExamplesTest {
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
            .preset()
            .start();
    hosts.add(host);
    for (long id : host.storedGroups()) {
      host.group(id, new Total());
    }
  }

  private static long add(RaftNode<Applied<Long>> node, long amount) {
    return TypedClient.of(Codec.LONG, node).proposeOnce("add " + amount, amount).join().value();
  }

  @Test
  void groupsAreCreatedRestartedAndDeletedOnRunningHosts() throws Exception {
    for (int i = 0; i < 3; i++) {
      addresses.add(FreePorts.address());
    }
    List<RaftNode<Applied<Long>>> shards = new ArrayList<>();
    for (int self = 1; self <= 3; self++) {
      start(self);
      hosts.get(self - 1).group(1, new Total());
      shards.add(hosts.get(self - 1).group(7, new Total()));
    }
    awaitSettled(shards);
    assertThat(add(shards.get(0), 5)).isEqualTo(5);
    shards.get(0).takeSnapshot().get();
    RaftNode<Applied<Long>> shard = shards.get(0);
    shard.stopGroup().get(); // the host and its other groups go on
    assertThat(add(hosts.get(0).group(7, new Total()), 2)).isEqualTo(7);

    for (RaftHost host : hosts) {
      host.forceDeleteGroup(7).get();
    }
    for (int self = 1; self <= 3; self++) {
      assertThat(root.resolve("host-" + self + "/snapshots").toFile().list()).isNullOrEmpty();
    }
    stop();
    start(1);
    assertThat(hosts.get(0).runningGroups()).containsExactly(1L);
    assertThatThrownBy(() -> hosts.get(0).group(7, new Total()))
        .isInstanceOf(GroupDeletedException.class);
  }
}
