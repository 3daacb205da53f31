// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The port checks that its entry decodes, unless that holds the bytes that it has just decoded. */
@Tag("slow")
class FaultyCodecTest extends RemoteFixture {
  /** Writes a negative number as too few bytes. */
  private static final Codec<Long> FAULTY =
      Codec.of(
          (value, out) -> out.write(Codec.LONG.encode(value), 0, value < 0 ? 4 : Long.BYTES),
          Codec.LONG::read);

  @Test
  void aCommandThatTheServersCodecWritesWronglyNeverEntersTheLog() throws Exception {
    String address = FreePorts.address();
    SumMachine machine = new SumMachine(FAULTY);
    var node =
        closing(
            RaftNode.<Applied<Long>>builder()
                .self(1)
                .storage(Wal.in(WalConfig.of(directory).withSegmentBytes(1 << 20)))
                .transport(NettyTransport.builder().bind(address).build())
                .stateMachine(machine)
                .bootstrap(Members.of("1=" + address))
                .start());
    awaitSettled(node);
    var protocol = new Protocol<>(FAULTY, Codec.LONG, Codec.STRING, Codec.LONG);
    var server = closing(RemoteServer.of(protocol, node, machine, (sum, query) -> 0L).start());
    var client = client(server.address());

    assertRefused(client.propose(-1L), "cannot decode what it encoded");
    assertThat(client.propose(1L).get().value()).isEqualTo(1);
  }
}
