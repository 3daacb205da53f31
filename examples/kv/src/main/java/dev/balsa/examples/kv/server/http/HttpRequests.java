// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.server.connection.ClientConnection;
import dev.balsa.examples.kv.server.connection.HttpTransport;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.ArrayDeque;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one {@link HttpTransport}. They are served one at a time, in order; what arrives
 * early waits here, charged to the connection, and pauses the transport.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
final class HttpRequests implements HttpTransport.Receiver {
  private static final int MAX_WAITING_PARTS = 4_096;

  /** The objects of one waiting part, or of one of its headers. */
  private static final int PART_BYTES = 96;

  /** Only reading shows that a client has gone, so a lasting call reads this far ahead. */
  private static final int READ_AHEAD_BYTES = 4_096;

  /** A request's head or a piece of its body, and what the connection is charged for it. */
  private record Part(HttpObject content, long bytes) {}

  private final HttpRoutes routes;
  private final HttpTransport transport;
  private final ClientConnection connection;
  private final ArrayDeque<Part> waiting = new ArrayDeque<>();
  private long waitingBytes;
  private @Nullable Exchange current;
  private long currentBytes;

  /** Why further input is discarded; null while it is not. */
  private @Nullable Status cutOff;

  /** Whether the connection ends after the current response. */
  private boolean isEnding;

  HttpRequests(HttpRoutes routes, HttpTransport transport) {
    this.routes = routes;
    this.transport = transport;
    connection = transport.connection();
  }

  @Override
  public void receive(HttpObject part) {
    if (cutOff == null && transport.isOpen()) {
      add(part);
      advance();
    }
  }

  private void add(HttpObject part) {
    if (part.decoderResult().isFailure()) {
      cutOff = Status.INVALID_ARGUMENT.withDescription("malformed HTTP request");
      if (!(part instanceof HttpRequest)) {
        return;
      }
    }
    long bytes = PART_BYTES;
    if (part instanceof HttpRequest head) {
      bytes += head.uri().length() + head.method().name().length();
      for (Map.Entry<String, String> header : head.headers()) {
        bytes += PART_BYTES + header.getKey().length() + header.getValue().length();
      }
    } else {
      bytes += ((HttpContent) part).content().readableBytes();
    }
    if (waiting.size() >= MAX_WAITING_PARTS || !connection.requests.tryCharge(bytes)) {
      // A client that pipelines sends again what was not answered when the connection closed.
      cutOff = KvError.TOO_MANY_REQUESTS.status();
      return;
    }
    waitingBytes += bytes;
    waiting.add(new Part(part instanceof HttpRequest ? part : onHeap((HttpContent) part), bytes));
  }

  /** A slice of a few bytes would keep the socket's whole read buffer in direct memory. */
  private static HttpContent onHeap(HttpContent part) {
    ByteBuf copy = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(part.content()));
    return part instanceof LastHttpContent
        ? new DefaultLastHttpContent(copy)
        : new DefaultHttpContent(copy);
  }

  private void advance() {
    while (transport.isOpen()) {
      Exchange exchange = current;
      if (exchange == null) {
        if (waiting.isEmpty()) {
          if (cutOff != null) {
            transport.close();
          }
          break;
        }
        begin();
      } else if (exchange.isAnswered() && (isEnding || exchange.mustClose())) {
        transport.close();
        return;
      } else if (!exchange.isBodyOver()) {
        if (!feed(exchange)) {
          break;
        }
      } else if (exchange.isAnswered()) {
        endCurrent();
      } else {
        break;
      }
    }
    transport.setPaused(shouldPause());
  }

  private void begin() {
    Part head = waiting.remove();
    waitingBytes -= head.bytes;
    currentBytes = head.bytes;
    // Not by a call: a thousand requests in one read would nest as deep.
    Runnable resume = () -> connection.execute(this::advance);
    current = new Exchange(transport, (HttpRequest) head.content, head.bytes, resume);
    transport.setBusy(true);
    routes.serve(current);
  }

  /** Hands on the next piece of the body. Returns false if there is none, or it has to wait. */
  private boolean feed(Exchange exchange) {
    Part part = waiting.peek();
    if (part == null || part.content instanceof HttpRequest) {
      if (cutOff != null) {
        exchange.cutOff(cutOff);
      }
      return cutOff != null;
    }
    if (!exchange.offer((HttpContent) part.content)) {
      return false;
    }
    waiting.remove();
    waitingBytes -= part.bytes;
    connection.requests.release(part.bytes);
    return true;
  }

  private boolean shouldPause() {
    if (current == null) {
      return false;
    }
    return current.isLasting()
        ? waitingBytes > READ_AHEAD_BYTES
        : current.isBodyOver() || !waiting.isEmpty();
  }

  private void endCurrent() {
    connection.requests.release(currentBytes);
    currentBytes = 0;
    current = null;
    transport.setBusy(false);
  }

  @Override
  public boolean isTransferring() {
    return current != null && current.isTransferring();
  }

  @Override
  public void wake() {
    if (current != null) {
      current.wake();
    }
  }

  @Override
  public void shutDown() {
    if (current == null || current.isAnswered() || current.isLasting()) {
      transport.close();
    } else {
      isEnding = true;
    }
  }

  @Override
  public void onClosed() {
    if (current != null) {
      current.abandon();
      endCurrent();
    }
    waiting.clear();
    connection.requests.release(waitingBytes);
    waitingBytes = 0;
  }
}
