// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemorySnapshot;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.support.LimitedLog;
import dev.balsa.raft.netty.wire.FrameDecoder;
import dev.balsa.raft.netty.wire.SnapshotFrames;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** For how long a sender waits for whom; the test turns its clock and its disk. */
class SnapshotSenderTest {
  private static final long SIZE = 10L << 30;
  private static final long TIMEOUT_SECONDS = new TransportOptions().snapshotTimeout.toSeconds();
  private static final MemberId PEER = new MemberId(2, 20);

  private final MockTicker clock = Ticker.newMockTicker();
  private final EmbeddedChannel channel = EmbeddedChannel.builder().ticker(clock).build();
  private final ArrayDeque<Runnable> disk = new ArrayDeque<>();

  /** Ten gigabytes of zeros. */
  private static final class LargeSource implements SnapshotStore.Source {
    @Override
    public SnapshotMetadata snapshot() {
      return MemorySnapshot.METADATA;
    }

    @Override
    public long size() {
      return SIZE;
    }

    @Override
    public long digest() {
      return 1;
    }

    @Override
    public int read(long position, byte[] buffer, int offset, int length) {
      return length;
    }

    @Override
    public void close() {}
  }

  @BeforeEach
  void begin() {
    RecordingListener listener = new RecordingListener();
    listener.snapshot = LargeSource::new;
    TransportOptions options = new TransportOptions();
    options.nanoTime = clock::nanoTime;
    Wiring wiring =
        new Wiring(
            options,
            new LogIdentity(77, new MemberId(1, 10), 1),
            listener,
            peer -> true,
            channel.eventLoop(),
            disk::add,
            disk::add,
            null,
            null,
            new Counters(),
            new LimitedLog());
    Incoming incoming = new Incoming(options, peer -> {});
    channel.pipeline().addLast(new SnapshotSender(wiring, incoming, PEER, channel));
  }

  @AfterEach
  void end() {
    channel.finishAndReleaseAll();
  }

  private void pass(long seconds) {
    // In steps, as a clock goes: the sender looks at it now and then.
    for (long i = 0; i < seconds; i++) {
      clock.advance(1, TimeUnit.SECONDS);
      channel.runScheduledPendingTasks();
    }
  }

  private void turnDisk() {
    disk.remove().run();
    channel.runPendingTasks();
  }

  private void hear(byte[] frame) {
    channel.writeInbound(Unpooled.wrappedBuffer(frame));
  }

  private void request() {
    request(false);
  }

  private void request(boolean hearsSignsOfLife) {
    hear(
        Wire.SnapshotRequest.newBuilder()
            .setGroup(5)
            .setTerm(3)
            .setHearsSignsOfLife(hearsSignsOfLife)
            .build()
            .toByteArray());
  }

  private void startFrom(long offset) {
    hear(Wire.SnapshotStart.newBuilder().setOffset(offset).build().toByteArray());
  }

  private byte[] said() {
    ByteBuf frame = channel.readOutbound();
    try {
      return ByteBufUtil.getBytes(frame.skipBytes(FrameDecoder.LENGTH_BYTES));
    } finally {
      frame.release();
    }
  }

  @Test
  void aTransferOutlastsTheDisksOfBothSides() throws IOException {
    request();
    pass(10 * TIMEOUT_SECONDS);
    turnDisk();
    assertThat(Wire.SnapshotReply.parseFrom(said()).getSize()).isEqualTo(SIZE);
    // The peer reads nearly all of it, from an earlier try, before it says where to go on.
    pass(5 * TIMEOUT_SECONDS);
    startFrom(SIZE - 1);
    pass(10 * TIMEOUT_SECONDS);
    assertThat(channel.isOpen()).isTrue();
    turnDisk();
    assertThat(said()).hasSize(SnapshotFrames.CHUNK_PREFIX_BYTES);
  }

  /** Its first reader has all of it verified, which may take longer than the peer waits. */
  @Test
  void aPeerHearsThatItsSnapshotIsStillBeingOpened() throws IOException {
    request(true);
    for (int i = 0; i < 20; i++) {
      pass(TIMEOUT_SECONDS / 2);
      assertThat(said()).isEmpty();
      channel.releaseOutbound();
    }
    turnDisk();
    assertThat(Wire.SnapshotReply.parseFrom(said()).getSize()).isEqualTo(SIZE);
    pass(TIMEOUT_SECONDS);
    assertThat(channel.outboundMessages()).as("it is the peer's turn").isEmpty();
  }

  private void startPaced(long offset) throws IOException {
    hear(Wire.SnapshotRequest.newBuilder().setTerm(3).setPacing(true).build().toByteArray());
    turnDisk();
    assertThat(Wire.SnapshotReply.parseFrom(said()).getPacing()).isTrue();
    startFrom(offset);
  }

  @ParameterizedTest
  @ValueSource(ints = {625, 12_500})
  void aPacedTransferUsesTheLinkAndKeepsItsQueueShort(int bytesPerMilli) throws IOException {
    startPaced(0);
    ArrayDeque<Double> echoes = new ArrayDeque<>();
    double freeAt = 0;
    long sent = 0;
    for (int now = 0; now < 10_000; now++) {
      for (; !echoes.isEmpty() && echoes.peek() <= now; echoes.remove()) {
        hear(SnapshotFrames.SIGN_OF_LIFE);
      }
      while (!disk.isEmpty()) {
        turnDisk();
        said();
        int length = said().length;
        sent += length;
        freeAt = Math.max(freeAt, now) + (double) length / bytesPerMilli;
        assertThat(freeAt - now).as("the queue, in ms").isLessThan(350);
        echoes.add(freeAt + 100);
      }
      clock.advance(1, TimeUnit.MILLISECONDS);
    }
    assertThat(sent).isGreaterThan(9_000L * bytesPerMilli);
  }

  @Test
  void aPacedTransferStaysOpenForItsLastEchoes() throws IOException {
    startPaced(SIZE - 1);
    turnDisk();
    assertThat(channel.isOpen()).isTrue();
    pass(2 * TIMEOUT_SECONDS);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aDiskThatHangsKeepsNoPeerForEver() {
    request(true);
    pass(TimeUnit.MINUTES.toSeconds(10));
    channel.releaseOutbound();
    pass(TIMEOUT_SECONDS);
    assertThat(channel.outboundMessages()).isEmpty();
  }

  @Test
  void aPeerThatSaysNothingIsHungUpOn() {
    pass(2 * TIMEOUT_SECONDS);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aPeerThatNeverSaysWhereToStartIsHungUpOnInTheEnd() {
    request();
    turnDisk();
    pass(TIMEOUT_SECONDS + SIZE / (16 << 20) + TIMEOUT_SECONDS);
    assertThat(channel.isOpen()).isFalse();
  }
}
