// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.wire;

import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.Handshake;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongPredicate;

/** The bytes with which each connection begins; {@code raft.proto} draws them. */
public final class Handshakes {
  /** The protocol versions that this code speaks. */
  public static final int MIN_VERSION = 1;

  public static final int MAX_VERSION = 1;

  /** What a connection is for. */
  public static final int PURPOSE_MESSAGES = 1;

  public static final int PURPOSE_SNAPSHOT = 2;

  /** To be told of the cluster, by one that belongs to none yet. */
  public static final int PURPOSE_QUESTION = 3;

  /** One request and its reply: a {@code PeerCall}. */
  public static final int PURPOSE_CALL = 4;

  /** How long an answer may be: it names as many members as there can be. */
  public static final int MAX_ANSWER_BYTES = 1 << 20;

  /** A refusal that is about us at this moment, not about the peer. */
  static final int TRY_LATER = 6;

  /** What one does that hears no TLS and wants it, without a word that we would understand. */
  public static final String HUNG_UP =
      "closed the connection during the handshake; if it has certificates, all members need them";

  private static final byte[] MAGIC = "BALSA\r\n\0".getBytes(StandardCharsets.US_ASCII);
  private static final int MAX_FRAME_BYTES = 1 << 10;

  /** A host's name has 253 at most; a longer address is none, and would not fit into the frame. */
  private static final int MAX_ADDRESS_CHARS = 270;

  private static final HandshakeRefusal[] BY_CODE = {
    null,
    HandshakeRefusal.WRONG_CLUSTER,
    HandshakeRefusal.NOT_FOR_ME,
    HandshakeRefusal.WRONG_INCARNATION,
    HandshakeRefusal.NO_COMMON_VERSION,
    HandshakeRefusal.NOT_ALLOWED,
    null, // try later
    HandshakeRefusal.OLDER_COPY,
    HandshakeRefusal.ALREADY_CONNECTED
  };

  /** By their codes. */
  private static final List<Handshake.Stage> STAGES =
      List.of(
          Handshake.Stage.UNKNOWN,
          Handshake.Stage.STARTED,
          Handshake.Stage.REACHED,
          Handshake.Stage.PARTICIPATING,
          Handshake.Stage.WITHDRAWN);

  private Handshakes() {}

  public static ByteBuf hello(ByteBufAllocator allocator, Handshake handshake, int purpose) {
    String address = handshake.address();
    return frame(
        allocator,
        Wire.Hello.newBuilder()
            .setMinVersion(MIN_VERSION)
            .setMaxVersion(MAX_VERSION)
            .setClusterId(handshake.clusterId())
            .setFromId(handshake.from().id())
            .setFromIncarnation(handshake.from().incarnation())
            .setToId(handshake.to().id())
            .setToIncarnation(handshake.to().incarnation())
            .setBootEpoch(handshake.bootEpoch())
            .setBootMark(handshake.bootMark())
            .setPurpose(purpose)
            .setAddress(address.length() <= MAX_ADDRESS_CHARS ? address : "")
            .setFeatureLevel(handshake.featureLevel())
            .setReplacement(handshake.isReplacement())
            .addAllLineage(handshake.lineage())
            .addAllFoundings(handshake.foundings())
            .setStage(STAGES.indexOf(handshake.stage()))
            .build()
            .toByteArray());
  }

  /** Asks whoever it reaches; says nothing of who asks, who may be nobody yet. */
  public static ByteBuf question(ByteBufAllocator allocator) {
    return frame(
        allocator,
        Wire.Hello.newBuilder()
            .setMinVersion(MIN_VERSION)
            .setMaxVersion(MAX_VERSION)
            .setPurpose(PURPOSE_QUESTION)
            .build()
            .toByteArray());
  }

  /**
   * The highest protocol version that both sides speak; 0 if there is none. The caller may be
   * older: it would take a higher one for a mistake.
   */
  public static int commonVersion(Wire.Hello hello) {
    return commonVersion(hello, MIN_VERSION, MAX_VERSION);
  }

  public static int commonVersion(Wire.Hello hello, int min, int max) {
    int version = Math.min(hello.getMaxVersion(), max);
    return version >= Math.max(hello.getMinVersion(), min) ? version : 0;
  }

  /** The answer to a question. */
  public static ByteBuf introduction(
      ByteBufAllocator allocator,
      LogIdentity self,
      int version,
      Map<Long, String> addresses,
      LongPredicate isBound) {
    // Anyone with a certificate may ask, so it holds only what joining needs.
    Wire.HelloReply.Builder reply = reply(self).clearIncarnation().setVersion(version);
    addresses.forEach(
        (id, address) ->
            reply.addPeers(
                Wire.PeerAddress.newBuilder()
                    .setId(id)
                    .setAddress(address)
                    .setBound(isBound.test(id))));
    return frame(allocator, reply.build().toByteArray());
  }

  /** The answer to an accepted dialer, stating whether it may pace its messages. */
  public static ByteBuf acceptance(
      ByteBufAllocator allocator, LogIdentity self, int version, boolean pacing) {
    return frame(
        allocator, reply(self).setVersion(version).setPacing(pacing).build().toByteArray());
  }

