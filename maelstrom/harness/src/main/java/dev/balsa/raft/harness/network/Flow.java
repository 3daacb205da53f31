// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.network;

import dev.balsa.raft.harness.network.Network.Link;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/** One direction of a connection: pieces pass in order, when it is time, while the way is open. */
final class Flow extends ChannelInboundHandlerAdapter {
  /** So many pieces wait here; more wait where they come from. */
  private static final int MOST_WAITING = 64;

  private record Piece(long due, ByteBuf bytes, Journal.Entry entry) {}

  private final TcpNetwork network;
  private final Link link;
  private final Channel from;
  private final Channel to;
  private final Queue<Piece> waiting = new ArrayDeque<>();
  private Flow reverse;
  private long lastDue = System.nanoTime();
  private long readAtNanos = lastDue;
  private boolean isOver;

  Flow(TcpNetwork network, Link link, Channel from, Channel to) {
    this.network = network;
    this.link = link;
    this.from = from;
    this.to = to;
  }

  void begin(Flow back) {
    reverse = back;
    network.register(this, true);
    from.pipeline().addLast(this);
    from.config().setAutoRead(true);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    Journal.Entry entry = network.sent(link, bytes.readableBytes());
    long delay = network.delay();
    if (delay < 0) {
      bytes.release();
      close();
      return;
    }
    long now = System.nanoTime();
    long transmitted = network.bandwidth().transmit(link, bytes.readableBytes(), now);
    readAtNanos = transmitted - Bandwidth.QUEUE_NANOS;
    if (readAtNanos > now) {
      from.config().setAutoRead(false);
      context.executor().schedule(this::pass, readAtNanos - now, TimeUnit.NANOSECONDS);
    }
    lastDue = Math.max(lastDue, transmitted + delay);
    waiting.add(new Piece(lastDue, bytes, entry));
    if (lastDue > now) {
      context.executor().schedule(this::pass, lastDue - now, TimeUnit.NANOSECONDS);
    } else {
      pass();
    }
  }

  Link link() {
    return link;
  }

  /** Breaks the connection; what waits here never arrives. */
  void close() {
    from.close();
    to.close();
  }

  /** Passes on what may arrive by now. */
  void pass() {
    boolean isOpen = network.isOpen(link);
    while (isOpen && to.isWritable() && !waiting.isEmpty() && isDue(waiting.peek())) {
      Piece next = waiting.remove();
      network.received(link, next.bytes.readableBytes(), next.entry);
      to.write(next.bytes);
    }
    to.flush();
    from.config().setAutoRead(waiting.size() < MOST_WAITING && readAtNanos <= System.nanoTime());
    // That a connection has ended is news as well: it does not get through a closed way.
    if (isOver && (!to.isActive() || isOpen && waiting.isEmpty())) {
      waiting.forEach(piece -> piece.bytes.release());
      waiting.clear();
      network.register(this, false);
      to.writeAndFlush(to.alloc().buffer(0)).addListener(ChannelFutureListener.CLOSE);
    }
  }

  private static boolean isDue(Piece piece) {
    return piece.due - System.nanoTime() <= 0;
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    reverse.pass();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    isOver = true;
    pass();
  }

  /** A connection that was reset: {@link #channelInactive} follows. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    context.close();
  }
}
