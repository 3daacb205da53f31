// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.support.LimitedLog.Kind;
import dev.balsa.raft.netty.wire.Handshakes;
import dev.balsa.raft.spi.Transport.Handshake;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * One attempt to reach a peer: resolves its address, connects, says hello and hears the answer.
 * Runs on one event loop; exactly one method of its {@link Outcome} is called, there, unless it is
 * cancelled.
 */
final class Dial extends ByteToMessageDecoder {
  /** What becomes of a dial. */
  interface Outcome {
    /**
     * The peer takes the connection. This handler is still in the pipeline, and leaves it once the
     * caller has added its own behind it.
     */
    void onAccepted(Channel channel);

    /** The peer says no, in this reply; the connection is closed. */
    void onRefused(Wire.HelloReply reply);

    /** No connection, or none to the right peer. */
    void onFailed(IOException cause);
  }

  private final Wiring wiring;
  private final EventLoop loop;
  private final Address address;
  private final MemberId to;
  private final int purpose;
  private final Outcome outcome;
  private Channel channel;
  private boolean ended;

  Dial(Wiring wiring, EventLoop loop, Address address, MemberId to, int purpose, Outcome outcome) {
    this.wiring = wiring;
    this.loop = loop;
    this.address = address;
    this.to = to;
    this.purpose = purpose;
    this.outcome = outcome;
  }

  /** Begins; {@code attempt} chooses among the addresses of a name. */
  void start(int attempt) {
    if (wiring.options().hasUnixSockets) {
      onLoop(() -> connectOrFail(UnixDomainSocketAddress.of(address.toString())));
      return;
    }
    if (address.isLiteral()) {
      resolve(attempt);
      return;
    }
    try {
      // A name server that does not answer must not hold up the event loop, and with it every peer.
      wiring.names().execute(() -> resolve(attempt));
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      // Closed, or the system has no thread for us at this moment.
      onLoop(() -> fail(Kind.DISCONNECTED, "cannot look up " + address.host(), e));
    }
  }

  private void resolve(int attempt) {
    try {
      List<InetSocketAddress> all = wiring.options().resolver.resolve(address);
      // One after the other, so that an address that is down does not keep us from the next.
      InetSocketAddress resolved = all.get(Math.floorMod(attempt, all.size()));
      onLoop(() -> connectOrFail(resolved));
    } catch (UnknownHostException e) {
      onLoop(() -> fail(Kind.DISCONNECTED, "no such host: " + address.host(), e));
    } catch (RuntimeException | Error e) {
      onLoop(() -> fail("cannot look up " + address.host(), e));
    }
  }

  private void connectOrFail(SocketAddress resolved) {
    try {
      connect(resolved);
    } catch (RuntimeException | Error e) {
      // Without an outcome the link would wait for this dial for ever.
      fail("cannot connect", e);
    }
  }

