// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageCodec.Envelope;
import dev.balsa.raft.netty.wire.FrameDecoder;
import dev.balsa.raft.spi.Transport.Handshake;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A connection that a peer has made for messages: gives each to the listener as it arrives. */
final class IncomingMessages extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(NettyTransport.class);

  private final ProtobufMessageCodec codec = new ProtobufMessageCodec();
  private final Wiring wiring;
  private final Channel channel;
  private final Handshake peer;

  /** Null as long as it is no peer of ours: whoever connects would leave one behind. */
  private Counters.Peer counters;

  /** Whether nothing of this connection may be delivered any more. */
  private volatile boolean retired;

  /** Whether the peer's certificate has been checked against an address; a joiner has none. */
  private boolean isVerified;

  IncomingMessages(Wiring wiring, Channel channel, Handshake peer, boolean isVerified) {
    this.isVerified = isVerified;
    this.wiring = wiring;
    this.channel = channel;
    this.peer = peer;
  }

  Channel channel() {
    return channel;
  }

  Handshake handshake() {
    return peer;
  }

  /** Delivers nothing more, and closes. */
  Future<?> retire() {
    retired = true;
    return channel.close();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf frame = (ByteBuf) message;
    try {
      if (retired) {
        return;
      }
      if (!frame.isReadable()) {
        // A ping. SignsOfLife has seen to it.
        return;
      }
      count(frame);
      deliver(codec.decode(frame.nioBuffer()));
    } catch (MalformedMessageException e) {
      retired = true;
      Failures.malformed(ctx, wiring, "member " + peer.from(), e.getMessage());
    } finally {
      frame.release();
    }
  }

  private void count(ByteBuf frame) {
    if (counters == null) {
      counters = wiring.counters().known(peer.from().id());
    }
    if (counters != null) {
      counters.messagesReceived.increment();
      counters.bytesReceived.add(FrameDecoder.LENGTH_BYTES + frame.readableBytes());
    }
  }

  private void deliver(Envelope envelope) throws MalformedMessageException {
    Message message = envelope.message();
    // The handshake was judged by who the peer says it is. If messages could name another sender, a
    // member that was refused could vote through a connection that was not.
    if (!message.route().from().equals(peer.from())
        || message.to() != wiring.self().member().id()) {
      throw new MalformedMessageException(
          "a message from "
              + message.route().from()
              + " to "
              + message.route().to()
              + " on a connection from "
              + peer.from()
              + " to "
              + wiring.self().member());
    }
    if (!isVerified) {
      verify();
    }
    try {
      wiring.listener().onMessage(envelope.group(), message);
    } catch (RuntimeException e) {
      LOG.error("the listener failed on a {} of member {}", message.type(), peer.from(), e);
    }
  }

  /** Otherwise any certificate could claim an unused id, and speak for the member that gets it. */
  private void verify() throws MalformedMessageException {
    String address = wiring.listener().addressOf(peer.from().id());
    String mistake = Acceptor.mistakenIdentity(wiring, channel, address);
    if (mistake != null) {
      throw new MalformedMessageException(mistake);
    }
    isVerified = !address.isEmpty();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof IdleStateEvent) {
      LOG.info(
          "closed the connection of member {}: nothing heard for {}",
          peer.from(),
          wiring.options().idleTimeout);
      ctx.close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    retired = true;
    Failures.close(ctx, wiring, "member " + peer.from(), cause);
  }
}
