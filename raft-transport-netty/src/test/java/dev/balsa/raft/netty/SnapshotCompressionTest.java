// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemorySnapshot;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.flow.SendWindow;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.wire.ChunkCompression;
import dev.balsa.raft.netty.wire.Handshakes;
import dev.balsa.raft.netty.wire.SnapshotFrames;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.SnapshotRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(300)
@Tag("slow")
class SnapshotCompressionTest {
  private static final long CLUSTER = 77;
  private static final MemberId FOLLOWER = new MemberId(1, 10);
  private static final MemberId LEADER = new MemberId(2, 20);
  private static final SnapshotRequest FETCH =
      new SnapshotRequest(5, LEADER, MemorySnapshot.METADATA.id());

  private final List<AutoCloseable> open = new ArrayList<>();
  private final RecordingListener listener = new RecordingListener();
  private final MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
  private final MemorySnapshot snapshot = new MemorySnapshot(3_000_000);

  SnapshotCompressionTest() {
    // A third each: text, zeros, and random bytes, which do not compress.
    for (int i = 0; i < 2_000_000; i++) {
      snapshot.bytes[i] = (byte) (i < 1_000_000 ? 'a' + (snapshot.bytes[i] & 3) : 0);
    }
    listener.snapshot = snapshot::source;
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  private <T extends AutoCloseable> T closedLater(T resource) {
    open.add(resource);
    return resource;
  }

  private NettyTransport start(MemberId self, boolean compresses) throws IOException {
    NettyTransport transport =
        closedLater(
            NettyTransport.builder()
                .bind("127.0.0.1:0")
                .options(options -> options.compressSnapshots(compresses))
                .build());
    transport.start(new LogIdentity(CLUSTER, self, 1), listener);
    if (self.equals(LEADER)) {
      // Only a peer that was added gets a snapshot. The leader never has to reach it.
      transport.addPeer(
          FOLLOWER.id(),
          "127.0.0.1:"
              + closedLater(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()))
                  .getLocalPort());
    }
    return transport;
  }

  private NettyTransport followerOf(NettyTransport leader, boolean compresses) throws IOException {
    NettyTransport follower = start(FOLLOWER, compresses);
    follower.addPeer(2, "127.0.0.1:" + leader.boundAddress().getPort());
    return follower;
  }

  @ParameterizedTest
  @CsvSource({"true,false,false", "false,true,false", "true,true,true"})
  void snapshotsAndCheckpointsArriveWhole(boolean atLeader, boolean atFollower, boolean checkpoint)
      throws Exception {
    NettyTransport follower = followerOf(start(LEADER, atLeader), atFollower);
    if (checkpoint) {
      follower.fetchCheckpoint(FETCH, snapshot.bytes.length, receiver);
    } else {
      follower.fetchSnapshot(FETCH, receiver);
    }
    assertThat(await(receiver.outcomes)).isEqualTo("complete");
    assertThat(receiver.arrived.toByteArray()).isEqualTo(snapshot.bytes);
    assertThat(follower.metrics().snapshotBytesReceived()).isEqualTo(snapshot.bytes.length);
  }

  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true"})
  void aBrokenTransferResumesWithEitherSetting(boolean first, boolean second) throws Exception {
    NettyTransport leader = start(LEADER, false);
    receiver.beforeWrite =
        position -> {
          if (position > 500_000) {
            throw new IllegalStateException("the disk fails");
          }
        };
    try (NettyTransport follower = followerOf(leader, first)) {
      follower.fetchSnapshot(FETCH, receiver);
      assertThat(await(receiver.outcomes)).isInstanceOf(IllegalStateException.class);
    }
    int kept = receiver.arrived.size();
    receiver.beforeWrite = position -> {};

    NettyTransport follower = followerOf(leader, second);
    follower.fetchSnapshot(FETCH, receiver);

    assertThat(await(receiver.outcomes)).isEqualTo("complete");
    assertThat(receiver.arrived.toByteArray()).isEqualTo(snapshot.bytes);
    assertThat(follower.metrics().snapshotBytesReceived()).isEqualTo(snapshot.bytes.length - kept);
  }

  /** A follower of an earlier release sets neither field. */
  @ParameterizedTest
  @CsvSource({
    "false,true,false,false",
    "true,true,false,true",
    "false,true,true,true",
    "true,false,false,false"
  })
  void theSenderCompressesIfEitherSideWantsItAndTheFollowerCanReadIt(
      boolean atLeader, boolean accepts, boolean wants, boolean isCompressed) throws Exception {
    RawPeer follower = closedLater(RawPeer.dial(start(LEADER, atLeader).boundAddress()));
    follower
        .hello(
            Wire.Hello.newBuilder()
                .setMinVersion(1)
                .setMaxVersion(1)
                .setClusterId(CLUSTER)
                .setFromId(1)
                .setFromIncarnation(10)
                .setToId(2)
                .setBootEpoch(1)
                .setPurpose(Handshakes.PURPOSE_SNAPSHOT)
                .build())
        .readReply();
    follower.frame(
        Wire.SnapshotRequest.newBuilder()
            .setGroup(5)
            .setTerm(3)
            .setIndex(70)
            .setAcceptsCompression(accepts)
            .setWantsCompression(wants)
            .build()
            .toByteArray());
    assertThat(Wire.SnapshotReply.parseFrom(follower.readFrame()).getCompression())
        .isEqualTo(isCompressed);
    follower.frame(Wire.SnapshotStart.newBuilder().setOffset(7).build().toByteArray());

    ByteBuffer chunk = ByteBuffer.wrap(follower.readFrame());
    int length = (int) new SendWindow().pieceBytes();
    assertThat(chunk.getLong()).isEqualTo(7);
    assertThat(chunk.getInt()).isEqualTo(SnapshotFrames.checksum(7, snapshot.bytes, 7, length));
    assertThat(isCompressed ? chunk.getInt() : chunk.remaining()).isEqualTo(length);
    assertThat(chunk.remaining() < length / 2).isEqualTo(isCompressed);
  }

