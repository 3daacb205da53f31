// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.balsa.raft.memory.MemorySnapshot;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.support.LimitedLog;
import dev.balsa.raft.netty.wire.Handshakes;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.SnapshotRequest;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * What becomes of a transport when the system has no more files or threads to give, for a while.
 */
@Timeout(300)
@Tag("slow")
class ShortageTest {
  private static final long CLUSTER = 77;
  private static final MemberId ONE = new MemberId(0xfade, 10);
  private static final MemberId TWO = new MemberId(2, 20);

  private final AtomicInteger missing = new AtomicInteger();
  private final RecordingListener listener = new RecordingListener();
  private final NettyTransport one =
      NettyTransport.builder()
          .bind("127.0.0.1:0")
          .options(
              options -> {
                options.reconnect(Duration.ofMillis(1), Duration.ofMillis(10));
                options.sockets = this::socket;
              })
          .build();
  private final NettyTransport two = NettyTransport.builder().bind("127.0.0.1:0").build();

  private Channel socket() {
    if (missing.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      throw new ChannelException("no socket", new IOException("Too many open files"));
    }
    return new NioSocketChannel();
  }

  @BeforeEach
  void start() throws IOException {
    one.start(new LogIdentity(CLUSTER, ONE, 1), new RecordingListener());
    two.start(new LogIdentity(CLUSTER, TWO, 1), listener);
  }

  @AfterEach
  void close() {
    one.close();
    two.close();
  }

  private void introduce() {
    one.addPeer(2, "127.0.0.1:" + two.boundAddress().getPort());
  }

  @Test
  void aPeerIsReachedOnceThereAreSocketsAgain() throws Exception {
    missing.set(3);
    introduce();
    await(() -> one.isReachable(2));
    assertThat(one.metrics().peers().get(0).failedConnects()).isEqualTo(3);
    Message message = new TimeoutNow(new Route(ONE, TWO), 1);
    one.send(5, message);
    one.flush();
    assertThat(await(listener.messages).message()).isEqualTo(message);
  }

  @Test
  void aFetchWithoutASocketFails() throws Exception {
    introduce();
    await(() -> one.isReachable(2));
    missing.set(1);
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    one.fetchSnapshot(new SnapshotRequest(5, TWO, MemorySnapshot.METADATA.id()), receiver);
    assertThat(await(receiver.outcomes))
        .hasToString("java.io.IOException: cannot open a socket: Too many open files");
  }

  /** Transfers that were begun must be able to end: what they need is there from the start. */
  @Test
  void theThreadsForSnapshotsAreThereBeforeTheyAreNeeded() {
    assertThat(threads()).hasSize(2);
    one.close();
    assertThat(threads()).isEmpty();
  }

  private static List<String> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("balsa-transport-" + ONE.id() + "-snapshots-"))
        .toList();
  }

  @Test
  void aDialThatFindsNoThreadToLookUpANameFails() {
    Executor exhausted =
        task -> {
          throw new OutOfMemoryError("unable to create native thread");
        };
    EmbeddedChannel channel = new EmbeddedChannel();
    Wiring wiring =
        new Wiring(
            new TransportOptions(),
            new LogIdentity(CLUSTER, ONE, 1),
            listener,
            peer -> true,
            channel.eventLoop(),
            exhausted,
            exhausted,
            null,
            null,
            new Counters(),
            new LimitedLog());
    List<String> failures = new ArrayList<>();
    Dial.Outcome outcome =
        new Dial.Outcome() {
          @Override
          public void onAccepted(Channel channel) {
            throw new AssertionError();
          }

          @Override
          public void onRefused(Wire.HelloReply reply) {
            throw new AssertionError();
          }

          @Override
          public void onFailed(IOException cause) {
            failures.add(cause.getMessage());
          }
        };
    Address name = Address.parse("node-2.example:7001");
    Dial dial =
        new Dial(wiring, channel.eventLoop(), name, TWO, Handshakes.PURPOSE_MESSAGES, outcome);
    assertThatCode(() -> dial.start(0)).doesNotThrowAnyException();
    assertThat(failures).containsExactly("cannot look up node-2.example");
  }
}
