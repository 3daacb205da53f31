// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.connection.ClientConnection;
import dev.balsa.examples.kv.server.connection.ClientConnections;
import dev.balsa.examples.kv.server.connection.Http1Transport;
import dev.balsa.examples.kv.server.connection.HttpTransport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;

/** Serves what the client port answers to plain HTTP on addresses of its own, for monitoring. */
final class MetricsPort implements AutoCloseable {
  private static final String FLAG = "--listen-metrics-urls";

  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("kv-metrics", true), NioIoHandler.newFactory());

  private MetricsPort() {}

  /**
   * Starts to serve; does nothing if there is no address.
   *
   * @param tls for those of the addresses that have TLS
   * @param http makes the handler of requests for one connection
   * @throws StartException if an address is unknown or cannot be bound
   */
  static MetricsPort open(
      List<String> urls,
      SslContext tls,
      ClientConnections.Port connections,
      Function<HttpTransport, HttpTransport.Receiver> http)
      throws StartException {
    MetricsPort port = new MetricsPort();
    try {
      for (Listener listener : Listener.allOf(FLAG, urls)) {
        port.bind(
            listener, listener.tls(tls == null ? null : withoutHttp2(tls)), connections, http);
      }
      return port;
    } catch (StartException e) {
      port.close();
      throw e;
    }
  }

  /** The client port's TLS would negotiate HTTP/2, which this port does not speak. */
  private static SslContext withoutHttp2(SslContext tls) {
    return new DelegatingSslContext(tls) {
      @Override
      protected void initEngine(SSLEngine engine) {
        engine.setHandshakeApplicationProtocolSelector(
            (unused, offered) -> offered.contains("http/1.1") ? "http/1.1" : "");
      }
    };
  }

  private void bind(
      Listener listener,
      Function<ByteBufAllocator, ChannelHandler> tls,
      ClientConnections.Port connections,
      Function<HttpTransport, HttpTransport.Receiver> http)
      throws StartException {
    ServerBootstrap server =
        new ServerBootstrap()
            .group(loop)
            .channel(listener.channelType())
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    ClientConnection connection = connections.accept(channel);
                    if (tls != null) {
                      channel.pipeline().addLast(tls.apply(channel.alloc()));
                    }
                    channel.pipeline().addLast(new Http1Transport(connection, http));
                  }
                });
    var bound = server.bind(listener.address()).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw listener.cannotBind("cannot listen on", bound.cause());
    }
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
