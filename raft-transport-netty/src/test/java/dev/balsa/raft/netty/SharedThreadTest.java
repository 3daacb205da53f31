// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node with default options runs its loop on the transport's thread. */
@Timeout(60)
@Tag("slow")
class SharedThreadTest {
  private NettyTransport transport = NettyTransport.builder().bind("127.0.0.1:0").build();
  private final CompletableFuture<Thread> loop = new CompletableFuture<>();

  private RaftNode<Boolean> start(Runnable onLoop) throws IOException {
    return RaftNode.<Boolean>builder()
        .self(1)
        .storage(new MemoryLogEngine(new LogIdentity(7, new MemberId(1, 100), 1)))
        .transport(transport)
        .bootstrap(Members.of("1=127.0.0.1:1"))
        .listener(
            new NodeListener() {
              @Override
              public void onSnapshotTaken(long group, SnapshotMetadata snapshot) {
                loop.complete(Thread.currentThread());
                onLoop.run();
              }
            })
        .stateMachine(
            new StateMachine<>() {
              @Override
              public void apply(Batch<Boolean> batch) {
                batch.result(0, transport.isOnlyThread());
              }

              @Override
              public Snapshot snapshot() {
                return out -> {};
              }

              @Override
              public void restore(InputStream in) {}
            })
        .start();
  }

  private Thread callListener(RaftNode<Boolean> node) throws Exception {
    assertThat(node.propose(new byte[1]).get()).as("applied on the transport's thread").isFalse();
    var _ = node.takeSnapshot();
    return loop.get();
  }

  @Test
  void theLoopSharesTheThreadAndTheStateMachineDoesNot() throws Exception {
    CompletableFuture<Boolean> isShared = new CompletableFuture<>();
    try (RaftNode<Boolean> node = start(() -> isShared.complete(transport.isOnlyThread()))) {
      assertThat(callListener(node).isDaemon()).isFalse();
      assertThat(isShared.get()).isTrue();
    }
    assertThat(loop.get().getName()).isEqualTo("balsa-1-loop");
    assertThat(loop.get().isAlive()).isFalse();
  }

  @Test
  void severalEventLoopsAreNotShared() {
    transport =
        NettyTransport.builder()
            .bind("127.0.0.1:0")
            .options(options -> options.eventLoopThreads(2))
            .build();
    assertThat(transport.shareThread("loop")).isEmpty();
  }

  @Test
  @Tag("slow")
  void aNodeThatIsStuckInItsListenerReleasesItsPort() throws Exception {
    CompletableFuture<Void> release = new CompletableFuture<>();
    try {
      RaftNode<Boolean> node = start(release::join);
      InetSocketAddress address = transport.boundAddress();
      callListener(node);
      assertThat(node.close(Duration.ZERO)).isFalse();
      try (ServerSocket successor = new ServerSocket(address.getPort(), 1, address.getAddress())) {
        assertThat(successor.isBound()).isTrue();
      }
    } finally {
      release.complete(null);
    }
    loop.get().join();
  }
}
