// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemorySnapshot;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.netty.TransportMetrics.PeerMetrics;
import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.address.NameResolver;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.wire.Handshakes;
import dev.balsa.raft.netty.wire.SnapshotFrames;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import dev.balsa.raft.spi.Transport.SnapshotRequest;
import dev.balsa.raft.testkit.Loopback;
import dev.balsa.raft.util.HostNames;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the contract does not say: the connection itself, and what can be done to it. */
@Timeout(300)
@Tag("slow")
class NettyTransportTest {
  /** How long a transport under test waits for a silent peer: more than this thread is held up. */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private static final long CLUSTER = 77;
  private static final MemberId ONE = new MemberId(1, 10);
  private static final MemberId TWO = new MemberId(2, 20);

  private final List<AutoCloseable> open = new ArrayList<>();
  private final RecordingListener listener = new RecordingListener();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  private NettyTransport start(MemberId self, Consumer<TransportOptions> options)
      throws IOException {
    NettyTransport transport =
        NettyTransport.builder().bind("127.0.0.1:0").options(options).build();
    open.add(transport);
    transport.start(new LogIdentity(CLUSTER, self, 1), listener);
    return transport;
  }

  private NettyTransport start() throws IOException {
    return start(ONE, options -> {});
  }

  private RawPeer dial(NettyTransport transport) throws IOException {
    RawPeer peer = RawPeer.dial(transport.boundAddress());
    open.add(peer);
    return peer;
  }

  private static Wire.Hello.Builder hello() {
    return Wire.Hello.newBuilder()
        .setMinVersion(1)
        .setMaxVersion(1)
        .setClusterId(CLUSTER)
        .setFromId(2)
        .setFromIncarnation(20)
        .setToId(1)
        .setBootEpoch(1)
        .setPurpose(Handshakes.PURPOSE_MESSAGES);
  }

  private static Message heartbeat(MemberId from, MemberId to, long round) {
    return new Heartbeat(new Route(from, to), 1, EntryId.ZERO, round, true);
  }

  /** A peer that we play, which accepts what the transport dials. */
  private ServerSocket playPeer(NettyTransport transport) throws IOException {
    ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    open.add(server);
    transport.addPeer(2, "127.0.0.1:" + server.getLocalPort());
    return server;
  }

  private RawPeer accept(ServerSocket server) throws IOException {
    RawPeer peer = new RawPeer(server.accept());
    open.add(peer);
    Wire.Hello hello = Wire.Hello.parseFrom(peer.readFirstFrame());
    assertThat(hello.getFromId()).isEqualTo(1);
    return peer;
  }

  private static Wire.HelloReply accepted() {
    return Wire.HelloReply.newBuilder()
        .setVersion(1)
        .setClusterId(CLUSTER)
        .setId(2)
        .setIncarnation(20)
        .build();
  }

  // Incoming connections

  @Test
  void anHonestPeerIsHeard() throws Exception {
    NettyTransport transport = start();
    RawPeer peer = dial(transport).hello(hello().build());
    Wire.HelloReply reply = peer.readReply();
    assertThat(reply.getVersion()).isEqualTo(1);
    assertThat(reply.getRefusal()).isZero();
    assertThat(reply.getId()).isEqualTo(1);
    assertThat(reply.getIncarnation()).isEqualTo(10);
    peer.message(5, heartbeat(TWO, ONE, 3));
    assertThat(await(listener.messages).message()).isEqualTo(heartbeat(TWO, ONE, 3));
  }

  @Test
  void anEmptyFrameIsAnsweredByOne() throws Exception {
    RawPeer peer = dial(start()).hello(hello().build());
    peer.readReply();
    assertThat(peer.frame(new byte[0]).readFrame()).isEmpty();
  }

  /** How long a peer waits for a sign of life is its own setting, and may be less than our pace. */
  @Test
  void signsOfLifeDoNotWaitForOurOwnPings() throws Exception {
    NettyTransport transport =
        start(ONE, options -> options.keepAlive(Duration.ofHours(1), Duration.ofHours(2)));
    RawPeer peer = dial(transport).hello(hello().build());
    peer.readReply();
    assertThat(peer.frame(new byte[0]).readFrame()).isEmpty();
    await(() -> peer.isAnswered(new byte[0]));
  }

  @Test
  void aLongFrameIsASignOfLifeLongBeforeItsEnd() throws Exception {
    NettyTransport transport = start(ONE, options -> options.maxFrameBytes(4096));
    RawPeer peer = dial(transport).hello(hello().build());
    peer.readReply();
    peer.writeInt(4096).write(new byte[10]);
    assertThat(peer.readFrame()).isEmpty();
  }

  @Test
  @Tag("S5")
  void noCommonVersionIsRefused() throws Exception {
    NettyTransport transport = start();
    RawPeer peer = dial(transport).hello(hello().setMinVersion(2).setMaxVersion(9).build());
    Wire.HelloReply reply = peer.readReply();
    assertThat(reply.getVersion()).isZero();
    assertThat(Handshakes.refusal(reply.getRefusal()))
        .isEqualTo(HandshakeRefusal.NO_COMMON_VERSION);
    peer.awaitEnd();
    assertThat(transport.metrics().refusedConnections()).isEqualTo(1);
    assertThat(listener.handshakes).isEmpty();
  }

