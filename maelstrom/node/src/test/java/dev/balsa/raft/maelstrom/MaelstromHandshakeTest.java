// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.maelstrom.transport.MaelstromTransport;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.Handshake;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class MaelstromHandshakeTest {
  private static final MemberId SENDER = new MemberId(1, 10);
  private static final MemberId RECEIVER = new MemberId(2, 20);
  private static final Message QUERY =
      new MemberQuery(
          new Route(SENDER, RECEIVER), new RequestId(1, 9), true, 2, new byte[] {0, -1});

  private final RecordingListener listener = new RecordingListener();
  private final MaelstromTransport receiver =
      new MaelstromTransport("n1", new Lines(OutputStream.nullOutputStream()));

  @BeforeEach
  void start() {
    receiver.start(new LogIdentity(7, RECEIVER, 1), listener);
  }

  @AfterEach
  void close() {
    receiver.close();
  }

  /** The line that a sender writes for {@link #QUERY} in this start. */
  private static Envelope sentAt(long bootEpoch) throws Exception {
    PipedInputStream written = new PipedInputStream(1 << 16);
    Lines lines = new Lines(new PipedOutputStream(written));
    Thread writer = new Thread(lines);
    writer.start();
    try (MaelstromTransport sender = new MaelstromTransport("n0", lines)) {
      sender.start(new LogIdentity(7, SENDER, bootEpoch), new RecordingListener());
      sender.addPeer(RECEIVER.id(), "n1");
      sender.send(5, QUERY);
      return Envelope.parse(
          new BufferedReader(new InputStreamReader(written, StandardCharsets.UTF_8)).readLine());
    } finally {
      writer.interrupt();
      writer.join();
    }
  }

  @Test
  void aMemberQueryArrivesUnchanged() throws Exception {
    receiver.receive(sentAt(1));

    assertThat(listener.messages)
        .singleElement()
        .usingRecursiveComparison()
        .isEqualTo(new RecordingListener.Received(5, QUERY));
  }

  /** The codec's own tests cover the frame of each type. */
  @Test
  void everyMessageTypeIsRoutedToTheCodec() {
    assertThat(receiver.carriesSleepMessages()).isTrue();
    for (MessageType type : MessageType.values()) {
      Envelope line =
          new Envelope("n0", "n1", Json.body("raft_" + type.name().toLowerCase(Locale.ROOT)));
      assertThat(MaelstromTransport.carries(line)).as("%s", type).isTrue();
      assertThat(line.type().startsWith("raft_snapshot_")).as("%s", type).isFalse();
    }
  }

  @Test
  void eachStartOfAPeerIsReportedOnce() throws Exception {
    for (long bootEpoch : new long[] {1, 1, 2, 1}) {
      receiver.receive(sentAt(bootEpoch));
    }

    assertThat(listener.handshakes).extracting(Handshake::bootEpoch).containsExactly(1L, 2L);
    assertThat(listener.messages).hasSize(4);
  }

  @Test
  void framesAreDroppedWhileTheirHandshakeIsRefused() throws Exception {
    listener.judge = handshake -> RefusedHandshake.of(HandshakeRefusal.WRONG_INCARNATION);
    receiver.receive(sentAt(1));
    receiver.receive(sentAt(1));
    assertThat(listener.handshakes).extracting(Handshake::from).containsExactly(SENDER, SENDER);
    assertThat(listener.messages).isEmpty();

    listener.judge = handshake -> null;
    receiver.receive(sentAt(1));
    assertThat(listener.messages).hasSize(1);
  }

  @Test
  void aFrameWithoutAHandshakeIsDropped() throws Exception {
    Envelope line = sentAt(1);
    line.body().remove("boot_epoch");

    receiver.receive(line);

    assertThat(listener.messages).isEmpty();
  }
}
