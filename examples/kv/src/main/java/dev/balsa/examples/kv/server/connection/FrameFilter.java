// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Looks at each HTTP/2 frame header before Netty's decoder does, which gRPC builds with no hook for
 * this. It charges unfinished header blocks, refuses trailers, and drops frames of streams that
 * were never opened. Python's gRPC sends those when a deadline passes early; etcd ignores them, and
 * Netty would close the connection with all its calls.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
final class FrameFilter extends ChannelInboundHandlerAdapter {
  private static final int HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;
  private static final int TYPE_OFFSET = 3;
  private static final int STREAM_OFFSET = 5;
  private static final int PREFACE_BYTES = 24;

  /** A frame is dropped by giving it a type that decoders must skip (RFC 9113, section 5.5). */
  private static final int UNKNOWN_TYPE = 0xff;

  private final ClientConnection connection;
  private final Http2ConnectionHandler http2;

  /** The start of a frame header whose rest comes with a later read. Unpooled. */
  private @Nullable ByteBuf splitHeader;

  private int bytesToNextFrame = PREFACE_BYTES;
  private int highestStream;
  private long headerBlockBytes;

  FrameFilter(ClientConnection connection, Http2ConnectionHandler http2) {
    this.connection = connection;
    this.http2 = http2;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf in = (ByteBuf) message;
    if (splitHeader != null) {
      ByteBuf header = splitHeader;
      header.writeBytes(in, Math.min(header.writableBytes(), in.readableBytes()));
      if (!header.isWritable()) {
        splitHeader = null;
        bytesToNextFrame = inspect(context, header, 0);
        context.fireChannelRead(header);
      }
    }
    int end = in.writerIndex();
    int at = in.readerIndex() + bytesToNextFrame;
    while (at + HEADER_BYTES <= end) {
      at += HEADER_BYTES + inspect(context, in, at);
    }
    bytesToNextFrame = Math.max(0, at - end);
    if (at < end) {
      splitHeader =
          Unpooled.wrappedBuffer(new byte[HEADER_BYTES]).clear().writeBytes(in, at, end - at);
      in.writerIndex(at);
    }
    context.fireChannelRead(in);
  }

  /** Returns the length of the frame's payload. */
  private int inspect(ChannelHandlerContext context, ByteBuf in, int at) {
    int length = in.getUnsignedMedium(at);
    byte type = in.getByte(at + TYPE_OFFSET);
    int stream = in.getInt(at + STREAM_OFFSET) & Integer.MAX_VALUE;
    switch (type) {
      case Http2FrameTypes.HEADERS -> {
        if (stream <= highestStream) {
          decodeUpTo(context, in, at);
          refuseTrailers(context, stream);
        }
        highestStream = Math.max(highestStream, stream);
        headerBlockBytes = length;
      }
      case Http2FrameTypes.CONTINUATION -> {
        headerBlockBytes += length;
        connection.reserveHeaders(headerBlockBytes);
      }
      case Http2FrameTypes.DATA, Http2FrameTypes.RST_STREAM, Http2FrameTypes.WINDOW_UPDATE -> {
        if (isUnopened(stream)) {
          // Its headers may be earlier in this buffer, and open it unless they are invalid.
          decodeUpTo(context, in, at);
          if (isUnopened(stream)) {
            in.setByte(at + TYPE_OFFSET, UNKNOWN_TYPE);
            returnToWindow(context, type == Http2FrameTypes.DATA ? length : 0);
          }
        }
      }
      default -> {}
    }
    return length;
  }

  private boolean isUnopened(int stream) {
    return stream != 0 && !http2.connection().streamMayHaveExisted(stream);
  }

  private static void decodeUpTo(ChannelHandlerContext context, ByteBuf in, int at) {
    context.fireChannelRead(in.readRetainedSlice(at - in.readerIndex()));
  }

  /** The client has counted dropped data against the connection's flow-control window. */
  private void returnToWindow(ChannelHandlerContext context, int bytes) {
    if (bytes > 0) {
      var unused =
          http2.encoder().frameWriter().writeWindowUpdate(context, 0, bytes, context.newPromise());
    }
  }

  /**
   * gRPC would start a second call on the stream. Before that, Netty's check of trailers would copy
   * a binary header's name once for each comma in its value. It skips those of a reset stream.
   */
  private void refuseTrailers(ChannelHandlerContext context, int stream) {
    if (stream != 0 && http2.connection().stream(stream) != null) {
      http2.onError(
          context.pipeline().context(http2),
          false,
          Http2Exception.streamError(stream, Http2Error.PROTOCOL_ERROR, "unexpected trailers"));
    }
  }
}