  /** Plays a leader up to its first chunk. */
  private RawPeer playLeader(NettyTransport follower, long size, boolean compresses)
      throws IOException {
    ServerSocket server = closedLater(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
    follower.addPeer(2, "127.0.0.1:" + server.getLocalPort());
    accept(server);
    follower.fetchSnapshot(FETCH, receiver);
    RawPeer leader = accept(server);
    assertThat(Wire.SnapshotRequest.parseFrom(leader.readFrame()).getWantsCompression()).isTrue();
    leader.frame(
        Wire.SnapshotReply.newBuilder()
            .setSize(size)
            .setCompression(compresses)
            .build()
            .toByteArray());
    leader.readFrame();
    return leader;
  }

  private RawPeer accept(ServerSocket server) throws IOException {
    RawPeer peer = closedLater(new RawPeer(server.accept()));
    peer.readFirstFrame();
    return peer.reply(
        Wire.HelloReply.newBuilder()
            .setVersion(1)
            .setClusterId(CLUSTER)
            .setId(2)
            .setIncarnation(20)
            .build());
  }

  static Stream<Arguments> badChunks() {
    byte[] good = ChunkCompression.compress(new byte[1000]);
    byte[] other = new byte[1000];
    other[500] = 1;
    String inexact = "does not hold exactly its stated";
    return Stream.of(
        Arguments.of(good, Integer.MAX_VALUE, "has 2147483647 plain bytes"),
        Arguments.of(good, SnapshotFrames.MAX_CHUNK_BYTES + 1, "to 1048576"),
        Arguments.of(good, -1, "has -1 plain bytes"),
        Arguments.of(good, 2, "has 2 plain bytes"),
        Arguments.of(good, 100_001, "where 100000 are missing"),
        Arguments.of(new byte[0], 1000, "a chunk of 0 bytes"),
        Arguments.of(good, 999, inexact),
        Arguments.of(good, 1001, inexact),
        Arguments.of(ChunkCompression.compress(new byte[10 << 20]), 100_000, inexact),
        Arguments.of(Arrays.copyOf(good, good.length - 1), 1000, inexact),
        Arguments.of(Arrays.copyOf(good, good.length + 1), 1000, inexact),
        Arguments.of(new byte[] {-1, -1, -1}, 1000, "is corrupt"),
        Arguments.of(ChunkCompression.compress(other), 1000, "the chunk at 1000 is damaged"));
  }

  @ParameterizedTest(name = "{index}: {2}")
  @MethodSource("badChunks")
  void aBadChunkEndsTheFetchAndIsNotWritten(byte[] data, int plainLength, String problem)
      throws Exception {
    RawPeer leader = playLeader(start(FOLLOWER, true), 101_000, true);
    byte[] zeros = new byte[1000];
    sendChunk(leader, 0, ChunkCompression.compress(zeros), 1000);
    sendChunk(leader, 1000, data, plainLength);

    assertThat((Throwable) await(receiver.outcomes))
        .isInstanceOf(MalformedMessageException.class)
        .hasMessageContaining(problem);
    assertThat(receiver.arrived.toByteArray()).isEqualTo(zeros);
    assertThat(receiver.calls).doesNotContain("commit");
    leader.awaitEnd();
  }

  /** With the checksum of 1,000 zeros. */
  private static void sendChunk(RawPeer leader, long offset, byte[] data, int plainLength)
      throws IOException {
    leader
        .writeInt(SnapshotFrames.prefixBytes(true) + data.length)
        .writeLong(offset)
        .writeInt(SnapshotFrames.checksum(offset, new byte[1000], 0, 1000))
        .writeInt(plainLength)
        .write(data);
  }

  @Test
  void everyChunkSurvivesAndNoneGrows() throws Exception {
    Random random = new Random(1);
    for (int length = 1; length <= SnapshotFrames.MAX_CHUNK_BYTES; length += 1 + length / 3) {
      for (int symbols : new int[] {1, 16, 256}) {
        byte[] plain = new byte[length];
        for (int i = 0; i < length; i++) {
          plain[i] = (byte) random.nextInt(symbols);
        }
        byte[] data = ChunkCompression.compress(plain);
        assertThat(data.length).isBetween(1, length);
        assertThat(ChunkCompression.decompress(data, length)).isEqualTo(plain);
      }
    }
  }
}
