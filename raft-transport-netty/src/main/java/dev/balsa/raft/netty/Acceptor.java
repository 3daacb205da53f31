// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.flow.PacedFrames;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.support.LimitedLog;
import dev.balsa.raft.netty.wire.FrameDecoder;
import dev.balsa.raft.netty.wire.Handshakes;
import dev.balsa.raft.netty.wire.SnapshotFrames;
import dev.balsa.raft.spi.Transport.Handshake;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.Future;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Judges a connection that was made to us, and turns it into what it is for. Nothing that arrives
 * before the judgement reaches anyone.
 */
final class Acceptor extends ByteToMessageDecoder {
  /** The user event before a connection is closed to make room for a newer one. */
  static final Object EVICTED = new Object();

  private static final String UNKNOWN_PEER = "an unknown peer";

  private final Wiring wiring;
  private final Incoming incoming;
  private boolean answered;

  /** What will be spoken; 0 if there is nothing that both sides speak. */
  private int version;

  Acceptor(Wiring wiring, Incoming incoming) {
    this.wiring = wiring;
    this.incoming = incoming;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    // A closed channel knows its peer's address only if it was asked while open.
    ctx.channel().remoteAddress();
    try {
      if (wiring.tls() != null) {
        ctx.pipeline().addFirst(wiring.tls().accepting());
      }
    } catch (RuntimeException | Error e) {
      // Netty would remove this handler and leave the connection open.
      exceptionCaught(ctx, e);
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    ctx.executor()
        .schedule(
            () -> onTimeout(ctx),
            wiring.options().handshakeTimeout.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  private void onTimeout(ChannelHandlerContext ctx) {
    if (!answered && ctx.channel().isActive()) {
      String limit = wiring.options().handshakeTimeout + " (option handshakeTimeout)";
      giveUp(ctx, LimitedLog.Kind.TOO_SLOW, "no handshake within " + limit);
      wiring.counters().refusedConnections.increment();
      ctx.close();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    if (event == EVICTED) {
      String limit = wiring.options().maxHalfOpenConnections + " (option maxHalfOpenConnections)";
      giveUp(ctx, LimitedLog.Kind.TOO_MANY_CONNECTIONS, "unfinished handshakes exceed " + limit);
    }
    super.userEventTriggered(ctx, event);
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    super.channelInactive(ctx);
    giveUp(ctx, LimitedLog.Kind.DISCONNECTED, "it hung up before the end of the handshake");
  }

  /** Logs why the handshake did not finish, unless its outcome is known already. */
  private void giveUp(ChannelHandlerContext ctx, LimitedLog.Kind kind, String cause) {
    if (!answered) {
      answered = true;
      Failures.log(ctx, wiring, kind, UNKNOWN_PEER, cause, null);
    }
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (answered) {
      // A peer waits for the answer; while it is on its way, nothing is read.
      return;
    }
    try {
      byte[] frame = Handshakes.firstFrame(in);
      if (frame != null) {
        answered = true;
        incoming.handshakeDone(ctx.channel());
        judge(ctx, Wire.Hello.parseFrom(frame));
      }
    } catch (MalformedMessageException e) {
      stranger(ctx, in, e.getMessage());
    } catch (InvalidProtocolBufferException e) {
      stranger(ctx, in, "its handshake is no Protobuf");
    }
  }

  private void stranger(ChannelHandlerContext ctx, ByteBuf in, String problem) {
    answered = true;
    in.skipBytes(in.readableBytes());
    Failures.malformed(ctx, wiring, UNKNOWN_PEER, problem);
  }

  private void judge(ChannelHandlerContext ctx, Wire.Hello hello) throws MalformedMessageException {
    int purpose = hello.getPurpose();
    version = Handshakes.commonVersion(hello);
    if (purpose == Handshakes.PURPOSE_QUESTION) {
      ctx.writeAndFlush(
              Handshakes.introduction(
                  ctx.alloc(),
                  wiring.self(),
                  version,
                  wiring.listener().addresses(),
                  wiring.listener()::isBound))
          .addListener(ChannelFutureListener.CLOSE);
      return;
    }
    Handshake handshake = Handshakes.handshake(hello);
    // Read once: the connection remembers whether its certificate was checked against an address.
    String known = wiring.listener().addressOf(handshake.from().id());
    String address = known.isEmpty() ? handshake.address() : known;
    String mistake = version == 0 ? null : mistakenIdentity(wiring, ctx.channel(), address);
    if (mistake == null && purpose == Handshakes.PURPOSE_CALL && known.isEmpty()) {
      mistake = "only members may make calls";
    }
    RefusedHandshake refusal =
        mistake == null ? refusal(handshake) : RefusedHandshake.of(HandshakeRefusal.NOT_ALLOWED);
    if (refusal != null) {
      String why = mistake == null ? Handshakes.text(Handshakes.code(refusal.reason())) : mistake;
      wiring.counters().refusedConnections.increment();
      logRefusal(ctx, handshake, why);
      ctx.writeAndFlush(Handshakes.refusal(ctx.alloc(), wiring.self(), refusal))
          .addListener(ChannelFutureListener.CLOSE);
      return;
    }
    switch (purpose) {
      case Handshakes.PURPOSE_MESSAGES -> acceptMessages(ctx, handshake, !address.isEmpty());
      case Handshakes.PURPOSE_CALL -> acceptCall(ctx, handshake);
      case Handshakes.PURPOSE_SNAPSHOT ->
          accept(
              ctx,
              SnapshotFrames.MAX_REQUEST_BYTES,
              new SnapshotSender(wiring, incoming, handshake.from(), ctx.channel()));
      default -> throw new MalformedMessageException("a handshake for purpose " + purpose);
    }
  }

  private RefusedHandshake refusal(Handshake handshake) {
    if (version == 0) {
      return RefusedHandshake.of(HandshakeRefusal.NO_COMMON_VERSION);
    }
    if (handshake.clusterId() != wiring.self().clusterId()) {
      return wiring.listener().refusalOfCluster(handshake.clusterId());
    }
    if (!handshake.isFor(wiring.self().member(), wiring.listener())) {
      return RefusedHandshake.of(HandshakeRefusal.NOT_FOR_ME);
    }
    // The listener first: it may know that this directory is an older copy, which says more.
    RefusedHandshake refused = wiring.listener().onHandshake(handshake);
    return refused == null && incoming.isTaken(handshake)
        ? RefusedHandshake.of(HandshakeRefusal.ALREADY_CONNECTED)
        : refused;
  }

  /**
   * Why a peer is not the member that it says it is, for people; null if it is, as far as anybody
   * can tell. Its certificate has to be for the host at which the cluster finds that member:
   * without this, one whose key was stolen could vote for all others.
   *
   * <p>Of one that has been added a moment ago we may not know yet; it is found where it says. One
   * that is no member yet is found nowhere, and is believed for its certificate alone.
   */
  static String mistakenIdentity(Wiring wiring, Channel channel, String address) {
    if (wiring.tls() == null || address.isEmpty()) {
      return null;
    }
    try {
      if (wiring.tls().isFor(channel, Address.parse(address).host())) {
        return null;
      }
    } catch (IllegalArgumentException e) {
      // Not an address at all.
    }
    return "its certificate is not for the host of " + address + ", where that member is found";
  }

  private void logRefusal(ChannelHandlerContext ctx, Handshake handshake, String why) {
    SocketAddress remote = ctx.channel().remoteAddress();
    String cause =
        "member "
            + handshake.from()
            + " of cluster "
            + Long.toHexString(handshake.clusterId())
            + " wants member "
            + handshake.to()
            + ": "
            + why
            + "; this is member "
            + wiring.self().member()
            + " of cluster "
            + Long.toHexString(wiring.self().clusterId());
    String what = "refused the handshake from " + remote;
    wiring.warnings().log(LimitedLog.Kind.REFUSED, LimitedLog.peer(remote), what, cause);
  }

  private void acceptCall(ChannelHandlerContext ctx, Handshake handshake) {
    PeerCall.Handler handler = incoming.callHandler;
    if (handler == null) {
      ctx.writeAndFlush(Handshakes.tryLater(ctx.alloc(), wiring.self()))
          .addListener(ChannelFutureListener.CLOSE);
    } else {
      accept(ctx, PeerCall.MAX_BYTES, new IncomingCall(wiring, handshake.from(), handler));
    }
  }

  private void acceptMessages(ChannelHandlerContext ctx, Handshake handshake, boolean isVerified) {
    IncomingMessages messages = new IncomingMessages(wiring, ctx.channel(), handshake, isVerified);
    Future<?> oldEnded = incoming.replace(handshake.from().id(), messages);
    if (oldEnded == null) {
      acceptMessages(ctx, messages);
      return;
    }
    ctx.channel().config().setAutoRead(false);
    oldEnded.addListener(
        ended ->
            ctx.executor()
                .execute(
                    () -> {
                      try {
                        acceptMessages(ctx, messages);
                        ctx.channel().config().setAutoRead(true);
                      } catch (RuntimeException | Error e) {
                        exceptionCaught(ctx, e);
                      }
                    }));
  }

  private void acceptMessages(ChannelHandlerContext ctx, IncomingMessages messages) {
    if (!ctx.channel().isActive()) {
      return;
    }
    ctx.pipeline().addBefore(ctx.name(), null, new SignsOfLife(wiring.options()));
    accept(ctx, wiring.options().maxFrameBytes, messages);
  }

  private void accept(ChannelHandlerContext ctx, int maxFrameBytes, ChannelHandler handler) {
    boolean pacing = handler instanceof IncomingMessages;
    ctx.writeAndFlush(Handshakes.acceptance(ctx.alloc(), wiring.self(), version, pacing))
        .addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
    ChannelPipeline pipeline = ctx.pipeline();
    pipeline.addLast(new FrameDecoder(maxFrameBytes));
    if (pacing) {
      pipeline.addLast(new PacedFrames(maxFrameBytes));
    }
    pipeline.addLast(handler);
    pipeline.remove(this);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    answered = true;
    Failures.close(ctx, wiring, UNKNOWN_PEER, cause);
  }
}
