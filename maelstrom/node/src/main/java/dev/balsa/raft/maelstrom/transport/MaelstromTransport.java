// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.transport;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageCodec;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.ProtobufMessageCodec;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries messages between members over Maelstrom's network. A frame is what it is over TCP, as
 * text in a body; there are no connections, and Maelstrom names the sender. Any body may be the
 * first that arrives, so each carries the handshake, without which a group stays at feature level
 * 0.
 */
public final class MaelstromTransport implements Transport {
  private static final Logger LOG = LoggerFactory.getLogger(MaelstromTransport.class);

  /** So begins the type of what members say to each other; that of the message follows. */
  private static final String TYPE = "raft_";

  private final String self;
  private final Lines lines;
  private final MessageCodec codec = new ProtobufMessageCodec();
  private final Map<Long, String> peers = new ConcurrentHashMap<>();
  private final SnapshotTransfers snapshots;
  private final Map<MemberId, Long> acceptedBootEpochs = new ConcurrentHashMap<>();
  private final RecentAnswers answers = new RecentAnswers();
  private volatile LogIdentity identity;
  private volatile Listener listener;

  public MaelstromTransport(String self, Lines lines) {
    this.self = self;
    this.lines = lines;
    this.snapshots = new SnapshotTransfers(this::sendBody);
  }

  @Override
  public void start(LogIdentity identity, Listener listener) {
    this.identity = identity;
    this.listener = listener;
    snapshots.start(listener);
  }

  @Override
  public void addPeer(long id, String address) {
    peers.put(id, address);
  }

  @Override
  public void removePeer(long id) {
    peers.remove(id);
  }

  @Override
  public void send(long group, Message message) {
    String peer = peers.get(message.to());
    if (peer != null) {
      // Whoever draws or counts what is said sees more than frames.
      String type = TYPE + message.type().name().toLowerCase(Locale.ROOT);
      ObjectNode body = Json.body(type).put("frame", encode(group, message));
      body.put("boot_epoch", identity.bootEpoch()).put("feature_level", listener.featureLevel());
      if (message instanceof ProposeResponse answer) {
        answers.add(group, answer);
      } else if (message instanceof AppendEntries append) {
        for (ProposeResponse answer : answers.naming(group, append)) {
          body.withArrayProperty("answers").add(encode(group, answer));
        }
      }
      sendBody(peer, body);
    }
  }

  private String encode(long group, Message message) {
    List<ByteBuffer> buffers = codec.encode(group, message);
    ByteBuffer frame = ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
    buffers.forEach(frame::put);
    return Base64.getEncoder().encodeToString(frame.array());
  }

  @Override
  public boolean carriesSleepMessages() {
    return true;
  }

  /** The lines are flushed by the thread that writes them. */
  @Override
  public boolean carriesMemberQueries() {
    return true;
  }

  @Override
  public void flush() {}

  @Override
  public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {
    snapshots.fetch(
        peers.get(request.from().id()), request, SnapshotTransfers.NO_CHECKPOINT, receiver);
  }

  @Override
  public void fetchCheckpoint(SnapshotRequest request, long end, SnapshotReceiver receiver) {
    snapshots.fetch(peers.get(request.from().id()), request, end, receiver);
  }

  private void sendBody(String peer, ObjectNode body) {
    lines.send(new Envelope(self, peer, body));
  }

  /** Whether this is something that members say to each other. */
  public static boolean carries(Envelope message) {
    return message.type().startsWith(TYPE);
  }

  /** A member said something. */
  public void receive(Envelope message) {
    if (SnapshotTransfers.carries(message)) {
      snapshots.receive(message);
      return;
    }
    for (JsonNode answer : message.body().path("answers")) {
      receiveFrame(message, answer.asText());
    }
    receiveFrame(message, message.body().path("frame").asText());
  }

  private void receiveFrame(Envelope message, String text) {
    try {
      byte[] frame = Base64.getDecoder().decode(text);
      MessageCodec.Envelope envelope = codec.decode(ByteBuffer.wrap(frame));
      if (acceptHandshake(message, envelope.message().route().from())) {
        listener.onMessage(envelope.group(), envelope.message());
      }
    } catch (IllegalArgumentException | MalformedMessageException e) {
      LOG.warn("a frame of {} is dropped: {}", message.source(), e.getMessage());
    }
  }

  /** Reports the handshake of each start of a peer once; false if the member refuses it. */
  private boolean acceptHandshake(Envelope message, MemberId from) {
    long bootEpoch = message.body().path("boot_epoch").asLong();
    if (bootEpoch < 1) {
      throw new IllegalArgumentException("boot_epoch must be at least 1, but is " + bootEpoch);
    }
    if (bootEpoch > acceptedBootEpochs.getOrDefault(from, 0L)) {
      int level = message.body().path("feature_level").asInt();
      Handshake handshake =
          new Handshake(
              identity.clusterId(), from, identity.member(), bootEpoch, 0, message.source(), level);
      if (listener.onHandshake(handshake) != null) {
        return false;
      }
      acceptedBootEpochs.put(from, bootEpoch);
    }
    return true;
  }

  @Override
  public void close() {
    snapshots.close();
  }

  /** Sends a body to a peer. */
  interface Sender {
    void send(String peer, ObjectNode body);
  }

  /** A fetch that ends because this node does. */
  static IOException closed() {
    return new IOException("the transport is closed");
  }
}
