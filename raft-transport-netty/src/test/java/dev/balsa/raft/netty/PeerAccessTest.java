// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemorySnapshot;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.spi.Transport.SnapshotRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Snapshot transfers and calls between two transports over TLS, while the membership changes. */
@Timeout(120)
@Tag("slow")
class PeerAccessTest {
  private static final MemberId ONE = new MemberId(1, 10);
  private static final MemberId TWO = new MemberId(2, 20);
  private static final Duration LONG = Duration.ofMinutes(5);

  @TempDir private Path directory;
  private final RecordingListener atOne = new RecordingListener();
  private final RecordingListener atTwo = new RecordingListener();
  private final BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();
  private final BlockingQueue<MemberId> served = new LinkedBlockingQueue<>();
  private volatile boolean mayFetch = true;
  private volatile int levelOfOne = 1;
  private volatile Runnable onFetchCheck = () -> {};
  private NettyTransport one;
  private NettyTransport two;

  private final PeerCall.Outcome outcome =
      new PeerCall.Outcome() {
        @Override
        public void onReply(byte[] reply) {
          outcomes.add("reply of " + reply.length);
        }

        @Override
        public void onNotSent(IOException cause) {
          outcomes.add("not sent: " + cause.getMessage());
        }

        @Override
        public void onUnknown(IOException cause) {
          outcomes.add("unknown: " + cause.getMessage());
        }
      };

  @BeforeEach
  void start() throws IOException {
    TestAuthority authority = new TestAuthority(directory);
    one =
        NettyTransport.builder()
            .bind("127.0.0.1:0")
            .tls(authority.certificates("127.0.0.1"))
            .options(options -> options.snapshotChunkBytes = 1_024)
            .build();
    two =
        NettyTransport.builder()
            .bind("127.0.0.1:0")
            .tls(authority.certificates("127.0.0.1", "two.example"))
            .build();
    Transport.Listener listener =
        new ForwardingListener(atOne) {
          @Override
          public boolean mayFetchSnapshot(long group, MemberId peer) {
            onFetchCheck.run();
            return mayFetch;
          }

          @Override
          public int featureLevel() {
            return levelOfOne;
          }
        };
    one.start(new LogIdentity(77, ONE, 1), listener);
    two.start(new LogIdentity(77, TWO, 1), atTwo);
  }

  @AfterEach
  void close() {
    one.close();
    two.close();
  }

  /** Connects member 2, which member 1 knows at this address; empty if it does not know it. */
  private void connect(String address) throws InterruptedException {
    atOne.addresses = Map.of(address.isEmpty() ? 7L : 2L, address);
    two.addPeer(1, "127.0.0.1:" + one.boundAddress().getPort());
    await(atOne.handshakes);
    if (!address.isEmpty()) {
      one.addPeer(2, "127.0.0.1:" + two.boundAddress().getPort());
    }
  }

  private MemorySnapshot.Receiver fetch(MemorySnapshot snapshot) {
    atOne.snapshot = snapshot::source;
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    two.fetchSnapshot(new SnapshotRequest(1, ONE, MemorySnapshot.METADATA.id()), receiver);
    return receiver;
  }

  @Test
  void checkpointIsRefusedToANonMember() throws Exception {
    connect("two.example:1");
    mayFetch = false;
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    atOne.snapshot = new MemorySnapshot(10)::source;
    two.fetchCheckpoint(new SnapshotRequest(1, ONE, MemorySnapshot.METADATA.id()), 0, receiver);
    assertThat(await(receiver.outcomes)).isInstanceOf(IOException.class);
    assertThat(receiver.calls).isEmpty();
  }

  @Test
  @Tag("S8")
  void transferEndsWhenThePeerIsRemoved() throws Exception {
    connect("two.example:1");
    MemorySnapshot snapshot = new MemorySnapshot(100_000);
    snapshot.beforeRead = position -> mayFetch = position < 4_096;
    MemorySnapshot.Receiver receiver = fetch(snapshot);
    assertThat(await(receiver.outcomes)).isInstanceOf(IOException.class);
    assertThat(receiver.arrived.size()).isLessThanOrEqualTo(4_096);
  }

  @Test
  @Tag("S8")
  void idClaimedBeforeItWasAssignedFetchesNoSnapshot() throws Exception {
    connect("");
    onFetchCheck = () -> atOne.addresses = Map.of(2L, "other.example:1");
    MemorySnapshot snapshot = new MemorySnapshot(100);
    assertThat(await(fetch(snapshot).outcomes).toString()).contains("not a member of the group");
    assertThat(snapshot.reads).isEmpty();
  }

  @Test
  @Tag("S8")
  void idClaimedBeforeItWasAssignedSendsNoMessagesAfterwards() throws Exception {
    connect("");
    two.send(1, new TimeoutNow(new Route(TWO, ONE), 1));
    two.flush();
    await(atOne.messages);

    atOne.addresses = Map.of(2L, "other.example:1");
    two.send(1, new TimeoutNow(new Route(TWO, ONE), 2));
    two.flush();
    await(atTwo.refused);
    assertThat(atOne.messages).isEmpty();
  }

  @Test
  void callCarriesTheLargestRequestAndReply() throws Exception {
    connect("two.example:1");
    one.serveCalls(
        (from, request, reply) -> {
          served.add(from);
          reply.accept(request);
        });
    two.call(1, new byte[PeerCall.MAX_BYTES], LONG, outcome);
    assertThat(await(outcomes)).isEqualTo("reply of " + PeerCall.MAX_BYTES);
    assertThat(served).containsExactly(TWO);
    assertThatThrownBy(() -> two.call(1, new byte[PeerCall.MAX_BYTES + 1], LONG, outcome))
        .hasMessageContaining("1048577 bytes exceeds the limit of 1048576");
  }

  @Test
  void callIsNotSentWithoutAddressOrHandler() throws Exception {
    two.call(1, new byte[1], LONG, outcome);
    assertThat(await(outcomes)).startsWith("not sent").contains("address is not known");
    connect("two.example:1");
    two.call(1, new byte[1], LONG, outcome);
    assertThat(await(outcomes)).startsWith("not sent").contains("refused the handshake");
  }

  @Test
  @Tag("S8")
  void onlyMembersMayCall() throws Exception {
    connect("");
    one.serveCalls((from, request, reply) -> served.add(from));
    two.call(1, new byte[1], LONG, outcome);
    assertThat(await(outcomes)).startsWith("not sent").contains("not allowed");
    assertThat(served).isEmpty();
  }

  @Test
  void outcomeIsUnknownIfThePeerStopsAfterTheRequest() throws Exception {
    connect("two.example:1");
    one.serveCalls((from, request, reply) -> served.add(from));
    two.call(1, new byte[1], LONG, outcome);
    await(served);
    one.close();
    assertThat(await(outcomes)).startsWith("unknown");
    two.close();
    assertThat(outcomes).isEmpty();
  }

  @Test
  void callEndsAtItsTimeout() throws Exception {
    connect("two.example:1");
    one.serveCalls((from, request, reply) -> {});
    two.call(1, new byte[1], Duration.ofMillis(300), outcome);
    assertThat(await(outcomes)).contains("no reply from member 1 within PT0.3S");
  }
}
