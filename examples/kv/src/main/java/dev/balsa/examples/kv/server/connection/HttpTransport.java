// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.HttpObject;
import org.jspecify.annotations.NullMarked;

/**
 * What carries HTTP requests, one after another: an HTTP/1 connection, or a stream of an HTTP/2
 * connection. Routes, limits and authentication are above it, and so the same for both.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
public interface HttpTransport {
  /** Serves the requests of one transport. */
  interface Receiver extends ClientConnection.Protocol {
    /** A request's head, or a piece of its body that is valid only during this call. */
    void receive(HttpObject part);

    /** Closes the transport. A request in flight is answered first, unless it may last. */
    void shutDown();

    void onClosed();
  }

  ClientConnection connection();

  /** Queues a response's head, or sends a piece of its body. Completes when the socket has it. */
  ChannelFuture send(HttpObject part);

  /** Applies or lifts back-pressure on the client. */
  void setPaused(boolean paused);

  /** Whether a request is in flight. */
  void setBusy(boolean busy);

  boolean isOpen();

  void close();
}