  private void onLoop(Runnable task) {
    if (loop.inEventLoop()) {
      task.run();
      return;
    }
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      // The transport is closed; nobody waits for this dial.
      ended = true;
    }
  }

  private void connect(SocketAddress resolved) {
    if (ended) {
      return;
    }
    TransportOptions options = wiring.options();
    Boolean withTcp = options.hasUnixSockets ? null : true;
    ChannelFuture connected =
        new Bootstrap()
            .group(loop)
            .channelFactory(options.sockets)
            .option(ChannelOption.TCP_NODELAY, withTcp)
            .option(ChannelOption.SO_KEEPALIVE, withTcp)
            .option(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                (int) Math.min(Integer.MAX_VALUE, options.connectTimeout.toMillis()))
            .option(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(options.writeBufferBytes / 2, options.writeBufferBytes))
            .handler(this)
            .connect(resolved);
    Throwable unopened = connected.cause();
    if (unopened != null && !connected.channel().isRegistered()) {
      // Too many open files, say. What stands for the socket has no event loop: its listeners would
      // run elsewhere, and to close it throws.
      Throwable reason = unopened.getCause() == null ? unopened : unopened.getCause();
      fail("cannot open a socket", reason);
      return;
    }
    channel = connected.channel();
    wiring.channels().add(channel);
    connected.addListener(
        done -> {
          if (!done.isSuccess()) {
            fail("cannot connect", done.cause());
            return;
          }
          loop.schedule(
              this::onTimeout, options.handshakeTimeout.toMillis(), TimeUnit.MILLISECONDS);
        });
  }

  private void onTimeout() {
    String limit = wiring.options().handshakeTimeout + " (option handshakeTimeout)";
    fail(Kind.TOO_SLOW, "no answer to the handshake from " + address + " within " + limit, null);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    try {
      if (wiring.tls() != null) {
        ctx.pipeline().addFirst(wiring.tls().dialling(address));
      }
    } catch (RuntimeException | Error e) {
      fail("cannot set up TLS", e);
      ctx.close();
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    if (ended) {
      return;
    }
    Handshake handshake = Handshake.of(wiring.self(), wiring.listener(), to);
    ctx.writeAndFlush(Handshakes.hello(ctx.alloc(), handshake, purpose))
        .addListener(
            written -> {
              // If the peer has hung up, channelInactive has the better explanation.
              if (!written.isSuccess() && !(written.cause() instanceof ClosedChannelException)) {
                failHandshake(written.cause());
              }
            });
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (ended) {
      in.skipBytes(in.readableBytes());
      return;
    }
    try {
      byte[] frame = Handshakes.firstFrame(in, Handshakes.MAX_ANSWER_BYTES);
      if (frame != null) {
        answered(ctx, Wire.HelloReply.parseFrom(frame));
      }
    } catch (MalformedMessageException | InvalidProtocolBufferException e) {
      fail(Kind.MALFORMED, address + " does not answer as a peer: " + e.getMessage(), e);
    }
  }

  private void answered(ChannelHandlerContext ctx, Wire.HelloReply reply) {
    if (reply.getVersion() == 0) {
      end();
      ctx.close();
      log(Kind.REFUSED, "the handshake was refused: " + Handshakes.text(reply.getRefusal()), null);
      outcome.onRefused(reply);
      return;
    }
    String wrong = wrong(reply);
    if (wrong != null) {
      fail(Kind.HANDSHAKE_FAILED, wrong, null);
      return;
    }
    end();
    outcome.onAccepted(ctx.channel());
    ctx.pipeline().remove(this);
  }

  private String wrong(Wire.HelloReply reply) {
    if (reply.getVersion() < Handshakes.MIN_VERSION
        || reply.getVersion() > Handshakes.MAX_VERSION) {
      return address + " chose protocol version " + reply.getVersion() + ", which we do not speak";
    }
    if (reply.getClusterId() != wiring.self().clusterId() || reply.getId() != to.id()) {
      return "at "
          + address
          + " is member "
          + MemberId.text(reply.getId())
          + " of cluster "
          + Long.toHexString(reply.getClusterId())
          + ", not member "
          + MemberId.text(to.id())
          + " of cluster "
          + Long.toHexString(wiring.self().clusterId());
    }
    return null;
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext ctx) {
    ended = true;
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    super.channelInactive(ctx);
    fail(Kind.DISCONNECTED, address + " " + Handshakes.HUNG_UP, null);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (ended && !(Failures.unwrap(cause) instanceof IOException)) {
      // The outcome itself has thrown.
      Failures.close(ctx, wiring, peer(), cause);
    } else {
      failHandshake(cause);
    }
  }

  private void failHandshake(Throwable cause) {
    fail("the handshake with " + address + " failed", Failures.unwrap(cause));
  }

  private void fail(String step, Throwable cause) {
    fail(Kind.of(cause), step + ": " + Failures.describe(cause), cause);
  }

  private void fail(Kind kind, String problem, Throwable cause) {
    if (!ended) {
      cancel();
      log(kind, problem, kind == Kind.UNEXPECTED ? cause : null);
      outcome.onFailed(new IOException(problem, cause));
    }
  }

  private void log(Kind kind, String problem, Throwable thrown) {
    String what = "no connection to " + peer() + " at " + address;
    wiring.warnings().log(kind, what, what, problem, thrown);
  }

  private String peer() {
    return "member " + MemberId.text(to.id());
  }

  /** Gives up; the outcome is not told. On the event loop. */
  void cancel() {
    end();
    if (channel != null) {
      channel.close();
    }
  }

  private void end() {
    ended = true;
  }
}
