// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.flow;

import dev.balsa.raft.message.MalformedMessageException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.TooLongFrameException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The receiving side of a {@link Pacer}: echoes marks, and joins parts into the frame of their
 * message. Both begin with a negative byte, which no message does.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
public final class PacedFrames extends ChannelInboundHandlerAdapter {
  static final byte MARK = (byte) 0x80;
  static final byte PART = (byte) 0x81;
  static final byte LAST_PART = (byte) 0x82;

  /** The kind and the slot of a part. */
  static final int HEADER_BYTES = 2;

  /** How many messages may be incomplete at a time. */
  static final int SLOTS = 128;

  /** No message is split while the incomplete ones are longer than this together. */
  static final int MAX_SPLIT_BYTES = 8 << 20;

  private final int maxFrameBytes;
  private final Map<Integer, ByteBuf> incomplete = new HashMap<>();
  private long incompleteBytes;
  private boolean hasEchoes;

  public PacedFrames(int maxFrameBytes) {
    this.maxFrameBytes = maxFrameBytes;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message)
      throws MalformedMessageException {
    ByteBuf frame = (ByteBuf) message;
    if (!frame.isReadable() || frame.getByte(frame.readerIndex()) > LAST_PART) {
      ctx.fireChannelRead(frame);
      return;
    }
    try {
      byte kind = frame.readByte();
      if (kind == MARK) {
        echo(ctx);
      } else {
        join(ctx, frame, kind == LAST_PART);
      }
    } finally {
      frame.release();
    }
  }

  private void echo(ChannelHandlerContext ctx) throws MalformedMessageException {
    if (!ctx.channel().isWritable()) {
      ctx.flush();
    }
    if (!ctx.channel().isWritable()) {
      // More echoes would fill the memory, and a missing one would stall the sender.
      throw new MalformedMessageException("the peer sends marks and does not read their echoes");
    }
    hasEchoes = true;
    var _ =
        ctx.write(
            ctx.alloc().buffer(Integer.BYTES + 1).writeInt(1).writeByte(MARK), ctx.voidPromise());
  }

  private void join(ChannelHandlerContext ctx, ByteBuf part, boolean isLast)
      throws MalformedMessageException {
    int slot = part.isReadable() ? part.readByte() : -1;
    if (slot < 0) {
      throw new MalformedMessageException(
          "a part names slot " + slot + ", not 0 to " + (SLOTS - 1));
    }
    ByteBuf joined = incomplete.computeIfAbsent(slot, any -> ctx.alloc().buffer());
    long length = (long) joined.readableBytes() + part.readableBytes();
    if (length > maxFrameBytes) {
      throw new TooLongFrameException(length + " bytes");
    }
    incompleteBytes += part.readableBytes();
    long limit = (long) MAX_SPLIT_BYTES + maxFrameBytes;
    if (incompleteBytes > limit) {
      throw new MalformedMessageException(
          "incomplete messages have " + incompleteBytes + " bytes, and the limit is " + limit);
    }
    joined.writeBytes(part);
    if (isLast) {
      incomplete.remove(slot);
      incompleteBytes -= length;
      ctx.fireChannelRead(joined);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (hasEchoes) {
      hasEchoes = false;
      ctx.flush();
    }
    ctx.fireChannelReadComplete();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    incomplete.values().forEach(ByteBuf::release);
    incomplete.clear();
  }
}
