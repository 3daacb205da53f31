// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.waiting.GroupWaits;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/** A group of one member with the preset, on real threads and a real disk. */
final class SoleMember {
  private SoleMember() {}

  static <M extends Scripted> TypedGroup<String, Long, M> start(
      Path root, M machine, Consumer<NodeOptions.Builder> options) throws IOException {
    String address = FreePorts.address();
    RaftNode<Applied<Long>> node =
        RaftNode.<Applied<Long>>builder()
            .preset()
            .self(1)
            .storage(Wal.in(WalConfig.of(root.resolve("log")).withSegmentBytes(1 << 20)))
            .machineDirectory(root.resolve("machine"))
            .stateMachine(machine)
            .transport(NettyTransport.builder().bind(address).build())
            .bootstrap(Members.of("1=" + address))
            .options(options)
            .start();
    GroupWaits.awaitSettled(node);
    return TypedGroup.of(node, machine);
  }
}
