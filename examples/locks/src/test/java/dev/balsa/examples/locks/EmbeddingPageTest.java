// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Assembles a member with the builders, as docs/5-reference/embedding.md does. */
@Tag("slow")
@Timeout(300)
class EmbeddingPageTest {
  @Test
  void theBuilderReturnsAHandle(@TempDir Path path) throws Exception {
    WalConfig directory = WalConfig.of(path).withSegmentBytes(1 << 20);
    String peerAddress = FreePorts.address();
    String clientAddress = FreePorts.address();
    Locks machine = new Locks();
    var locks =
        RaftNode.builder()
            .self(1)
            .storage(Wal.in(directory))
            .transport(NettyTransport.builder().bind(peerAddress).build())
            .bootstrap(Members.of("1=" + peerAddress).withClientAddress(1, clientAddress))
            .startWith(machine, TypedGroup::of);
    RemoteServer port =
        RemoteServer.of(Locks.PROTOCOL, locks.node(), machine, Locks::holder)
            .bind(clientAddress)
            .start();

    try (var node = locks.node();
        port;
        var client = RemoteClient.builder(clientAddress).timeout(DEADLINE).build(Locks.PROTOCOL)) {
      awaitSettled(node);
      long token = locks.proposeOnce("key", new Acquire("zoe", "printer", 3600)).get().value();
      assertThat(client.query("printer").get()).isEqualTo(token);
    }
  }
}
