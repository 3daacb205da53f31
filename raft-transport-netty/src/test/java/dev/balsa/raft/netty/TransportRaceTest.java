// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.wire.Handshakes;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Orderings between the transport's event loops, and between them and the threads that send. */
@Timeout(120)
@Tag("slow")
class TransportRaceTest {
  private static final long CLUSTER = 77;
  private static final MemberId ONE = new MemberId(1, 10);
  private static final MemberId TWO = new MemberId(2, 20);

  private final RecordingListener listener = new RecordingListener();
  private final Preemption preemption = new Preemption();

  /** Has enough event loops for each connection to get its own. */
  private static NettyTransport start(MemberId self, Transport.Listener listener)
      throws IOException {
    NettyTransport transport =
        NettyTransport.builder()
            .bind("127.0.0.1:0")
            .options(options -> options.eventLoopThreads(4))
            .build();
    transport.start(new LogIdentity(CLUSTER, self, 1), listener);
    return transport;
  }

  private static Message heartbeat(long round) {
    return new Heartbeat(new Route(TWO, ONE), 1, EntryId.ZERO, round, true);
  }

  private static void connect(NettyTransport from, NettyTransport to, long round) {
    from.addPeer(ONE.id(), "127.0.0.1:" + to.boundAddress().getPort());
    from.send(5, heartbeat(round));
    from.flush();
  }

  @Test
  void aNewConnectionIsNotReadWhileTheOldOneDelivers() throws Exception {
    CountDownLatch delivering = new CountDownLatch(1);
    Semaphore resumed = new Semaphore(0);
    Transport.Listener preempted =
        new ForwardingListener(listener) {
          @Override
          public void onMessage(long group, Message message) {
            if (message.equals(heartbeat(1))) {
              delivering.countDown();
              resumed.acquireUninterruptibly();
            }
            super.onMessage(group, message);
          }
        };
    try (NettyTransport receiver = start(ONE, preempted);
        RawPeer old = RawPeer.dial(receiver.boundAddress())) {
      old.hello(hello()).readReply();
      old.message(5, heartbeat(1));
      delivering.await();
      try (RawPeer next = RawPeer.dial(receiver.boundAddress())) {
        try {
          listener.handshakes.clear();
          next.hello(hello());
          RecordingListener.await(listener.handshakes);
          next.message(5, heartbeat(2));
          // No event marks a message that is held back. A slow machine can only hide a failure.
          assertThat(listener.messages.poll(300, TimeUnit.MILLISECONDS)).isNull();
        } finally {
          resumed.release();
        }
        assertThat(RecordingListener.await(listener.messages).message()).isEqualTo(heartbeat(1));
        assertThat(RecordingListener.await(listener.messages).message()).isEqualTo(heartbeat(2));
      }
    }
  }

  private static Wire.Hello hello() {
    return Wire.Hello.newBuilder()
        .setMinVersion(1)
        .setMaxVersion(1)
        .setClusterId(CLUSTER)
        .setFromId(TWO.id())
        .setFromIncarnation(TWO.incarnation())
        .setToId(ONE.id())
        .setBootEpoch(1)
        .setPurpose(Handshakes.PURPOSE_MESSAGES)
        .build();
  }

  /** Each flush comes just as the event loop finishes the one before, and no other follows it. */
  @Test
  void aFlushAtTheEndOfADrainIsNotLost() throws Exception {
    try (NettyTransport receiver = start(ONE, listener);
        NettyTransport sender = start(TWO, new RecordingListener())) {
      connect(sender, receiver, 1);
      for (long round = 1; round <= 2_000; round++) {
        assertThat(RecordingListener.await(listener.messages).message())
            .isEqualTo(heartbeat(round));
        sender.send(5, heartbeat(round + 1));
        sender.flush();
      }
    }
  }

  @Test
  void aCallThatIsReportedAsNotSentIsNotSentByAnotherThread() throws Exception {
    EmbeddedChannel channel = new EmbeddedChannel();
    List<String> outcomes = new CopyOnWriteArrayList<>();
    var outcome =
        (PeerCall.Outcome)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {PeerCall.Outcome.class},
                (proxy, method, arguments) -> {
                  outcomes.add(method.getName());
                  preemption.point();
                  return null;
                });
    Wiring wiring =
        new Wiring(
            null,
            null,
            listener,
            peer -> true,
            channel.eventLoop(),
            null,
            null,
            null,
            null,
            null,
            null);
    OutgoingCall call = new OutgoingCall(wiring, TWO.id(), new byte[1], outcome);
    preemption.runToPoint(() -> call.onFailed(new IOException("closed")));

    call.onAccepted(channel);
    call.onFailed(new IOException("reset"));
    preemption.resume();

    assertThat(channel.outboundMessages()).isEmpty();
    assertThat(outcomes).containsExactly("onNotSent");
  }

  @Test
  void noMessageIsDeliveredWhileTheHostRecordsItsHandshake() throws Exception {
    CountDownLatch recording = new CountDownLatch(1);
    Semaphore resumed = new Semaphore(0);
    Transport.Listener preempted =
        new ForwardingListener(listener) {
          @Override
          public RefusedHandshake onHandshake(Transport.Handshake handshake) {
            recording.countDown();
            resumed.acquireUninterruptibly();
            return super.onHandshake(handshake);
          }
        };
    try (NettyTransport receiver = start(ONE, preempted);
        RawPeer peer = RawPeer.dial(receiver.boundAddress())) {
      try {
        peer.hello(hello());
        recording.await();
        peer.message(5, heartbeat(1));
        assertThat(listener.messages.poll(300, TimeUnit.MILLISECONDS)).isNull();
      } finally {
        resumed.release();
      }
      assertThat(RecordingListener.await(listener.messages).message()).isEqualTo(heartbeat(1));
    }
  }
}