  @Test
  void aRedialNamesThePeersIncarnationAlsoAfterHostHeartbeats() throws Exception {
    NettyTransport transport = start();
    ServerSocket server = playPeer(transport);
    RawPeer first = accept(server);
    transport.send(1, heartbeat(ONE, TWO, 1));
    transport.send(
        0, new HostHeartbeat(new Route(ONE, new MemberId(2, 0)), 9, 1, 2, 12, List.of(), true));
    transport.flush();
    first.close();
    try (RawPeer second = new RawPeer(server.accept())) {
      assertThat(Wire.Hello.parseFrom(second.readFirstFrame()).getToIncarnation()).isEqualTo(20);
    }
  }

  @Test
  void aVersionRangeThatHoldsOursIsAccepted() throws Exception {
    RawPeer peer = dial(start()).hello(hello().setMinVersion(0).setMaxVersion(9).build());
    assertThat(peer.readReply().getVersion()).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 1", "1, 2, 2", "1, 9, 2", "2, 9, 2", "0, 0, 0", "3, 9, 0"})
  void theHighestVersionThatBothSpeakIsSpoken(int callersMin, int callersMax, int spoken) {
    Wire.Hello caller = hello().setMinVersion(callersMin).setMaxVersion(callersMax).build();
    assertThat(Handshakes.commonVersion(caller, 1, 2)).isEqualTo(spoken);
  }

  @Test
  @Tag("S5")
  void anotherIncarnationOfThisMemberIsNotForMe() throws Exception {
    RawPeer peer = dial(start()).hello(hello().setToIncarnation(11).build());
    assertThat(Handshakes.refusal(peer.readReply().getRefusal()))
        .isEqualTo(HandshakeRefusal.NOT_FOR_ME);
  }

  @Test
  @Tag("S14")
  void bytesThatAreNotOursCloseTheirConnection() throws Exception {
    NettyTransport transport = start();
    byte[] almost = RawPeer.MAGIC.clone();
    almost[7] = 1;
    List<byte[]> openings =
        List.of(
            almost,
            "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
            new byte[] {0x16, 3, 1, 0, 5});
    for (byte[] opening : openings) {
      assertThat(dial(transport).write(opening).awaitEnd()).isZero();
    }
    assertThat(dial(transport).write(RawPeer.MAGIC).writeInt(1025).awaitEnd()).isZero();
    assertThat(dial(transport).write(RawPeer.MAGIC).writeInt(-1).awaitEnd()).isZero();
    byte[] noProtobuf = {(byte) 0xff, 1, 2};
    assertThat(dial(transport).write(RawPeer.MAGIC).frame(noProtobuf).awaitEnd()).isZero();
    assertThat(dial(transport).hello(hello().setFromId(0).build()).awaitEnd()).isZero();
    assertThat(dial(transport).hello(hello().setPurpose(99).build()).awaitEnd()).isZero();
    await(() -> transport.metrics().malformedConnections() == 8);
    assertThat(listener.handshakes).hasSize(1);
    anHonestPeerIsHeardBy(transport);
  }

  private void anHonestPeerIsHeardBy(NettyTransport transport) throws Exception {
    RawPeer peer = dial(transport).hello(hello().build());
    peer.readReply();
    peer.message(5, heartbeat(TWO, ONE, 99));
    assertThat(await(listener.messages).message()).isEqualTo(heartbeat(TWO, ONE, 99));
  }

  @Test
  @Tag("S9")
  void aFrameOverTheLimitClosesItsConnectionBeforeItArrives() throws Exception {
    NettyTransport transport = start(ONE, options -> options.maxFrameBytes(4096));
    RawPeer peer = dial(transport).hello(hello().build());
    peer.readReply();
    peer.writeInt(4097);
    assertThat(peer.awaitEnd()).isZero();
    assertThat(transport.metrics().malformedConnections()).isEqualTo(1);
    anHonestPeerIsHeardBy(transport);
  }

  @Test
  @Tag("S14")
  void aDamagedMessageClosesItsConnectionAndNothingAfterItIsHeard() throws Exception {
    NettyTransport transport = start();
    RawPeer peer = dial(transport).hello(hello().build());
    peer.readReply();
    peer.frame(new byte[] {1, 2, 3}).message(5, heartbeat(TWO, ONE, 1));
    peer.awaitEnd();
    assertThat(listener.messages).isEmpty();
    anHonestPeerIsHeardBy(transport);
  }

  @Test
  @Tag("S7")
  void nobodySpeaksForAnother() throws Exception {
    NettyTransport transport = start();
    MemberId three = new MemberId(3, 30);
    MemberId reborn = new MemberId(2, 21);
    for (Message message :
        List.of(heartbeat(three, ONE, 1), heartbeat(reborn, ONE, 1), heartbeat(TWO, three, 1))) {
      RawPeer peer = dial(transport).hello(hello().build());
      peer.readReply();
      peer.message(5, message);
      peer.awaitEnd();
    }
    assertThat(listener.messages).isEmpty();
    assertThat(transport.metrics().malformedConnections()).isEqualTo(3);
  }

  @Test
  @Tag("S6")
  void nothingIsHeardBeforeTheHandshakeIsJudged() throws Exception {
    NettyTransport transport = start();
    listener.judge = handshake -> RefusedHandshake.of(HandshakeRefusal.NOT_ALLOWED);
    RawPeer peer = dial(transport).hello(hello().build()).message(5, heartbeat(TWO, ONE, 1));
    assertThat(Handshakes.refusal(peer.readReply().getRefusal()))
        .isEqualTo(HandshakeRefusal.NOT_ALLOWED);
    peer.awaitEnd();
    assertThat(listener.messages).isEmpty();
  }

  /** A member that knows no such reason is refused as well: it reads a code that it cannot name. */
  @Test
  @Tag("W28")
  void anOlderCopyIsToldWhatWasSeenOfItsDirectory() throws Exception {
    NettyTransport transport = start();
    listener.judge =
        handshake ->
            new RefusedHandshake(HandshakeRefusal.OLDER_COPY, handshake.bootEpoch() + 1, 0);
    RawPeer peer = dial(transport).hello(hello().setBootEpoch(41).build());
    Wire.HelloReply reply = peer.readReply();
    assertThat(reply.getVersion()).isZero();
    assertThat(reply.getRefusal()).isEqualTo(7);
    assertThat(reply.getSeenBootEpoch()).isEqualTo(42);
    peer.awaitEnd();
    assertThat(listener.messages).isEmpty();
  }

  @Test
  @Tag("S10")
  void aHandshakeThatDoesNotEndIsEnded() throws Exception {
    NettyTransport transport = start(ONE, options -> options.handshakeTimeout(PATIENCE));
    assertThat(dial(transport).write((byte) 'B').awaitEnd()).isZero();
    assertThat(transport.metrics().refusedConnections()).isEqualTo(1);
  }

  @Test
  @Tag("S10")
  void strangersWhoHoldConnectionsOpenKeepOutNoMember() throws Exception {
    NettyTransport transport = start(ONE, options -> options.maxHalfOpenConnections(10));
    List<RawPeer> strangers = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      strangers.add(dial(transport));
    }
    anHonestPeerIsHeardBy(transport);
    for (int i = 0; i < 20; i++) {
      strangers.get(i).awaitEnd();
    }
    await(() -> transport.metrics().connections() <= 11);
  }

