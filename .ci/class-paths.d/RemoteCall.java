// SPDX-License-Identifier: Apache-2.0
package consumer;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import java.nio.file.Path;

/** A command and a query through balsa-remote, beside the application's Netty and Protobuf. */
final class RemoteCall {
  static final Protocol<Long, Long, Long, Long> PROTOCOL =
      new Protocol<>(Codec.LONG, Codec.LONG, Codec.LONG, Codec.LONG);

  static final class Total extends TypedStateMachine<Long, Long, Long> {
    private long total;

    Total() {
      super(Codec.LONG, Codec.LONG, Codec.LONG);
    }

    @Override
    protected Long apply(Long amount, long index) {
      return total += amount;
    }

    @Override
    protected Long state() {
      return total;
    }

    @Override
    protected void restoreState(Long state) {
      total = state;
    }
  }

  /** Uses TLS unless {@code tls} is null. */
  static void run(Path directory, int peerPort, Certificates tls) throws Exception {
    Total machine = new Total();
    try (RaftNode<Applied<Long>> node =
        RaftNode.<Applied<Long>>builder()
            .self(1)
            .storage(Wal.in(WalConfig.of(directory).withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind("127.0.0.1:" + peerPort).build())
            .stateMachine(machine)
            .bootstrap(Members.of("1=127.0.0.1:" + peerPort))
            .start()) {
      var builder = RemoteServer.of(PROTOCOL, node, machine, (total, query) -> total.total);
      if (tls != null) {
        builder.tls(tls.keyManager(), tls.trustManager());
      }
      try (RemoteServer server = builder.start()) {
        call(server.port(), tls);
      }
    }
  }

  static void call(int port, Certificates tls) throws Exception {
    // Not by name: Cluster makes the JVM remember failed lookups forever.
    var builder = RemoteClient.builder("127.0.0.1:" + port);
    if (tls != null) {
      builder.tls(tls.keyManager(), tls.trustManager());
    }
    try (var client = builder.build(PROTOCOL)) {
      Cluster.expect(5L, client.propose(5L).get().result());
      Cluster.expect(5L, client.query(0L).get());
    }
  }
}
