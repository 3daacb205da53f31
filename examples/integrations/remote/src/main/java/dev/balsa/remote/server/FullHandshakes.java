// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.io.UncheckedIOException;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.NullMarked;

/**
 * Gives each connection a TLS context of its own, so that no session can be resumed. A resumed
 * handshake skips the trust manager: a certificate would outlive its revocation, its expiry and the
 * removal of its CA. The JDK keeps sessions and ticket keys per context, and has no switch for one
 * context that turns both off.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class FullHandshakes extends SslContext {
  /** Builds a new context at each call. */
  interface Factory {
    SslContext create() throws SSLException;
  }

  private final Factory factory;
  private final SslContext first;

  FullHandshakes(Factory factory) throws SSLException {
    this.factory = factory;
    this.first = factory.create();
  }

  private SslContext create() {
    try {
      return factory.create();
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return create().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return create().newEngine(allocator, host, port);
  }

  @Override
  public boolean isClient() {
    return first.isClient();
  }

  @Override
  public List<String> cipherSuites() {
    return first.cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // SslContext requires it
  public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return first.applicationProtocolNegotiator();
  }

  @Override
  public SSLSessionContext sessionContext() {
    return first.sessionContext();
  }
}
