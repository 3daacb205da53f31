// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets HTTP/2 and HTTP/1.1 share the client port, as etcd does: the first three bytes of a
 * connection tell which it is.
 */
public final class ProtocolSwitch implements InternalProtocolNegotiator.ProtocolNegotiator {
  private static final Logger log = LoggerFactory.getLogger(ProtocolSwitch.class);

  /** How a connection begins that speaks HTTP/2. */
  private static final int HTTP_2 = 'P' << 16 | 'R' << 8 | 'I';

  private static final int SIGNATURE_BYTES = 3;

  private final InternalProtocolNegotiator.ProtocolNegotiator plaintext =
      InternalProtocolNegotiators.serverPlaintext();
  private final Function<ByteBufAllocator, ChannelHandler> tls;
  private final Set<Protocol> served;
  private final ClientConnections.Port port;
  private final Function<HttpTransport, HttpTransport.Receiver> http;
  private final DirectMethods direct;
  private final LogThrottle garbage = new LogThrottle();

  /** What a port may serve. */
  public enum Protocol {
    GRPC,
    HTTP
  }

  /**
   * Makes a switch.
   *
   * @param tls for what comes before either; null without TLS
   * @param http makes the handler of HTTP requests for one HTTP/1 connection or HTTP/2 stream
   * @param direct the methods whose calls may bypass gRPC's server
   */
  public ProtocolSwitch(
      SslContext tls,
      ClientConnections.Port port,
      Function<HttpTransport, HttpTransport.Receiver> http,
      DirectMethods direct) {
    this(tls == null ? null : tls::newHandler, Set.of(Protocol.values()), port, http, direct);
  }

  private ProtocolSwitch(
      Function<ByteBufAllocator, ChannelHandler> tls,
      Set<Protocol> served,
      ClientConnections.Port port,
      Function<HttpTransport, HttpTransport.Receiver> http,
      DirectMethods direct) {
    this.direct = direct;
    this.served = served;
    this.port = port;
    this.tls = tls;
    this.http = http;
  }

  /**
   * The switch for one socket.
   *
   * @param tls makes the TLS handler of a connection; null without TLS
   */
  public ProtocolSwitch forSocket(
      Function<ByteBufAllocator, ChannelHandler> tls, Set<Protocol> served) {
    return new ProtocolSwitch(tls, served, port, http, direct);
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new Peek(grpc);
  }

  @Override
  public AsciiString scheme() {
    return plaintext.scheme();
  }

  @Override
  public void close() {
    plaintext.close();
  }

  /** Closes every socket without resetting its streams. */
  public void disconnectAll() {
    port.all().forEach(ClientConnection::disconnect);
  }

  /**
   * gRPC never sees a handshake on an HTTP/1 connection, and after two minutes writes a command to
   * the channel that would close it, watches and all. Responses start nearer to the socket.
   */
  private static final class IgnoreHandshakeTimeout extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext context, Object command, ChannelPromise promise) {
      promise.trySuccess();
    }
  }

  private final class Peek extends ByteToMessageDecoder {
    private final GrpcHttp2ConnectionHandler grpc;

    /** gRPC starts its negotiation by one event; whoever really negotiates must get it. */
    private Object negotiation;

    private ClientConnection connection;

    Peek(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      connection = port.accept(context.channel());
      if (tls != null) {
        context.pipeline().addBefore(context.name(), null, tls.apply(context.alloc()));
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
      if (event instanceof ProtocolNegotiationEvent) {
        negotiation = event;
      } else {
        super.userEventTriggered(context, event);
      }
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.readableBytes() < SIGNATURE_BYTES) {
        return;
      }
      int signature = in.getUnsignedMedium(in.readerIndex());
      if (signature != HTTP_2 && !served.contains(Protocol.HTTP)) {
        in.skipBytes(in.readableBytes());
        logGarbage(
            context, "uses the wrong port: --listen-client-http-urls separates HTTP/1.1 from gRPC");
        context.close();
      } else if (signature == HTTP_2) {
        context.pipeline().addAfter(context.name(), null, plaintext.newHandler(grpc));
        context.fireUserEventTriggered(withAttributes(context));
        context.pipeline().addAfter(context.name(), null, new FrameFilter(connection, grpc));
        // What was read so far goes on to the next handler.
        context.pipeline().remove(this);
      } else if (isHttpMethod(signature)) {
        context
            .pipeline()
            .addAfter(context.name(), "http", new Http1Transport(connection, http))
            .addLast(new IgnoreHandshakeTimeout())
            .remove(this);
      } else {
        in.skipBytes(in.readableBytes());
        logGarbage(
            context,
            tls == null
                ? "speaks neither gRPC nor HTTP; this is the client port, without TLS"
                : "speaks neither gRPC nor HTTP; this is the client port");
        context.close();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
      if (cause.getCause() instanceof SSLException failure) {
        // Such as a client without a certificate where it needs one. The handshake has told it.
        logGarbage(context, "did not agree on TLS: " + failure.getMessage());
        context.close();
      } else {
        super.exceptionCaught(context, cause);
      }
    }

    /** Gives calls their connection, and the client's certificate, which may say who it is. */
    private Object withAttributes(ChannelHandlerContext context) {
      ProtocolNegotiationEvent event = (ProtocolNegotiationEvent) negotiation;
      Attributes.Builder attributes =
          InternalProtocolNegotiationEvent.getAttributes(event).toBuilder();
      SslHandler secured = context.pipeline().get(SslHandler.class);
      if (secured != null) {
        attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, secured.engine().getSession());
      }
      return InternalProtocolNegotiationEvent.withAttributes(
          event, GrpcStreams.install(connection, grpc, direct, http, served, attributes.build()));
    }

    private boolean isHttpMethod(int signature) {
      return switch (signature) {
        case 'G' << 16 | 'E' << 8 | 'T',
            'H' << 16 | 'E' << 8 | 'A',
            'P' << 16 | 'O' << 8 | 'S',
            'P' << 16 | 'U' << 8 | 'T',
            'P' << 16 | 'A' << 8 | 'T',
            'D' << 16 | 'E' << 8 | 'L',
            'O' << 16 | 'P' << 8 | 'T' ->
            true;
        default -> false;
      };
    }

    private void logGarbage(ChannelHandlerContext context, String problem) {
      if (garbage.admits()) {
        // TLS errors quote names that the client chose, which must not forge a log line.
        log.warn(
            "closed a connection from {}, which {}",
            context.channel().remoteAddress(),
            problem.replaceAll("\\p{Cc}", "?"));
      }
    }
  }
}