  @Test
  @Tag("S10")
  void thereIsALimitToConnections() throws Exception {
    NettyTransport transport = start(ONE, options -> options.maxConnections(2));
    for (int id = 2; id <= 3; id++) {
      dial(transport).hello(hello().setFromId(id).build()).readReply();
    }
    assertThat(dial(transport).hello(hello().setFromId(4).build()).awaitEnd()).isZero();
    assertThat(transport.metrics().connections()).isEqualTo(2);
    assertThat(transport.metrics().refusedConnections()).isEqualTo(1);
  }

  @Test
  void aPeersNewConnectionEndsItsOldOne() throws Exception {
    NettyTransport transport = start();
    RawPeer old = dial(transport).hello(hello().build());
    old.readReply();
    RawPeer next = dial(transport).hello(hello().build());
    next.readReply();
    assertThat(old.awaitEnd()).isZero();
    next.message(5, heartbeat(TWO, ONE, 2));
    assertThat(await(listener.messages).message()).isEqualTo(heartbeat(TWO, ONE, 2));
  }

  @Test
  @Tag("S10")
  void aSilentPeerIsHungUpOn() throws Exception {
    NettyTransport transport =
        start(ONE, options -> options.keepAlive(Duration.ofMillis(20), PATIENCE));
    RawPeer peer = dial(transport).hello(hello().build());
    peer.readReply();
    assertThat(peer.awaitEnd()).isZero();
  }

  @Test
  void aRemovedPeerIsHungUpOn() throws Exception {
    NettyTransport transport = start();
    playPeer(transport);
    RawPeer peer = dial(transport).hello(hello().build());
    peer.readReply();
    peer.message(5, heartbeat(TWO, ONE, 2));
    await(listener.messages);
    transport.removePeer(2);
    peer.awaitEnd();
    assertThat(transport.metrics().peers()).isEmpty();
  }

  @Test
  void aListenerThatFailsEndsNothing() throws Exception {
    NettyTransport transport =
        NettyTransport.builder().bind("127.0.0.1:0").options(options -> {}).build();
    open.add(transport);
    transport.start(
        new LogIdentity(CLUSTER, ONE, 1),
        new ForwardingListener(listener) {
          @Override
          public void onMessage(long group, Message message) {
            if (group == 6) {
              throw new IllegalStateException("a test's failure");
            }
            super.onMessage(group, message);
          }
        });
    RawPeer peer = dial(transport).hello(hello().build());
    peer.readReply();
    peer.message(6, heartbeat(TWO, ONE, 1)).message(5, heartbeat(TWO, ONE, 2));
    assertThat(await(listener.messages).message()).isEqualTo(heartbeat(TWO, ONE, 2));
  }

