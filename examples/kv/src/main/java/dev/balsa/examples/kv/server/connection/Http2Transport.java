// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.HttpConversionUtil;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A stream of an HTTP/2 connection that carries an HTTP request instead of a gRPC call. A proxy
 * sends both kinds over one connection.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
final class Http2Transport implements HttpTransport {
  /** The objects of one stream and its request, before admission control has seen a call. */
  static final int STREAM_BYTES = 1_536;

  /**
   * The headers that routes read. Never iterate over all: gRPC would copy a binary header's name
   * once for each comma in its value, up to a gigabyte.
   */
  private static final List<AsciiString> HEADERS =
      Stream.of(
              "authorization",
              "content-length",
              "expect",
              "grpc-metadata-authorization",
              "grpc-metadata-hasleader",
              "grpc-metadata-token",
              "grpc-timeout",
              "host",
              "origin")
          .map(AsciiString::of)
          .toList();

  final Receiver receiver;
  private final ClientConnection connection;
  private final Http2ConnectionHandler http2;
  private final ChannelHandlerContext context;
  private final Http2Stream stream;
  private boolean isPaused;
  private boolean isAccepted;

  /** Received while paused, and not yet returned to the flow-control window. */
  private int withheldBytes;

  /** Takes over {@link #STREAM_BYTES} that the caller has charged. */
  Http2Transport(
      ClientConnection connection,
      Http2ConnectionHandler http2,
      ChannelHandlerContext context,
      int streamId,
      Function<HttpTransport, Receiver> http) {
    this.connection = connection;
    this.http2 = http2;
    this.context = context;
    stream = http2.connection().stream(streamId);
    receiver = http.apply(this);
  }

  void onHeaders(Http2Headers headers, boolean endOfStream) {
    receiver.receive(toRequest(headers));
    if (endOfStream) {
      receiver.receive(LastHttpContent.EMPTY_LAST_CONTENT);
    }
  }

  private static HttpRequest toRequest(Http2Headers headers) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
    try {
      request.setMethod(HttpMethod.valueOf(Objects.toString(headers.method(), "")));
      request.setUri(Objects.toString(headers.path(), ""));
      for (AsciiString name : HEADERS) {
        CharSequence value = headers.get(name);
        if (value != null) {
          request.headers().set(name, value);
        }
      }
      if (headers.authority() != null) {
        request.headers().set(HttpHeaderNames.HOST, headers.authority());
      }
    } catch (IllegalArgumentException e) {
      request.setDecoderResult(DecoderResult.failure(e));
    }
    return request;
  }

  /** Returns how many of the bytes go back to the flow-control window now. */
  int onData(ByteBuf data, boolean endOfStream) {
    int bytes = data.readableBytes();
    receiver.receive(endOfStream ? new DefaultLastHttpContent(data) : new DefaultHttpContent(data));
    // All streams share the connection's window, so one that has ended must hold none of it.
    if (isPaused && !endOfStream) {
      withheldBytes += bytes;
      return 0;
    }
    return bytes;
  }

  void onStreamClosed() {
    // As a task, because the stream may close within a call from the receiver.
    connection.execute(
        () -> {
          connection.requests.release(STREAM_BYTES);
          receiver.onClosed();
        });
  }

  @Override
  public ClientConnection connection() {
    return connection;
  }

  @Override
  public ChannelFuture send(HttpObject part) {
    if (!isOpen()) {
      ReferenceCountUtil.release(part);
      return context.newFailedFuture(new ClosedChannelException());
    }
    flushSoon();
    if (part instanceof HttpResponse head) {
      Http2Headers headers = HttpConversionUtil.toHttp2Headers(head, false);
      return http2
          .encoder()
          .writeHeaders(context, stream.id(), headers, 0, false, context.newPromise());
    }
    ByteBuf bytes = ((HttpContent) part).content();
    boolean isLast = part instanceof LastHttpContent;
    return http2.encoder().writeData(context, stream.id(), bytes, 0, isLast, context.newPromise());
  }

  /** Flushing now could close the stream while the decoder is still reading its frame. */
  private void flushSoon() {
    connection.execute(() -> http2.flush(context));
  }

  @Override
  public void setPaused(boolean paused) {
    isPaused = paused;
    if (!paused && withheldBytes > 0) {
      try {
        http2.decoder().flowController().consumeBytes(stream, withheldBytes);
      } catch (Http2Exception e) {
        http2.onError(context, false, e);
      }
      withheldBytes = 0;
      flushSoon();
    }
  }

  @Override
  public void setBusy(boolean busy) {
    isAccepted |= busy;
  }

  @Override
  public boolean isOpen() {
    return stream.state() != Http2Stream.State.CLOSED && !stream.isResetSent();
  }

  @Override
  public void close() {
    if (!isOpen()) {
      return;
    }
    // Clients and proxies repeat a refused request, so only one that no route has seen is refused.
    Http2Error reason = Http2Error.REFUSED_STREAM;
    if (isAccepted) {
      reason = stream.state().localSideOpen() ? Http2Error.INTERNAL_ERROR : Http2Error.NO_ERROR;
    }
    var _ = http2.resetStream(context, stream.id(), reason.code(), context.newPromise());
    flushSoon();
  }
}
