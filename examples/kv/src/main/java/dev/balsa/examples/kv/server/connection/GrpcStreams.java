// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC calls of one connection, seen from HTTP/2. gRPC buffers a whole message before an
 * interceptor learns of it, so requests are measured here, frame by frame, before gRPC gets them.
 *
 * <p>A stream that is not gRPC goes to the HTTP routes instead, as an {@link Http2Transport}.
 *
 * <p>The headers of a call that may become a {@link DirectCall} are held back. If its whole request
 * does not follow in one frame of the same read, gRPC gets them after all.
 *
 * <p><b>Threads.</b> The connection's event loop. The server's direct executor starts each call
 * within {@link #onHeadersRead}, which is how a call is matched with its stream.
 */
@NullMarked
final class GrpcStreams extends Http2FrameListenerDecorator
    implements ClientConnection.Protocol, CallTransport {

  /** How many refused streams the client may leave open before they are reset. */
  private static final int MAX_REFUSED_STREAMS = 1_024;

  /** Held headers are charged to no account, so there are few, and none outlasts its read. */
  private static final int MAX_HELD_HEADERS = 128;

  private static final Pattern GRPC_PATH = Pattern.compile("/\\w++\\.[\\w.]++/\\w++");

  private record Held(
      ChannelHandlerContext context,
      DirectMethods.Method method,
      Http2Headers headers,
      long timeoutNanos) {}

  private final ClientConnection connection;
  private final Http2ConnectionHandler http2;
  private final IntObjectMap<MeteredCall<?, ?>> calls = new IntObjectHashMap<>();
  private final IntObjectMap<Held> held = new IntObjectHashMap<>();
  private final IntObjectMap<DirectCall> directCalls = new IntObjectHashMap<>();
  private final IntObjectMap<Http2Transport> httpStreams = new IntObjectHashMap<>();
  private final Function<HttpTransport, HttpTransport.Receiver> http;
  private final boolean servesGrpc;
  private final boolean servesHttp;
  private final DirectMethods directMethods;
  private final Attributes attributes;
  private @Nullable DirectResponses responses;
  private int openingStream;
  private int refusedStreams;

  private GrpcStreams(
      ClientConnection connection,
      Http2ConnectionHandler http2,
      DirectMethods directMethods,
      Function<HttpTransport, HttpTransport.Receiver> http,
      Set<ProtocolSwitch.Protocol> served,
      Attributes attributes) {
    super(http2.decoder().frameListener());
    this.directMethods = directMethods;
    this.http = http;
    servesGrpc = served.contains(ProtocolSwitch.Protocol.GRPC);
    servesHttp = served.contains(ProtocolSwitch.Protocol.HTTP);
    this.attributes = attributes.toBuilder().set(CallTransport.KEY, this).build();
    this.connection = connection;
    this.http2 = http2;
  }

  /**
   * Puts itself between the HTTP/2 decoder and gRPC.
   *
   * @return the attributes of the connection's calls: those given, and their transport
   */
  static Attributes install(
      ClientConnection connection,
      Http2ConnectionHandler http2,
      DirectMethods directMethods,
      Function<HttpTransport, HttpTransport.Receiver> http,
      Set<ProtocolSwitch.Protocol> served,
      Attributes attributes) {
    GrpcStreams streams =
        new GrpcStreams(connection, http2, directMethods, http, served, attributes);
    http2.decoder().frameListener(streams);
    http2
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                streams.remove(stream.id());
              }

              /*
               * After a failed keep-alive, gRPC waits for resets that it never flushes. That is its
               * only close with neither an error nor a reason.
               */
              @Override
              public void onGoAwaySent(int lastStream, long error, ByteBuf reason) {
                if (error == Http2Error.NO_ERROR.code() && !reason.isReadable()) {
                  connection.disconnect();
                }
              }
            });
    connection.speak(streams);
    return streams.attributes;
  }

  @Override
  public ClientConnection connection() {
    return connection;
  }

  @Override
  public void add(MeteredCall<?, ?> call) {
    calls.put(openingStream, call);
    connection.setBusy(true);
  }

  boolean isHttp(int streamId) {
    return httpStreams.containsKey(streamId);
  }

  private void remove(int streamId) {
    MeteredCall<?, ?> call = calls.remove(streamId);
    if (call != null) {
      call.onStreamClosed();
    }
    Http2Transport request = httpStreams.remove(streamId);
    if (request != null) {
      request.onStreamClosed();
    }
    if (call != null || request != null) {
      connection.setBusy(!calls.isEmpty() || !httpStreams.isEmpty());
    }
    DirectCall direct = directCalls.remove(streamId);
    if (direct != null) {
      direct.onStreamClosed();
    } else {
      held.remove(streamId);
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean endOfStream)
      throws Http2Exception {
    // FrameFilter lets no trailers through, so these headers open the stream.
    DirectMethods.Method method = endOfStream ? null : directMethods.find(headers);
    if (method == null && servesHttp && !isGrpc(headers)) {
      startHttp(context, streamId, headers, endOfStream);
    } else if (!servesGrpc) {
      connection.connections.warn(
          "refused a call from "
              + context.channel().remoteAddress()
              + ", which uses the wrong port: --listen-client-http-urls separates HTTP from gRPC");
      refuse(context, streamId);
    } else {
      openCall(context, streamId, headers, method, endOfStream);
    }
  }

  private void openCall(
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      DirectMethods.@Nullable Method method,
      boolean endOfStream)
      throws Http2Exception {
    long timeoutNanos;
    try {
      timeoutNanos = GrpcTimeout.ofCall(headers);
    } catch (StatusException e) {
      responses(context).reject(streamId, e.getStatus());
      countRefusal(context);
      return;
    }
    if (method != null && held.size() < MAX_HELD_HEADERS) {
      held.put(streamId, new Held(context, method, headers, timeoutNanos));
    } else {
      startInGrpc(context, streamId, headers, timeoutNanos, endOfStream);
    }
  }

  /**
   * A method's path with another content type counts too, because gRPC's error says what is wrong.
   */
  private static boolean isGrpc(Http2Headers headers) {
    CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
    return (type != null && AsciiString.of(type).startsWith(DirectMethods.GRPC))
        || (headers.path() != null && GRPC_PATH.matcher(headers.path()).matches());
  }

  private void startHttp(
      ChannelHandlerContext context, int streamId, Http2Headers headers, boolean endOfStream) {
    if (!connection.requests.tryCharge(Http2Transport.STREAM_BYTES)) {
      refuse(context, streamId);
      return;
    }
    Http2Transport request = new Http2Transport(connection, http2, context, streamId, http);
    httpStreams.put(streamId, request);
    connection.setBusy(true);
    request.onHeaders(headers, endOfStream);
  }

  private void refuse(ChannelHandlerContext context, int streamId) {
    var _ =
        http2.resetStream(
            context, streamId, Http2Error.REFUSED_STREAM.code(), context.newPromise());
  }

  @Override
  public void onReadComplete() {
    if (held.isEmpty()) {
      return;
    }
    for (int streamId : new TreeSet<>(held.keySet())) {
      Held call = held.remove(streamId);
      // gRPC would never learn of a reset that is still being written, nor end the call.
      if (call != null && !http2.connection().stream(streamId).isResetSent()) {
        try {
          startInGrpc(call.context, streamId, call.headers, call.timeoutNanos, false);
        } catch (Http2Exception e) {
          http2.onError(call.context, false, e);
        }
      }
    }
  }

  private void startInGrpc(
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      long timeoutNanos,
      boolean endOfStream)
      throws Http2Exception {
    GrpcTimeout.delayReset(headers, timeoutNanos);
    openingStream = streamId;
    // gRPC ignores priorities and padding.
    super.onHeadersRead(
        context,
        streamId,
        headers,
        0,
        Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT,
        false,
        0,
        endOfStream);
    if (!calls.containsKey(streamId)) {
      countRefusal(context);
    }
  }

  private void countRefusal(ChannelHandlerContext context) throws Http2Exception {
    if (++refusedStreams == MAX_REFUSED_STREAMS) {
      refusedStreams = 0;
      resetAnswered(context);
    }
  }

  /** A refused stream is charged to no account, so the client must not keep it open. */
  private void resetAnswered(ChannelHandlerContext context) throws Http2Exception {
    http2
        .connection()
        .forEachActiveStream(
            stream -> {
              if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
                var _ =
                    http2.resetStream(
                        context, stream.id(), Http2Error.NO_ERROR.code(), context.newPromise());
              }
              return true;
            });
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Held waiting = held.remove(streamId);
    if (waiting != null && endOfStream && isOneMessage(data)) {
      startDirect(streamId, waiting, data);
      return data.readableBytes() + padding;
    }
    if (waiting != null) {
      startInGrpc(context, streamId, waiting.headers, waiting.timeoutNanos, false);
    }
    Http2Transport request = httpStreams.get(streamId);
    if (request != null) {
      return request.onData(data, endOfStream) + padding;
    }
    MeteredCall<?, ?> call = calls.get(streamId);
    if (call == null || !call.admitFrame(data)) {
      // Discarded, and returned to the flow-control window at once.
      return data.readableBytes() + padding;
    }
    // A slice of a few bytes would keep the socket's whole read buffer in direct memory.
    ByteBuf copy = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(data));
    try {
      return super.onDataRead(context, streamId, copy, padding, endOfStream);
    } finally {
      copy.release();
    }
  }

  /** Whether the frame is exactly one uncompressed message. */
  private static boolean isOneMessage(ByteBuf data) {
    int length = data.readableBytes() - DirectResponses.PREFIX_BYTES;
    return length >= 0
        && data.getByte(data.readerIndex()) == 0
        && data.getInt(data.readerIndex() + 1) == length;
  }

  private void startDirect(int streamId, Held waiting, ByteBuf data) {
    Metadata headers = DirectMethods.metadataOf(waiting.headers);
    DirectCall direct =
        new DirectCall(responses(waiting.context), streamId, waiting.method, headers);
    directCalls.put(streamId, direct);
    openingStream = streamId;
    direct.start(waiting.timeoutNanos);
    MeteredCall<?, ?> call = calls.get(streamId);
    if (call != null && call.admitFrame(data)) {
      byte[] message = new byte[data.readableBytes() - DirectResponses.PREFIX_BYTES];
      data.getBytes(data.readerIndex() + DirectResponses.PREFIX_BYTES, message);
      direct.receive(message);
    }
  }

  /** New settings may resize the HPACK table, which the next header block must announce. */
  @Override
  public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings)
      throws Http2Exception {
    responses(context).useEncoderOnce();
    super.onSettingsRead(context, settings);
  }

  /**
   * gRPC disconnects a client that pings often, unless the encoder has sent it something between
   * the pings. Go's client pings whenever it receives data.
   */
  @Override
  public void onPingRead(ChannelHandlerContext context, long data) throws Http2Exception {
    responses(context).useEncoderOnce();
    super.onPingRead(context, data);
  }

  private DirectResponses responses(ChannelHandlerContext context) {
    if (responses == null) {
      responses = new DirectResponses(connection, http2, context, attributes);
    }
    return responses;
  }

  @Override
  public boolean isTransferring() {
    return calls.values().stream().anyMatch(MeteredCall::isTransferring)
        || httpStreams.values().stream().anyMatch(request -> request.receiver.isTransferring());
  }

  @Override
  public void wake() {
    List.copyOf(calls.values()).forEach(MeteredCall::wake);
    List.copyOf(httpStreams.values()).forEach(request -> request.receiver.wake());
  }
}