  // Outgoing connections

  @Test
  void whatIsSentWhileDiallingIsHeardOnceConnected() throws Exception {
    NettyTransport transport = start();
    ServerSocket server = playPeer(transport);
    RawPeer peer = accept(server);
    transport.send(5, heartbeat(ONE, TWO, 8));
    transport.flush();
    peer.reply(accepted());
    assertThat(new ProtobufMessageCodec().decode(ByteBuffer.wrap(peer.readFrame())).message())
        .isEqualTo(heartbeat(ONE, TWO, 8));
    assertThat(listener.unreachable).isEmpty();
  }

  @Test
  @Tag("S10")
  void aPeerThatDoesNotReadIsReportedAndCostsABoundedQueue() throws Exception {
    int maxQueued = 4 << 20;
    NettyTransport transport =
        start(ONE, options -> options.maxQueuedBytes(maxQueued).writeBufferBytes(64 << 10));
    RawPeer peer = accept(playPeer(transport)).reply(accepted());
    await(() -> peer(transport).connected());
    Message large =
        new Propose(new Route(ONE, TWO), 1, new RequestId(1, 1), List.of(new byte[100_000]));
    Runnable burst =
        () -> {
          for (int i = 0; i < 100; i++) {
            transport.send(5, large);
          }
          transport.flush();
        };
    for (int i = 0; i < 10; i++) {
      burst.run();
      // Time for the event loop to take the queue, which the next burst overfills again.
      Thread.sleep(20);
    }
    assertThat(await(listener.unreachable)).isEqualTo(2);
    assertThat(peer(transport).dropped()).isGreaterThan(500);
    // What was not dropped still waits for the send window, so all drops are one episode.
    assertThat(listener.unreachable).isEmpty();
    assertThat(peer(transport).connected()).isTrue();

    // A sign of life ends the episode, although messages still wait.
    peer.writeInt(0);
    await(
        () -> {
          burst.run();
          return !listener.unreachable.isEmpty();
        });
    assertThat(peer(transport).connected()).isTrue();

    // The end of the connection has a report of its own, also during an episode.
    assertThat(listener.disconnected).isEmpty();
    peer.close();
    assertThat(await(listener.disconnected)).isEqualTo(2);
  }

  /** Whoever must not send twice asks first: to learn of it by what was dropped is too late. */
  @Test
  void aPeerThatDoesNotReadIsNotReachableBeforeAnythingIsDropped() throws Exception {
    NettyTransport transport =
        start(ONE, options -> options.maxQueuedBytes(4 << 20).writeBufferBytes(64 << 10));
    RawPeer peer = accept(playPeer(transport)).reply(accepted());
    await(() -> transport.isReachable(2));
    Message large =
        new Propose(new Route(ONE, TWO), 1, new RequestId(1, 1), List.of(new byte[100_000]));
    while (transport.isReachable(2)) {
      transport.send(5, large);
      transport.flush();
    }
    assertThat(peer(transport).dropped()).isZero();
    assertThat(peer(transport).connected()).isTrue();
    byte[] mark = {(byte) 0x80};
    while (!transport.isReachable(2)) {
      // The send window opens only with the echoes of its marks.
      if (Arrays.equals(peer.readFrame(), mark)) {
        peer.write(mark);
      }
    }
  }

  private static PeerMetrics peer(NettyTransport transport) {
    return transport.metrics().peers().get(0);
  }

  @Test
  void aPeerThatGivesNoSignOfLifeIsReported() throws Exception {
    NettyTransport transport =
        start(ONE, options -> options.keepAlive(Duration.ofMillis(20), PATIENCE));
    ServerSocket server = playPeer(transport);
    RawPeer peer = accept(server);
    peer.reply(accepted());
    assertThat(peer.readFrame()).isEmpty();
    assertThat(await(listener.unreachable)).isEqualTo(2);
    accept(server).reply(accepted());
    await(() -> peer(transport).connects() == 2);
    assertThat(listener.gone).as("it may live").isEmpty();
  }

  @Test
  void aPeerWhoseProcessHasEndedIsGone() throws Exception {
    NettyTransport transport = start();
    ServerSocket server = playPeer(transport);
    RawPeer peer = accept(server);
    peer.reply(accepted());
    await(() -> peer(transport).connected());
    assertThat(listener.gone).isEmpty();
    server.close();
    peer.close();
    assertThat(await(listener.gone)).isEqualTo(2);
  }

  @Test
  void aMessageOverTheFrameLimitIsDroppedAndOthersGoOn() throws Exception {
    NettyTransport transport = start(ONE, options -> options.maxFrameBytes(4096));
    RawPeer peer = accept(playPeer(transport));
    peer.reply(accepted());
    transport.send(
        5, new Propose(new Route(ONE, TWO), 1, new RequestId(1, 1), List.of(new byte[5000])));
    transport.send(5, heartbeat(ONE, TWO, 8));
    transport.flush();
    assertThat(new ProtobufMessageCodec().decode(ByteBuffer.wrap(peer.readFrame())).message())
        .isEqualTo(heartbeat(ONE, TWO, 8));
    assertThat(peer(transport).dropped()).isEqualTo(1);
    assertThat(peer(transport).messagesSent()).isEqualTo(1);
  }

