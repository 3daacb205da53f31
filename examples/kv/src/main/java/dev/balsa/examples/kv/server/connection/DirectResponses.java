// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.grpc.Attributes;
import io.grpc.InternalMetadata;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * Sends the responses of one connection's {@link DirectCall}s.
 *
 * <p>Small successful responses are framed here, all in one buffer; Netty's HTTP/2 encoder takes
 * five buffers and as many promises for each. Every other response goes through that encoder, which
 * also keeps the streams' states and flow-control windows.
 *
 * <p><b>Threads.</b> {@link #answer}: any. All else: the connection's event loop.
 */
@NullMarked
final class DirectResponses {
  /** A compression flag and a length, before each gRPC message. */
  static final int PREFIX_BYTES = 5;

  private static final int FRAME_HEADER_BYTES = 9;

  /** Responses are written in buffers of about this size, so that back-pressure can set in. */
  private static final int MAX_BUFFER_BYTES = 32 << 10;

  // HPACK blocks that neither use nor change the dynamic table, which is the encoder's: entry 8 of
  // the static table (:status 200), a literal named by its entry 31 (content-type), and a literal.
  private static final byte[] HEADERS = latin1("\210\017\020\020application/grpc");
  private static final byte[] TRAILERS = latin1("\000\013grpc-status\0010");

  private static final int FRAMING_BYTES =
      3 * FRAME_HEADER_BYTES + HEADERS.length + PREFIX_BYTES + TRAILERS.length;

  final ClientConnection connection;
  final Attributes attributes;
  private final Http2ConnectionHandler http2;
  private final ChannelHandlerContext context;
  private final Queue<DirectCall> answered = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isScheduled = new AtomicBoolean();
  private final Runnable sendTask = this::send;

  // The small responses of the next buffer, and their streams.
  private final List<byte[]> messages = new ArrayList<>();
  private final List<Http2Stream> streams = new ArrayList<>();
  private int bufferBytes;

  private boolean needsEncoder;

  DirectResponses(
      ClientConnection connection,
      Http2ConnectionHandler http2,
      ChannelHandlerContext context,
      Attributes attributes) {
    this.connection = connection;
    this.http2 = http2;
    this.context = context;
    this.attributes = attributes;
  }

  private static byte[] latin1(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Makes the next response go through Netty's encoder, whatever its size. */
  void useEncoderOnce() {
    needsEncoder = true;
  }

  /** Queues the response of a closed call. One task sends all that are queued by then. */
  void answer(DirectCall call) {
    answered.add(call);
    if (isScheduled.compareAndSet(false, true)) {
      connection.execute(sendTask);
    }
  }

  /** Answers a call that was never started. Only during a read, at whose end Netty flushes. */
  void reject(int streamId, Status status) {
    Http2Headers headers = responseHeaders();
    addStatus(headers, status);
    var _ = http2.encoder().writeHeaders(context, streamId, headers, 0, true, context.newPromise());
  }

  private static Http2Headers responseHeaders() {
    return new DefaultHttp2Headers(false).status("200").add("content-type", "application/grpc");
  }

  void cancel(int streamId) {
    var _ = http2.resetStream(context, streamId, Http2Error.CANCEL.code(), context.newPromise());
    http2.flush(context);
  }

  private void send() {
    isScheduled.set(false);
    try {
      for (DirectCall call = answered.poll(); call != null; call = answered.poll()) {
        send(call);
      }
      writeBuffer();
      http2.flush(context);
    } catch (Http2Exception | RuntimeException | OutOfMemoryError e) {
      // Responses were lost, and their clients would wait forever.
      connection.connections.warn(
          "closing the connection from " + context.channel().remoteAddress() + ": " + e);
      connection.disconnect();
      // The rest of the queue may hold buffers.
      if (!answered.isEmpty()) {
        connection.execute(sendTask);
      }
    }
  }

  private void send(DirectCall call) throws Http2Exception {
    Http2Stream stream = http2.connection().stream(call.streamId);
    boolean isOpen = stream != null && !stream.isResetSent();
    if (call.largeResponse != null && !(isOpen && call.status.isOk())) {
      call.largeResponse.release();
    }
    if (!isOpen) {
      return;
    }
    byte[] message = call.smallResponse;
    if (message != null && call.status.isOk() && !needsEncoder && takeWindow(stream, message)) {
      call.onAnswered();
      messages.add(message);
      streams.add(stream);
      bufferBytes += FRAMING_BYTES + message.length;
      if (bufferBytes >= MAX_BUFFER_BYTES) {
        writeBuffer();
      }
    } else {
      needsEncoder = false;
      encode(call);
    }
  }

  /** A client closes the connection if it gets more than its flow-control windows allow. */
  private boolean takeWindow(Http2Stream stream, byte[] message) throws Http2Exception {
    Http2RemoteFlowController windows = http2.encoder().flowController();
    Http2Stream all = http2.connection().connectionStream();
    int bytes = PREFIX_BYTES + message.length;
    if (windows.windowSize(all) < bytes || windows.windowSize(stream) < bytes) {
      return false;
    }
    windows.incrementWindowSize(all, -bytes);
    return true;
  }

  private void writeBuffer() {
    if (streams.isEmpty()) {
      return;
    }
    byte[] frames = new byte[bufferBytes];
    Http2Stream[] ended = streams.toArray(new Http2Stream[streams.size()]);
    int at = 0;
    for (int i = 0; i < ended.length; i++) {
      at = putResponse(frames, at, ended[i].id(), messages.get(i));
    }
    messages.clear();
    streams.clear();
    bufferBytes = 0;
    ChannelFuture written =
        context.write(context.alloc().ioBuffer(frames.length).writeBytes(frames));
    // Only then, so that unread responses count against the limit on concurrent streams.
    written.addListener(
        done -> {
          for (Http2Stream stream : ended) {
            http2.closeStream(stream, written);
          }
        });
  }

  private static int putResponse(byte[] out, int start, int stream, byte[] message) {
    int at = start;
    at = putFrame(out, at, HEADERS.length, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream);
    at = put(out, at, HEADERS);
    at = putFrame(out, at, PREFIX_BYTES + message.length, Http2FrameTypes.DATA, 0, stream);
    at = put(out, putInt(out, at + 1, message.length), message);
    int last = Http2Flags.END_HEADERS | Http2Flags.END_STREAM;
    at = putFrame(out, at, TRAILERS.length, Http2FrameTypes.HEADERS, last, stream);
    return put(out, at, TRAILERS);
  }

  private static int putFrame(byte[] out, int at, int length, byte type, int flags, int stream) {
    putInt(out, at, length << 8 | type);
    out[at + 4] = (byte) flags;
    return putInt(out, at + 5, stream);
  }

  private static int putInt(byte[] out, int at, int value) {
    out[at] = (byte) (value >>> 24);
    out[at + 1] = (byte) (value >>> 16);
    out[at + 2] = (byte) (value >>> 8);
    out[at + 3] = (byte) value;
    return at + 4;
  }

  private static int put(byte[] out, int at, byte[] bytes) {
    System.arraycopy(bytes, 0, out, at, bytes.length);
    return at + bytes.length;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The encoder resets the stream if a write fails.
  private void encode(DirectCall call) {
    Http2ConnectionEncoder encoder = http2.encoder();
    Http2Headers headers = responseHeaders();
    ByteBuf body = call.largeResponse;
    if (call.status.isOk() && call.smallResponse != null) {
      byte[] message = call.smallResponse;
      ByteBuffer prefixed = ByteBuffer.allocate(PREFIX_BYTES + message.length);
      body =
          Unpooled.wrappedBuffer(prefixed.put((byte) 0).putInt(message.length).put(message).flip());
    }
    if (call.status.isOk() && body != null) {
      encoder.writeHeaders(context, call.streamId, headers, 0, false, context.newPromise());
      encoder.writeData(context, call.streamId, body, 0, false, context.newPromise());
      headers = new DefaultHttp2Headers(false);
    }
    addStatus(headers, call.status);
    // A response that is reset while it waits for a window counts as cancelled.
    ChannelPromise written = context.newPromise();
    written.addListener(
        done -> {
          if (done.isSuccess()) {
            call.onAnswered();
          }
        });
    encoder.writeHeaders(context, call.streamId, headers, 0, true, written);
  }

  /** With gRPC's own encoding, which escapes whatever a message quotes of the request. */
  private static void addStatus(Http2Headers headers, Status status) {
    Metadata trailers = new Metadata();
    trailers.put(InternalStatus.CODE_KEY, status);
    if (status.getDescription() != null) {
      trailers.put(InternalStatus.MESSAGE_KEY, status.getDescription());
    }
    byte[][] parts = InternalMetadata.serialize(trailers);
    for (int i = 0; i < parts.length; i += 2) {
      headers.add(new AsciiString(parts[i]), new AsciiString(parts[i + 1]));
    }
  }
}
