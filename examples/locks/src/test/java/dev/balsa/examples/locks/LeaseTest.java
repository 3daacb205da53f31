// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The client's side of a lock, against one member in this process. */
@Tag("slow")
@Timeout(120)
class LeaseTest {
  private final Locks locks = new Locks();
  private final ExecutorService background = Executors.newCachedThreadPool();
  private final CompletableFuture<RaftException> retried = new CompletableFuture<>();
  private String address;
  private RaftNode<Applied<Long>> node;
  private RemoteServer server;
  private RemoteClient<Locks.Command, Long, String, Long> client;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    String peerAddress = FreePorts.address();
    node =
        RaftNode.<Applied<Long>>builder()
            .self(1)
            .storage(Wal.in(WalConfig.of(directory).withSegmentBytes(4 << 20)))
            .transport(NettyTransport.builder().bind(peerAddress).build())
            .stateMachine(locks)
            .bootstrap(Members.of("1=" + peerAddress))
            .start();
    address = FreePorts.address();
    serve();
    client = RemoteClient.builder(address).build(Locks.PROTOCOL);
    client.propose(new Locks.Acquire("holder", "job", 3600)).get();
  }

  @AfterEach
  void stop() {
    background.shutdownNow();
    client.close();
    server.close();
    node.close();
  }

  @Test
  void standbyQueuesAgainWhenItsTicketIsGone() throws Exception {
    Lease lease = new Lease(new LockRequest(client, "job", 5, null));
    var token = background.submit(() -> lease.acquire(retried::complete));
    var first = awaitStandby();

    client.propose(new Locks.Release(first.getKey())).get();
    assertThat(retried.get().code()).isEqualTo("expired");
    assertThat(token).isNotDone();
    client.propose(new Locks.Release("holder")).get();

    assertThat(token.get()).isGreaterThan(first.getValue().token());
  }

  @Test
  void standbyKeepsItsPlaceThroughAnOutageThatFailsItsCalls() throws Exception {
    try (var hasty =
        RemoteClient.builder(address).timeout(Duration.ofSeconds(1)).build(Locks.PROTOCOL)) {
      Lease lease = new Lease(new LockRequest(hasty, "job", 3600, Duration.ofMinutes(2)));
      var token = background.submit(() -> lease.acquire(retried::complete));
      long first = awaitStandby().getValue().token();

      server.close();
      retried.get();
      serve();
      client.propose(new Locks.Release("holder")).get();

      assertThat(token.get()).isEqualTo(first);
    }
  }

  @Test
  void timeoutOfZeroTakesOnlyAFreeLock() throws Exception {
    Lease free = new Lease(new LockRequest(client, "other", 3600, Duration.ZERO));
    assertThat(free.acquire(retried::complete)).isEqualTo(client.query("other").get());

    Lease taken = new Lease(new LockRequest(client, "job", 3600, Duration.ZERO));
    assertThatThrownBy(() -> taken.acquire(retried::complete))
        .hasMessage("the --timeout of 0 s has passed");
  }

  @Test
  void renewalFailsIfADelayedAcquireHasReplacedTheTicket() throws Exception {
    LockRequest request = new LockRequest(client, "other", 3600, null);
    request.awaitLock(retried::complete);
    String owner = awaitStandby().getKey();
    client.propose(new Locks.Release(owner)).get();
    client.propose(new Locks.Acquire(owner, "other", 3600)).get();

    assertThatThrownBy(() -> request.renew().get())
        .satisfies(e -> assertThat(RaftException.from(e).code()).isEqualTo("expired"));
  }

  private void serve() throws IOException {
    server = RemoteServer.of(Locks.PROTOCOL, node, locks, Locks::holder).bind(address).start();
  }

  private Map.Entry<String, Locks.Ticket> awaitStandby() throws Exception {
    var state =
        node.readWhen(locks::state, now -> now.tickets().size() == 2, Duration.ofMinutes(1));
    return List.copyOf(state.get().tickets().entrySet()).get(1);
  }
}
