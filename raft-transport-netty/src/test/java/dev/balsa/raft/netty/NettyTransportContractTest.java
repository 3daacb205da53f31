// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.contract.TcpTransportContract;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The contract, over loopback; each address that a peer is given leads through a proxy. */
@Tag("slow")
class NettyTransportContractTest extends TcpTransportContract {
  @Override
  protected Transport create(String address) throws IOException {
    return builder()
        .bind(address)
        .options(
            options ->
                options
                    .reconnect(Duration.ofMillis(5), Duration.ofMillis(100))
                    .snapshotChunkBytes(64 << 10))
        .build();
  }

  protected NettyTransport.Builder builder() {
    return NettyTransport.builder();
  }

  @Test
  void aHeartbeatAndAnotherGroupOvertakeALongMessage() throws Exception {
    RecordingListener listener = new RecordingListener();
    Route route = new Route(identity(1).member(), identity(2).member());
    byte[] command = new byte[4 << 20];
    new Random(1).nextBytes(command);
    try (Transport sender = create(1, "sender");
        Transport receiver = create(2, "receiver")) {
      // The handshake waits, so that all three are queued before the first is sent.
      CompletableFuture<RefusedHandshake> accepted = new CompletableFuture<>();
      listener.judge = handshake -> accepted.join();
      receiver.start(identity(2), listener);
      sender.start(identity(1), new RecordingListener());
      sender.addPeer(2, listenAddress("receiver"));
      sender.send(1, new Propose(route, 1, new RequestId(1, 1), List.of(command)));
      sender.send(2, new Propose(route, 1, new RequestId(1, 1), List.of(new byte[1])));
      sender.send(1, new Heartbeat(route, 1, EntryId.ZERO, 1, true));
      sender.flush();
      accepted.complete(null);

      assertThat(await(listener.messages).message()).isInstanceOf(Heartbeat.class);
      assertThat(await(listener.messages).group()).isEqualTo(2);
      assertThat(((Propose) await(listener.messages).message()).payloads())
          .containsExactly(command);
    }
  }
}