  /** What a host relies on: an append that is too long would hold up all that follows it. */
  @ParameterizedTest
  @ValueSource(ints = {4 << 10, 8 << 20})
  void asManyBytesOfEntriesArriveAsAreSaidToFit(int maxFrameBytes) throws Exception {
    // Ids and terms that take the most room.
    MemberId from = new MemberId(-1, -1);
    MemberId to = new MemberId(-2, -1);
    NettyTransport transport = start(from, options -> options.maxFrameBytes(maxFrameBytes));
    NettyTransport there = start(to, options -> options.maxFrameBytes(maxFrameBytes));
    transport.addPeer(to.id(), "127.0.0.1:" + there.boundAddress().getPort());
    int bytes = (int) transport.maxEntryBytesPerMessage();
    long term = Long.MAX_VALUE;
    EntryId prev = new EntryId(term, Long.MAX_VALUE - bytes);
    List<Entry> small = new ArrayList<>();
    for (int i = 1; i <= bytes / Entry.OVERHEAD_BYTES; i++) {
      small.add(Entry.noOp(new EntryId(term, prev.index() + i)));
    }
    byte[] data = new byte[bytes - Entry.OVERHEAD_BYTES];
    Entry large = Entry.of(new EntryId(term, prev.index() + 1), EntryType.NORMAL, data);
    for (List<Entry> entries : List.of(small, List.of(large))) {
      Message append = new AppendEntries(new Route(from, to), term, prev, entries, prev.index());
      transport.send(-1, append);
      transport.flush();
      assertThat(await(listener.messages).message().equals(append)).isTrue();
    }
  }

  @Test
  void thePeerIsToldWhichIncarnationIsMeantOnceThatIsKnown() throws Exception {
    NettyTransport transport = start();
    ServerSocket server = playPeer(transport);
    RawPeer first = accept(server);
    first.reply(accepted());
    transport.send(5, heartbeat(ONE, TWO, 8));
    transport.flush();
    first.readFrame();
    first.close();
    RawPeer second = new RawPeer(server.accept());
    open.add(second);
    assertThat(Wire.Hello.parseFrom(second.readFirstFrame()).getToIncarnation()).isEqualTo(20);
  }

  @Test
  void anAnswerThatIsNotThePeersIsNoConnection() throws Exception {
    NettyTransport transport = start();
    ServerSocket server = playPeer(transport);
    accept(server)
        .write("HTTP/1.1 400 Bad Request\r\n".getBytes(StandardCharsets.US_ASCII))
        .awaitEnd();
    accept(server).reply(accepted().toBuilder().setClusterId(1).build()).awaitEnd();
    accept(server).reply(accepted().toBuilder().setId(3).build()).awaitEnd();
    accept(server).reply(accepted().toBuilder().setVersion(2).build()).awaitEnd();
    accept(server).reply(Wire.HelloReply.newBuilder().setRefusal(42).build()).awaitEnd();
    accept(server).close();
    await(() -> peer(transport).failedConnects() >= 6);
    assertThat(peer(transport).connects()).isZero();
    assertThat(listener.refused).isEmpty();
  }

  @Test
  void aPeerThatReachesUsIsDialledAtOnce() throws Exception {
    NettyTransport transport =
        start(ONE, options -> options.reconnect(Duration.ofHours(1), Duration.ofHours(1)));
    ServerSocket server = playPeer(transport);
    accept(server).close();
    await(() -> peer(transport).failedConnects() == 1);
    dial(transport).hello(hello().build()).readReply();
    accept(server).reply(accepted());
    await(() -> peer(transport).connected());
  }

  @Test
  void theCountersCount() throws Exception {
    NettyTransport transport = start();
    RawPeer away = accept(playPeer(transport));
    away.reply(accepted());
    RawPeer here = dial(transport).hello(hello().build());
    here.readReply();
    for (int i = 0; i < 10; i++) {
      transport.send(5, heartbeat(ONE, TWO, i));
      here.message(5, heartbeat(TWO, ONE, i));
    }
    transport.flush();
    long bytes = 0;
    for (int i = 0; i < 10; i++) {
      bytes += 4 + away.readFrame().length;
      await(listener.messages);
    }
    assertThat(peer(transport)).isEqualTo(new PeerMetrics(2, true, 10, bytes, 10, bytes, 0, 1, 0));
  }

  @Test
  void whoIsNoPeerIsNotCounted() throws Exception {
    NettyTransport transport = start();
    RawPeer here = dial(transport).hello(hello().build());
    here.readReply();
    here.message(5, heartbeat(TWO, ONE, 1));
    await(listener.messages);
    playPeer(transport);
    here.message(5, heartbeat(TWO, ONE, 2));
    await(listener.messages);
    assertThat(peer(transport).messagesReceived()).isEqualTo(1);
  }

  // Snapshots

