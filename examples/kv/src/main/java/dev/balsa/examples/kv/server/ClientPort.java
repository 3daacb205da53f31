// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.connection.AdmissionHandler;
import dev.balsa.examples.kv.server.connection.ClientConnection;
import dev.balsa.examples.kv.server.connection.ProtocolSwitch;
import dev.balsa.examples.kv.server.connection.ProtocolSwitch.Protocol;
import dev.balsa.examples.kv.server.grpc.Door;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.examples.kv.settings.ServerOptions;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The server that clients talk to: gRPC, and a little HTTP. */
final class ClientPort implements AutoCloseable {
  private static final int FLOW_CONTROL_WINDOW_BYTES = 1 << 20;
  private static final int GOODBYE_SECONDS = 2;

  /** One for each socket, because gRPC gives all sockets of a server the same type and TLS. */
  private final List<Server> servers = new ArrayList<>();

  private final ProtocolSwitch protocols;

  private ClientPort(ProtocolSwitch protocols) {
    this.protocols = protocols;
  }

  /**
   * Starts to serve.
   *
   * @param loops run the calls themselves, so a few serve all connections
   * @throws StartException if an address is unknown or cannot be bound
   */
  static ClientPort open(
      EventLoopGroup loops,
      MemberConfig config,
      Limits limits,
      SslContext tls,
      Door door,
      ProtocolSwitch protocols,
      ServerStreamTracer.Factory tracer,
      List<BindableService> services)
      throws StartException {
    List<Listener> http = Listener.allOf("--listen-client-http-urls", config.options().httpUrls());
    List<Listener> all =
        new ArrayList<>(Listener.allOf("--listen-client-urls", config.listenClientUrls()));
    all.addAll(http);
    Set<Protocol> onClientUrls = http.isEmpty() ? Set.of(Protocol.values()) : Set.of(Protocol.GRPC);
    ClientPort port = new ClientPort(protocols);
    for (Listener listener : all) {
      Set<Protocol> served = http.contains(listener) ? Set.of(Protocol.HTTP) : onClientUrls;
      NettyServerBuilder builder =
          builder(listener, limits, config.options().keepAlive())
              .bossEventLoopGroup(loops)
              .workerEventLoopGroup(loops)
              .protocolNegotiator(protocols.forSocket(listener.tls(tls), served))
              .addStreamTracerFactory(tracer);
      for (BindableService service : services) {
        builder.addService(guard(service, door));
      }
      Server server = builder.build();
      port.servers.add(server);
      try {
        server.start();
      } catch (IOException e) {
        port.close();
        throw listener.cannotBind(
            "cannot listen for clients on", e.getCause() == null ? e : e.getCause());
      }
    }
    return port;
  }

  private static NettyServerBuilder builder(
      Listener listener, Limits limits, ServerOptions.KeepAlive keepAlive) {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(listener.address())
            .channelType(listener.channelType())
            .directExecutor()
            // Stock clients ping every ten seconds; gRPC's own default would cut them off for that.
            .permitKeepAliveTime(keepAlive.minTime().toNanos(), TimeUnit.NANOSECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxConcurrentCallsPerConnection(limits.maxConcurrentStreams())
            .maxInboundMessageSize(limits.maxMessageBytes())
            .maxInboundMetadataSize(ClientConnection.MAX_HEADER_BYTES)
            .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES);
    if (keepAlive.interval().isZero() || keepAlive.timeout().isZero()) {
      builder.keepAliveTime(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    } else {
      builder
          .keepAliveTime(keepAlive.interval().toNanos(), TimeUnit.NANOSECONDS)
          .keepAliveTimeout(keepAlive.timeout().toNanos(), TimeUnit.NANOSECONDS);
    }
    // Netty would warn at each connection that a unix socket has no such option.
    return listener.url().socket() == null
        ? builder
        : builder.withChildOption(ChannelOption.SO_KEEPALIVE, null);
  }

  /** The service as clients reach it, over gRPC or the JSON gateway. */
  static ServerServiceDefinition guard(BindableService service, Door door) {
    return AdmissionHandler.guard(ServerInterceptors.intercept(service, door));
  }

  /** The port of the first address, which is of interest if any free one was asked for. */
  int port() {
    return servers.get(0).getPort();
  }

  /** Takes no more connections, and tells those that there are to go elsewhere with new calls. */
  void beginToClose() {
    servers.forEach(Server::shutdown);
  }

  /**
   * Takes no more calls, gives those in flight a moment, and then closes their sockets.
   *
   * <p>Never {@link Server#shutdownNow}: it resets streams with CANCEL, and etcd's Go client
   * retries every call that ends as CANCELLED, even a write that may have been applied. A lost
   * connection is UNAVAILABLE, on which it retries no write.
   */
  @Override
  public void close() {
    beginToClose();
    try {
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(GOODBYE_SECONDS);
      for (Server server : servers) {
        server.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    protocols.disconnectAll();
  }
}
