// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemorySnapshot;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.SnapshotRequest;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a host with a default listener gives to a peer that it has not added. */
@Timeout(300)
@Tag("slow")
class UnknownPeerTest {
  private static final MemberId ONE = new MemberId(1, 10);
  private static final MemberId TWO = new MemberId(2, 20);

  private final RecordingListener atOne = new RecordingListener();
  private final RecordingListener atTwo = new RecordingListener();
  private final NettyTransport one = NettyTransport.builder().bind("127.0.0.1:0").build();
  private final NettyTransport two = NettyTransport.builder().bind("127.0.0.1:0").build();

  @BeforeEach
  void connectTwoToOne() throws Exception {
    one.start(new LogIdentity(77, ONE, 1), atOne);
    two.start(new LogIdentity(77, TWO, 1), atTwo);
    atOne.snapshot = new MemorySnapshot(10)::source;
    atTwo.addresses = Map.of(2L, addressOf(two));
    two.addPeer(1, addressOf(one));
    await(atOne.handshakes);
  }

  @AfterEach
  void close() {
    one.close();
    two.close();
  }

  private static String addressOf(NettyTransport transport) {
    return "127.0.0.1:" + transport.boundAddress().getPort();
  }

  private boolean isSnapshotServed() throws InterruptedException {
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    two.fetchSnapshot(new SnapshotRequest(1, ONE, MemorySnapshot.METADATA.id()), receiver);
    boolean isServed = !(await(receiver.outcomes) instanceof IOException);
    assertThat(receiver.arrived.size()).isEqualTo(isServed ? 10 : 0);
    return isServed;
  }

  /** The first messages are dropped while the connection is made. */
  private void replyUntilItArrives() {
    Message reply = new TimeoutNow(new Route(ONE, TWO), 3);
    atTwo.messages.clear();
    Waits.await(
        "the reply",
        () -> {
          one.send(1, reply);
          one.flush();
          return !atTwo.messages.isEmpty();
        });
  }

  @Test
  void onlyAPeerThatIsAddedAndNotRemovedGetsASnapshot() throws InterruptedException {
    assertThat(isSnapshotServed()).as("before it is added").isFalse();
    one.addPeer(2, addressOf(two));
    assertThat(isSnapshotServed()).isTrue();
    one.removePeer(2);
    assertThat(isSnapshotServed()).as("after its removal").isFalse();
  }

  @Test
  void itGetsRepliesWhileItIsConnectedButNoSnapshot() throws InterruptedException {
    replyUntilItArrives();
    assertThat(isSnapshotServed()).isFalse();

    two.removePeer(1);

    Waits.await("the end of the link", () -> one.metrics().peers().isEmpty());
  }

  @Test
  void aPeerThatIsAddedAfterAReplyOutlastsItsConnection() {
    replyUntilItArrives();
    one.addPeer(2, addressOf(two));

    two.removePeer(1);

    replyUntilItArrives();
    assertThat(one.metrics().peers()).hasSize(1);
  }
}
