// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import dev.balsa.examples.kv.server.connection.ClientConnection;
import dev.balsa.examples.kv.server.connection.HttpTransport;
import dev.balsa.examples.kv.server.memory.OutboundMeter;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP request and its response. The body is discarded unless a {@link Handler} takes it.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
final class Exchange {
  static final String JSON = "application/json";
  static final String TEXT = "text/plain; charset=utf-8";

  /** Reads the body, and follows what happens to the connection until the response is written. */
  interface Handler {
    /** Consumes what it can. If it leaves some, it calls {@link Exchange#resume} for the rest. */
    void onBody(ByteBuf bytes);

    void onBodyEnd();

    /** The rest of the body will not come. */
    void onCutOff(Status reason);

    void onDisconnect();

    /** Memory may have become free. */
    void wake();

    /** Whether the response may take as long as the client likes. */
    boolean isLasting();

    /** Whether it holds part of a request, or waits for the client to read. */
    boolean isTransferring();
  }

  final Channel channel;
  final ClientConnection connection;
  final HttpRequest request;
  final HttpHeaders responseHeaders = new DefaultHttpHeaders();

  private final HttpTransport transport;
  private final long headBytes;
  private final Runnable resume;
  private @Nullable Runnable leaveInbox;
  private @Nullable Handler handler;
  private boolean isBodyOver;
  private boolean hasBegun;
  private boolean isAnswered;
  private boolean keepsAlive;

  Exchange(HttpTransport transport, HttpRequest request, long headBytes, Runnable resume) {
    this.transport = transport;
    this.headBytes = headBytes;
    connection = transport.connection();
    channel = connection.channel();
    this.request = request;
    this.resume = resume;
    keepsAlive = request.decoderResult().isSuccess() && HttpUtil.isKeepAlive(request);
  }

  /** Null on a plaintext connection. */
  @Nullable SSLSession tlsSession() {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    return tls == null ? null : tls.engine().getSession();
  }

  /**
   * Admits a request that other threads work on until {@link #respond}, or else refuses it. The
   * charge outlasts the stream, or an HTTP/2 client could pile up work by sending and cancelling.
   */
  boolean tryAdmit() {
    leaveInbox = connection.tryEnterInbox(headBytes);
    if (leaveInbox == null) {
      respondOverloaded();
      return false;
    }
    return true;
  }

  void respondOverloaded() {
    respond(HttpResponseStatus.SERVICE_UNAVAILABLE, TEXT, "too many requests\n");
  }

  void readBody(Handler reader) {
    handler = reader;
  }

  /** Tells a client that waits for it to send the body. */
  void continueIfExpected() {
    if (HttpUtil.is100ContinueExpected(request)) {
      var _ =
          transport.send(
              new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
  }

  /** Asks for the body to be offered again, and for {@link #isLasting} to be looked at again. */
  void resume() {
    resume.run();
  }

  /** Returns whether the piece was consumed. */
  boolean offer(HttpContent piece) {
    if (handler != null && piece.content().isReadable()) {
      handler.onBody(piece.content());
      if (piece.content().isReadable()) {
        return false;
      }
    }
    isBodyOver = piece instanceof LastHttpContent;
    if (isBodyOver && handler != null) {
      handler.onBodyEnd();
    }
    return true;
  }

  void cutOff(Status reason) {
    isBodyOver = true;
    keepsAlive = false;
    if (handler != null) {
      handler.onCutOff(reason);
    }
  }

  void abandon() {
    // The head is charged no longer, but a service may keep this exchange until it has an outcome.
    request.setUri("/").headers().clear();
    if (handler != null) {
      handler.onDisconnect();
    }
  }

  void wake() {
    if (handler != null) {
      handler.wake();
    }
  }

  boolean isBodyOver() {
    return isBodyOver;
  }

  boolean hasBegun() {
    return hasBegun;
  }

  boolean isAnswered() {
    return isAnswered;
  }

  /** Not before the body is read: closing on unread input resets the response away. */
  boolean mustClose() {
    return !keepsAlive && (isBodyOver || request.decoderResult().isFailure());
  }

  boolean isLasting() {
    return handler != null && handler.isLasting();
  }

  boolean isTransferring() {
    return handler == null || handler.isTransferring();
  }

  void respond(HttpResponseStatus status, String type, String body) {
    respond(status, type, body.getBytes(StandardCharsets.UTF_8));
  }

  /** Sends a whole response, if there is memory for it. */
  void respond(HttpResponseStatus status, String type, byte[] body) {
    if (leaveInbox != null) {
      leaveInbox.run();
      leaveInbox = null;
    }
    int length = body.length;
    if (length <= OutboundMeter.SMALL_MESSAGE_BYTES) {
      connection.responses.charge(length);
    } else if (!connection.responses.tryCharge(length)) {
      respondOverloaded();
      return;
    }
    begin(status, type, length);
    boolean hasBody = !request.method().equals(HttpMethod.HEAD);
    write(
        hasBody ? Unpooled.wrappedBuffer(body) : Unpooled.EMPTY_BUFFER,
        true,
        () -> connection.responses.release(length));
  }

  /**
   * Queues the head of the response.
   *
   * @param length of the body; negative if unknown
   */
  void begin(HttpResponseStatus status, String type, int length) {
    hasBegun = true;
    HttpVersion version =
        request.protocolVersion().equals(HttpVersion.HTTP_1_0)
                && request.decoderResult().isSuccess()
            ? HttpVersion.HTTP_1_0
            : HttpVersion.HTTP_1_1;
    HttpResponse head = new DefaultHttpResponse(version, status, responseHeaders);
    responseHeaders.set(HttpHeaderNames.CONTENT_TYPE, type);
    if (type.equals(TEXT)) {
      responseHeaders.set("x-content-type-options", "nosniff");
    }
    if (length >= 0) {
      HttpUtil.setContentLength(head, length);
    } else if (version.equals(HttpVersion.HTTP_1_1)) {
      HttpUtil.setTransferEncodingChunked(head, true);
    } else {
      keepsAlive = false;
    }
    HttpUtil.setKeepAlive(head, keepsAlive);
    var _ = transport.send(head);
  }

  /** Sends a piece of the body. Runs {@code done} when the socket has taken it, or is closed. */
  void write(ByteBuf bytes, boolean isLast, Runnable done) {
    transport
        .send(isLast ? new DefaultLastHttpContent(bytes) : new DefaultHttpContent(bytes))
        .addListener(
            written -> {
              done.run();
              if (!written.isSuccess()) {
                transport.close();
              } else if (isLast) {
                isAnswered = true;
                handler = null;
                resume();
              }
            });
  }
}
