// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.flow.Pacer;
import dev.balsa.raft.netty.flow.Queued;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.support.LimitedLog;
import dev.balsa.raft.netty.wire.FrameDecoder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * An established connection to a peer: encodes what its {@link PeerLink} has queued, as many
 * messages as fit into one buffer, with one flush for all; and asks for signs of life.
 */
final class OutgoingMessages extends ChannelInboundHandlerAdapter implements Pacer.Output {
  /** How much is encoded into one buffer, in bytes; a longer message has one of its own. */
  private static final int BATCH_BYTES = 256 << 10;

  /** Space for the mark that may follow a frame. */
  private static final int MARK_BYTES = FrameDecoder.LENGTH_BYTES + 1;

  private final Wiring wiring;
  private final PeerLink link;
  private final Counters.Peer counters;
  private final Pacer pacer;

  /** The frames that the channel has not been given yet; null outside {@link #drain}. */
  private ByteBuf batch;

  /** The length of the latest frame. */
  private int frameLength;

  private Channel channel;
  private Future<?> pings;
  private long lastSignNanos;

  OutgoingMessages(Wiring wiring, PeerLink link, Counters.Peer counters) {
    this.wiring = wiring;
    this.link = link;
    this.counters = counters;
    this.pacer = new Pacer(this, wiring.options().maxQueuedBytes);
  }

  void addTo(Channel channel) {
    this.channel = channel;
    lastSignNanos = System.nanoTime();
    long interval = wiring.options().pingInterval.toNanos();
    pings =
        channel
            .eventLoop()
            .scheduleWithFixedDelay(this::ping, interval, interval, TimeUnit.NANOSECONDS);
    channel.pipeline().addLast(this);
  }

  /** For any thread. */
  long lastRoundTripNanos() {
    return pacer.lastRoundTripNanos();
  }

  /** The bytes of forwarded commands that wait for the link. For any thread. */
  long forwardedBytes() {
    return pacer.forwardedBytes();
  }

  /** Writes what is queued, as long as the socket keeps up. */
  void drain() {
    drain(/* hasPeerAnswered= */ false);
  }

  private void drain(boolean hasPeerAnswered) {
    long now = System.nanoTime();
    boolean drained = false;
    while (!drained && channel.isWritable()) {
      Queued next = link.poll();
      if (next == null) {
        drained = !pacer.sendNext(now);
      } else {
        pacer.add(next, now);
      }
    }
    if (batch != null) {
      writeBatch();
      channel.flush();
    }
    // Messages that wait for a silent peer's window are not on their way. After an answer the
    // episode must end, or a busy link would never be reported again, not even when it breaks.
    if (drained && (hasPeerAnswered || pacer.isEmpty()) && channel.isWritable()) {
      link.onDrained();
    }
  }

  private void writeBatch() {
    ByteBuf full = batch;
    batch = null;
    channel.write(full, channel.voidPromise());
  }

  @Override
  public int write(Queued next) {
    return encodeTo(next, this::frame) == null ? 0 : frameLength;
  }

  @Override
  public ByteBuf encode(Queued next) {
    return encodeTo(next, channel.alloc()::directBuffer);
  }

  /** Writes the message to the buffer given for its size; null if it cannot be sent. */
  private ByteBuf encodeTo(Queued next, IntFunction<ByteBuf> buffers) {
    Wire.Envelope head;
    long size;
    try {
      head = ProtobufMessageCodec.head(next.group(), next.message());
      size = ProtobufMessageCodec.size(head, next.message());
    } catch (IllegalArgumentException e) {
      notSent(next, e.getMessage());
      return null;
    }
    int limit = wiring.options().maxFrameBytes;
    if (size > limit) {
      notSent(
          next, size + " bytes, and frames may have " + limit + "; raise maxFrameBytes everywhere");
      return null;
    }
    ByteBuf out = buffers.apply((int) size);
    ProtobufMessageCodec.writeTo(out, head, next.message());
    counters.messagesSent.increment();
    counters.bytesSent.add(FrameDecoder.LENGTH_BYTES + size);
    return out;
  }

  @Override
  public ByteBuf frame(int length) {
    frameLength = FrameDecoder.LENGTH_BYTES + length;
    if (batch != null && batch.writableBytes() < frameLength) {
      writeBatch();
    }
    if (batch == null) {
      long wanted = Math.min(BATCH_BYTES, frameLength + link.queuedBytes());
      batch = channel.alloc().directBuffer((int) Math.max(frameLength, wanted) + MARK_BYTES);
    }
    return batch.writeInt(length);
  }

  /** Not reported as unreachable: every group would resend what still waits here. */
  @Override
  public void onDropped() {
    counters.dropped.increment();
  }

  private void notSent(Queued next, String problem) {
    link.drop(1);
    String peer = "member " + MemberId.text(link.id());
    String what = "cannot send " + next.message().type() + " to " + peer;
    wiring.warnings().log(LimitedLog.Kind.NOT_SENT, peer, what, problem);
  }

  private void ping() {
    if (System.nanoTime() - lastSignNanos > wiring.options().idleTimeout.toNanos()) {
      String peer = "member " + MemberId.text(link.id());
      String cause = "no sign of life for " + wiring.options().idleTimeout;
      wiring
          .warnings()
          .log(LimitedLog.Kind.DISCONNECTED, peer, "closed the connection to " + peer, cause);
      channel.close();
    } else if (channel.isWritable()) {
      // Else there are bytes under way, and any bytes are answered with a sign of life.
      channel.writeAndFlush(
          channel.alloc().buffer(FrameDecoder.LENGTH_BYTES).writeInt(0), channel.voidPromise());
      pacer.probe(System.nanoTime());
      drain();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    lastSignNanos = System.nanoTime();
    pacer.onReceived((ByteBuf) message, lastSignNanos);
    ReferenceCountUtil.release(message);
    drain(/* hasPeerAnswered= */ true);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (channel.isWritable()) {
      drain();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    pings.cancel(false);
    pacer.close();
    ReferenceCountUtil.release(batch);
    batch = null;
    link.onInactive(this);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Failures.close(ctx, wiring, "member " + MemberId.text(link.id()), cause);
  }
}
