// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.common.Failures;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why a client's TLS handshake failed, which the client may never learn. Safe for any thread.
 */
@NullMarked
@ChannelHandler.Sharable
final class HandshakeLogger extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteServer.class);

  private long nextWarning = System.nanoTime();

  /** Waits for the first bytes, so that a TCP health check logs nothing. */
  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    SslHandler tls = context.pipeline().get(SslHandler.class);
    if (tls != null) {
      SocketAddress client = context.channel().remoteAddress();
      var unused =
          tls.handshakeFuture()
              .addListener(
                  handshake -> {
                    if (!handshake.isSuccess()) {
                      warn(client, handshake.cause());
                    }
                  });
    }
    context.fireChannelRead(bytes);
    context.pipeline().remove(this);
  }

  private synchronized void warn(SocketAddress client, Throwable cause) {
    if (System.nanoTime() - nextWarning >= 0) {
      nextWarning = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
      LOG.warn(
          "the TLS handshake with client {} failed (logged at most every 10 s): {}",
          client,
          cause instanceof NotSslRecordException
              ? "the client does not use TLS"
              : Failures.oneLine(cause.toString()));
    }
  }
}