  @Test
  void theLongestChunksArrive() throws Exception {
    NettyTransport transport = start();
    NettyTransport sender =
        start(TWO, options -> options.snapshotChunkBytes(SnapshotFrames.MAX_CHUNK_BYTES));
    listener.snapshot = new MemorySnapshot(3_000_000)::source;
    transport.addPeer(2, "127.0.0.1:" + sender.boundAddress().getPort());
    sender.addPeer(1, "127.0.0.1:" + transport.boundAddress().getPort());
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    transport.fetchSnapshot(FETCH, receiver);
    assertThat(await(receiver.outcomes)).isEqualTo("complete");
    assertThat(receiver.arrived.size()).isEqualTo(3_000_000);
  }

  private static final SnapshotRequest FETCH =
      new SnapshotRequest(5, TWO, MemorySnapshot.METADATA.id());

  private RawPeer playSilentSender(NettyTransport transport, MemorySnapshot.Receiver receiver)
      throws IOException {
    ServerSocket server = playPeer(transport);
    accept(server).reply(accepted());
    transport.fetchSnapshot(FETCH, receiver);
    RawPeer peer = accept(server).reply(accepted());
    Wire.SnapshotRequest request = Wire.SnapshotRequest.parseFrom(peer.readFrame());
    assertThat(request.getGroup()).isEqualTo(5);
    assertThat(request.getHearsSignsOfLife()).isTrue();
    return peer.frame(SnapshotFrames.SIGN_OF_LIFE).frame(SnapshotFrames.SIGN_OF_LIFE);
  }

  private RawPeer playSender(NettyTransport transport, MemorySnapshot.Receiver receiver, int size)
      throws IOException {
    RawPeer peer = playSilentSender(transport, receiver);
    peer.frame(Wire.SnapshotReply.newBuilder().setSize(size).setDigest(1).build().toByteArray());
    assertThat(Wire.SnapshotStart.parseFrom(peer.readFrame()).getOffset())
        .isEqualTo(receiver.arrived.size());
    return peer;
  }

  @Test
  void aDamagedChunkIsNotWritten() throws Exception {
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    byte[] bytes = {1, 2, 3};
    int crc = SnapshotFrames.checksum(0, bytes, 0, 3);
    RawPeer peer = playSender(start(), receiver, 6);
    peer.writeInt(15).writeLong(0).writeInt(crc).write(bytes);
    peer.writeInt(15).writeLong(3).writeInt(crc).write(bytes);
    assertThat(await(receiver.outcomes))
        .hasToString("dev.balsa.raft.message.MalformedMessageException: the chunk at 3 is damaged");
    assertThat(receiver.arrived.toByteArray()).isEqualTo(bytes);
    assertThat(receiver.calls).hasSize(1);
  }

  @Test
  void moreBytesThanAnnouncedAreNotWritten() throws Exception {
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    byte[] bytes = {1, 2, 3};
    playSender(start(), receiver, 2)
        .writeInt(15)
        .writeLong(0)
        .writeInt(SnapshotFrames.checksum(0, bytes, 0, 3))
        .write(bytes);
    assertThat(await(receiver.outcomes))
        .hasToString(
            "dev.balsa.raft.message.MalformedMessageException: a chunk of 3 bytes where 2 are"
                + " missing");
    assertThat(receiver.arrived.size()).isZero();
  }

  @Test
  void aTransferThatStandsStillIsGivenUp() throws Exception {
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    playSender(start(ONE, options -> options.snapshotTimeout(PATIENCE)), receiver, 10);
    assertThat(await(receiver.outcomes).toString()).contains("nothing came from member 2#14");
  }

  @Test
  void aFetchWithoutAReplyCanBeGivenUpForAnother() throws Exception {
    NettyTransport transport = start();
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    playSilentSender(transport, receiver);
    transport.abortUnansweredFetch(5);
    assertThat(await(receiver.outcomes).toString()).contains("member 2#14 had not replied");
  }

  @Test
  void aFetchThatHasBegunIsNotGivenUpForAnother() throws Exception {
    NettyTransport transport = start();
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    RawPeer peer = playSender(transport, receiver, 3);
    transport.abortUnansweredFetch(5);
    byte[] bytes = {1, 2, 3};
    peer.writeInt(15).writeLong(0).writeInt(SnapshotFrames.checksum(0, bytes, 0, 3)).write(bytes);
    assertThat(await(receiver.outcomes)).isEqualTo("complete");
  }

  @Test
  void abortFetchEndsAFetchThatHasBegun() throws Exception {
    NettyTransport transport = start();
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    playSender(transport, receiver, 3);
    transport.abortFetch(5);
    assertThat(await(receiver.outcomes).toString()).contains("member 2#14 no longer leads");
  }

  @Test
  void aSecondFetchOfAGroupIsRefused() throws Exception {
    NettyTransport transport = start();
    MemorySnapshot.Receiver first = new MemorySnapshot.Receiver();
    playSender(transport, first, 10);
    MemorySnapshot.Receiver second = new MemorySnapshot.Receiver();
    transport.fetchSnapshot(FETCH, second);
    assertThat(await(second.outcomes))
        .hasToString("java.io.IOException: a snapshot of group 5 is being fetched already");
    transport.close();
    assertThat(await(first.outcomes)).isInstanceOf(IOException.class);
  }

