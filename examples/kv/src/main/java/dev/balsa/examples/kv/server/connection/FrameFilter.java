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
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Looks at each HTTP/2 frame header before Netty's decoder does, which gRPC builds with no hook for
 * this. It charges unfinished header blocks, skips or refuses trailers, and drops frames of streams
 * that were never opened. Python's gRPC sends those when a deadline passes early; etcd ignores
 * them, and Netty would close the connection with all its calls.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
final class FrameFilter extends ChannelInboundHandlerAdapter {
  private static final int HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;
  private static final int TYPE_OFFSET = 3;
  private static final int FLAGS_OFFSET = 4;
  private static final int STREAM_OFFSET = 5;
  private static final int PREFACE_BYTES = 24;

  /** A frame is dropped by giving it a type that decoders must skip (RFC 9113, section 5.5). */
  private static final int UNKNOWN_TYPE = 0xff;

  private final ClientConnection connection;
  private final Http2ConnectionHandler http2;

  /** The start of a frame header whose rest comes with a later read. Unpooled. */
  private @Nullable ByteBuf splitHeader;

  /** The stream to which the current frame's trailers were redirected. */
  private @Nullable Http2Stream trailerSink;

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
    if (bytesToNextFrame == 0) {
      closeTrailerSink(context);
    }
  }

  /** Returns the length of the frame's payload. */
  private int inspect(ChannelHandlerContext context, ByteBuf in, int at) {
    if (trailerSink != null) {
      decodeUpTo(context, in, at);
      closeTrailerSink(context);
    }
    int length = in.getUnsignedMedium(at);
    byte type = in.getByte(at + TYPE_OFFSET);
    int stream = in.getInt(at + STREAM_OFFSET) & Integer.MAX_VALUE;
    switch (type) {
      case Http2FrameTypes.HEADERS -> {
        if (stream <= highestStream) {
          decodeUpTo(context, in, at);
          if (!trySkipTrailers(context, in, at, stream)) {
            refuseTrailers(context, stream);
          }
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
      var _ =
          http2.encoder().frameWriter().writeWindowUpdate(context, 0, bytes, context.newPromise());
    }
  }

  /**
   * Ends an HTTP request at its trailers, if they are one frame. HPACK must still decode them, but
   * Netty must not check them (see {@link #refuseTrailers}). So the frame is redirected to a stream
   * that counts as reset, and that the client never sees.
   */
  private boolean trySkipTrailers(ChannelHandlerContext context, ByteBuf in, int at, int stream) {
    Http2Flags flags = new Http2Flags(in.getUnsignedByte(at + FLAGS_OFFSET));
    if (!flags.endOfStream()
        || !flags.endOfHeaders()
        || !(http2.decoder().frameListener() instanceof GrpcStreams streams)
        || !streams.isHttp(stream)) {
      return false;
    }
    var local = http2.connection().local();
    // Clients that disable server push may set this to 0.
    local.maxActiveStreams(1);
    try {
      trailerSink = local.createStream(local.incrementAndGetNextStreamId(), false).resetSent();
    } catch (Http2Exception e) {
      // The client has sent GOAWAY.
      return false;
    }
    in.setInt(at + STREAM_OFFSET, trailerSink.id());
    ByteBuf end = Unpooled.buffer(HEADER_BYTES);
    Http2CodecUtil.writeFrameHeader(
        end, 0, Http2FrameTypes.DATA, new Http2Flags().endOfStream(true), stream);
    context.fireChannelRead(end);
    return true;
  }

  private void closeTrailerSink(ChannelHandlerContext context) {
    if (trailerSink != null) {
      http2.closeStream(trailerSink, context.newSucceededFuture());
      trailerSink = null;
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