  /** The answer to one who is refused for this reason. */
  public static ByteBuf refusal(
      ByteBufAllocator allocator, LogIdentity self, RefusedHandshake refused) {
    return frame(
        allocator,
        reply(self)
            .setRefusal(code(refused.reason()))
            .setSeenBootEpoch(refused.seenBootEpoch())
            .setSeenBootMark(refused.seenBootMark())
            .setReplaceable(refused.isReplaceable())
            .setRecovered(refused.isRecovered())
            .addAllFoundings(refused.foundings())
            .build()
            .toByteArray());
  }

  /** The answer to a peer that cannot be served at this moment. */
  public static ByteBuf tryLater(ByteBufAllocator allocator, LogIdentity self) {
    return frame(allocator, reply(self).setRefusal(TRY_LATER).build().toByteArray());
  }

  private static Wire.HelloReply.Builder reply(LogIdentity self) {
    return Wire.HelloReply.newBuilder()
        .setClusterId(self.clusterId())
        .setId(self.member().id())
        .setIncarnation(self.member().incarnation());
  }

  private static ByteBuf frame(ByteBufAllocator allocator, byte[] message) {
    return allocator
        .buffer(MAGIC.length + 4 + message.length)
        .writeBytes(MAGIC)
        .writeInt(message.length)
        .writeBytes(message);
  }

  /**
   * Takes the first frame, once it has arrived whole.
   *
   * @return null if more must arrive
   * @throws MalformedMessageException as soon as the bytes cannot become a frame
   */
  public static byte[] firstFrame(ByteBuf in) throws MalformedMessageException {
    return firstFrame(in, MAX_FRAME_BYTES);
  }

  public static byte[] firstFrame(ByteBuf in, int maxBytes) throws MalformedMessageException {
    int start = in.readerIndex();
    int known = Math.min(MAGIC.length, in.readableBytes());
    for (int i = 0; i < known; i++) {
      if (in.getByte(start + i) != MAGIC[i]) {
        throw new MalformedMessageException(stranger(in));
      }
    }
    if (in.readableBytes() < MAGIC.length + 4) {
      return null;
    }
    long length = in.getUnsignedInt(start + MAGIC.length);
    if (length > maxBytes) {
      throw new MalformedMessageException("a handshake of " + length + " bytes");
    }
    if (in.readableBytes() < MAGIC.length + 4 + length) {
      return null;
    }
    byte[] frame = new byte[(int) length];
    in.skipBytes(MAGIC.length + 4).readBytes(frame);
    return frame;
  }

  /** Who it may be that does not speak our protocol. */
  private static String stranger(ByteBuf in) {
    int start = in.readerIndex();
    int shown = Math.min(8, in.readableBytes());
    String text = in.toString(start, shown, StandardCharsets.ISO_8859_1);
    if (text.startsWith("\u0016\u0003") || text.startsWith("\u0015\u0003")) {
      return "it speaks TLS, and this member has no certificates: give it some too";
    }
    if (text.matches(
        "(?s)(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|CONNECT|TRACE|PRI) .*|OPTIONS.|CONNECT.")) {
      return "it speaks HTTP; this is the port for peers, not for clients";
    }
    if (text.startsWith("HTTP/")) {
      return "it speaks HTTP; that is a port for clients, not for peers";
    }
    return "it does not speak the peer protocol; first bytes "
        + ByteBufUtil.hexDump(in, start, shown);
  }

  /** What a peer says of itself. */
  public static Handshake handshake(Wire.Hello hello) throws MalformedMessageException {
    if (hello.getFromId() == 0 || hello.getToId() == 0) {
      throw new MalformedMessageException("a handshake from or to member 0");
    }
    int stage = hello.getStage();
    return new Handshake(
        hello.getClusterId(),
        new MemberId(hello.getFromId(), hello.getFromIncarnation()),
        new MemberId(hello.getToId(), hello.getToIncarnation()),
        hello.getBootEpoch(),
        hello.getBootMark(),
        hello.getAddress(),
        hello.getFeatureLevel(),
        hello.getReplacement(),
        hello.getLineageList(),
        STAGES.get(stage >= 0 && stage < STAGES.size() ? stage : 0),
        hello.getFoundingsList());
  }

  public static int code(HandshakeRefusal refusal) {
    return switch (refusal) {
      case WRONG_CLUSTER -> 1;
      case NOT_FOR_ME -> 2;
      case WRONG_INCARNATION -> 3;
      case NO_COMMON_VERSION -> 4;
      case NOT_ALLOWED -> 5;
      case OLDER_COPY -> 7;
      case ALREADY_CONNECTED -> 8;
    };
  }

  /** The refusal with this code; null if this version knows none. */
  public static HandshakeRefusal refusal(int code) {
    return code > 0 && code < BY_CODE.length ? BY_CODE[code] : null;
  }

  public static String text(int code) {
    HandshakeRefusal refusal = refusal(code);
    if (refusal != null) {
      return refusal.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
    return code == TRY_LATER ? "busy, or still starting" : "code " + Integer.toUnsignedString(code);
  }
}