  @Test
  void closingEndsAFetchOnceAndLeavesNoThread() throws Exception {
    NettyTransport transport = start(new MemberId(0xabcdef, 10), options -> {});
    CountDownLatch reading = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    NettyTransport sender = start(TWO, options -> {});
    MemorySnapshot snapshot = new MemorySnapshot(1_000_000);
    snapshot.beforeRead =
        position -> {
          if (position > 500_000) {
            reading.countDown();
            awaitQuietly(goOn);
          }
        };
    listener.snapshot = snapshot::source;
    transport.addPeer(2, "127.0.0.1:" + sender.boundAddress().getPort());
    sender.addPeer(0xabcdef, "127.0.0.1:" + transport.boundAddress().getPort());
    MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
    transport.fetchSnapshot(FETCH, receiver);
    assertThat(reading.await(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    transport.close();
    assertThat(await(receiver.outcomes)).isInstanceOf(IOException.class);
    assertThat(receiver.outcomes).isEmpty();
    assertThat(threads("balsa-transport-" + 0xabcdef)).isEmpty();
    goOn.countDown();
    sender.close();
    assertThat(snapshot.open.get()).isZero();
    assertThat(threads("balsa-transport-2")).isEmpty();
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static List<String> threads(String prefix) {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith(prefix))
        .toList();
  }

  @Test
  @Tag("S22")
  void aMemberThatAsksAgainEndsItsOldTransferAndOthersAreLimited() throws Exception {
    NettyTransport transport = start(ONE, options -> options.maxSnapshotTransfers(1));
    MemorySnapshot snapshot = new MemorySnapshot(1_000_000);
    listener.snapshot = snapshot::source;
    RawPeer old = fetch(transport, 2);
    assertThat(reply(old).getSize()).isEqualTo(1_000_000);
    RawPeer again = fetch(transport, 2);
    old.awaitEnd();
    assertThat(reply(again).getRefusal()).isZero();
    assertThat(reply(fetch(transport, 3)).getRefusal())
        .isEqualTo(SnapshotFrames.TOO_MANY_TRANSFERS);
    again.close();
    await(() -> snapshot.open.get() == 0);
  }

  private RawPeer fetch(NettyTransport transport, long from) throws IOException {
    // Only a peer that was added gets a snapshot. This one never answers at its address.
    ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    open.add(silent);
    transport.addPeer(from, "127.0.0.1:" + silent.getLocalPort());
    RawPeer peer =
        dial(transport)
            .hello(hello().setFromId(from).setPurpose(Handshakes.PURPOSE_SNAPSHOT).build());
    peer.readReply();
    return peer.frame(
        Wire.SnapshotRequest.newBuilder().setGroup(5).setTerm(3).build().toByteArray());
  }

  private static Wire.SnapshotReply reply(RawPeer peer) throws IOException {
    return Wire.SnapshotReply.parseFrom(peer.readFrame());
  }

  @Test
  void senselessRequestsForASnapshotCloseTheirConnection() throws Exception {
    NettyTransport transport = start();
    MemorySnapshot snapshot = new MemorySnapshot(10);
    listener.snapshot = snapshot::source;
    for (long offset : new long[] {-1, 10, Long.MAX_VALUE}) {
      RawPeer peer = fetch(transport, 2);
      reply(peer);
      peer.frame(Wire.SnapshotStart.newBuilder().setOffset(offset).build().toByteArray());
      assertThat(peer.awaitEnd()).isZero();
    }
    fetch(transport, 2).frame(new byte[] {1}).awaitEnd();
    fetch(transport, 2).writeInt(1000).awaitEnd();
    await(() -> snapshot.open.get() == 0);
    anHonestPeerIsHeardBy(transport);
  }

  // Start and close

  /** Of the addresses that a name has, not each need lead to a member that is up. */
  @Test
  void allAddressesOfANameAreAskedForTheCluster() throws Exception {
    listener.addresses = Map.of(1L, "here");
    InetSocketAddress up = start().boundAddress();
    InetSocketAddress down;
    try (ServerSocket closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      down = (InetSocketAddress) closed.getLocalSocketAddress();
    }
    Address name = Address.parse("members:7001");
    TransportOptions options = new TransportOptions();
    assertThat(Question.ask(name, List.of(down, up), null, options).addresses())
        .isEqualTo(listener.addresses);
    assertThatThrownBy(() -> Question.ask(name, List.of(down, down), null, options))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("no answer from members:7001: ");
  }

  @Test
  void nobodyElseFindsAMemberAtAWildcard() {
    NettyTransport transport = NettyTransport.builder().bind("0.0.0.0:7001").plaintext().build();
    for (String wildcard : List.of("0.0.0.0:7001", "[::]:7001", "[0:0:0:0:0:0:0:0]:7001")) {
      assertThat(transport.problemOf(wildcard))
          .startsWith("nobody else finds a member at " + wildcard + "; name the address that");
    }
    for (String sound : List.of("127.0.0.1:7001", "[::1]:7001", "node-1.example:7001")) {
      assertThat(transport.problemOf(sound)).isNull();
    }
    assertThat(transport.problemOf("node-1")).contains("not an address: 'node-1'");
  }

  @Test
  void anAddressInUseIsNamedWithTheRemedy() throws Exception {
    int port = start().boundAddress().getPort();
    NettyTransport second = NettyTransport.builder().bind("127.0.0.1:" + port).build();
    assertThatThrownBy(() -> second.start(new LogIdentity(CLUSTER, TWO, 1), listener))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("cannot listen on 127.0.0.1:" + port + ": ")
        .hasMessageContaining("in use")
        .hasMessageEndingWith(
            "; stop whoever holds the port, or choose another address of this machine");
    assertThat(threads("balsa-transport-2")).isEmpty();
  }

  @Test
  void addressesAreReadStrictly() {
    assertThat(Address.parse("[::1]:7001"))
        .isEqualTo(new Address("::1", 7001))
        .hasToString("[::1]:7001");
    assertThat(Address.parse("node-1.example:0")).isEqualTo(new Address("node-1.example", 0));
    for (String wrong :
        List.of(
            "", "host", "host:", ":7", "::1:7", "[host]:7", "h:-1", "h:65536", "h:+1", "h:7x")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> NettyTransport.builder().bind(wrong).build())
          .withMessageContaining("'" + wrong + "'");
    }
  }

  @Test
  void peersAreReachedOverIpv6() throws Exception {
    Loopback.assumeAvailable("::1");
    NettyTransport six = NettyTransport.builder().bind("[::1]:0").build();
    open.add(six);
    six.start(new LogIdentity(CLUSTER, TWO, 1), listener);
    NettyTransport transport = start();
    transport.addPeer(2, "[::1]:" + six.boundAddress().getPort());
    transport.send(5, heartbeat(ONE, TWO, 6));
    transport.flush();
    assertThat(await(listener.messages).message()).isEqualTo(heartbeat(ONE, TWO, 6));
  }

  @Test
  void aNameIsResolved() throws Exception {
    NettyTransport two = start(TWO, options -> {});
    NettyTransport transport = start();
    transport.addPeer(2, "localhost:" + two.boundAddress().getPort());
    await(() -> peer(transport).connected());
  }

  @Test
  void aNameThatDoesNotExistIsTriedAgain(@TempDir Path hosts) throws Exception {
    HostNames.Lookup unknown =
        host -> {
          throw new UnknownHostException(host);
        };
    NameResolver resolver = new NameResolver(hosts.resolve("none"), unknown, System::nanoTime);
    NettyTransport transport = start(ONE, options -> options.resolver = resolver);
    transport.addPeer(2, "no-such-host.invalid:7001");
    await(() -> peer(transport).failedConnects() >= 2);
  }

  @Test
  void aTransportMayBeClosedByItsOwnThread() throws Exception {
    NettyTransport transport = start(new MemberId(0xfedcba, 10), options -> {});
    CountDownLatch closed = new CountDownLatch(1);
    listener.judge =
        handshake -> {
          transport.close();
          closed.countDown();
          return null;
        };
    RawPeer peer = dial(transport).hello(hello().setToId(0xfedcba).build());
    assertThat(closed.await(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    peer.awaitEnd();
    await(() -> threads("balsa-transport-" + 0xfedcba).isEmpty());
  }

  @Test
  void messageFlushedOnTheEventLoopWaitsForTheDialOfANewPeer() throws Exception {
    EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    NettyTransport transport = start(ONE, o -> o.eventLoops(loops));
    open.add(() -> loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync());

    ServerSocket server =
        loops
            .submit(
                () -> {
                  ServerSocket listening = playPeer(transport);
                  transport.send(1, heartbeat(ONE, TWO, 1));
                  transport.flush();
                  return listening;
                })
            .get();

    assertThat(peer(transport).dropped()).isZero();
    RawPeer peer = accept(server).reply(accepted());
    assertThat(new ProtobufMessageCodec().decode(ByteBuffer.wrap(peer.readFrame())).message())
        .isEqualTo(heartbeat(ONE, TWO, 1));
  }

  @Test
  void eventLoopsOfOthersGoOnWhenTheTransportIsClosed() throws Exception {
    EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try {
      NettyTransport transport = start(new MemberId(0xabc, 10), o -> o.eventLoops(loops));
      assertThat(transport.isOnlyThread()).isFalse();
      assertThat(loops.submit(transport::isOnlyThread).get()).isTrue();
      RawPeer peer = dial(transport).hello(hello().setToId(0xabc).build());
      assertThat(threads("balsa-transport-" + 0xabc))
          .allMatch(name -> name.startsWith("balsa-transport-" + 0xabc + "-snapshots-"));
      // By one of them, as a node does whose loop is there; nobody can wait for himself.
      loops.submit(transport::close).sync();
      peer.awaitEnd();
      assertThat(loops.submit(() -> "still there").get()).isEqualTo("still there");
    } finally {
      loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }
  }
}
