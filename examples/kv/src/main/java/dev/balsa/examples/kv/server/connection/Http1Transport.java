// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1 connection.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
public final class Http1Transport extends ChannelDuplexHandler implements HttpTransport {
  private final ClientConnection connection;
  private final Receiver receiver;
  private @Nullable ChannelHandlerContext context;

  /** A handler that puts its own codec before itself. */
  public Http1Transport(ClientConnection connection, Function<HttpTransport, Receiver> http) {
    this.connection = connection;
    receiver = http.apply(this);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    added
        .pipeline()
        .addBefore(added.name(), null, new MeteredDecoder())
        .addBefore(added.name(), null, new HttpResponseEncoder());
    connection.speak(receiver);
  }

  @Override
  public void channelRead(ChannelHandlerContext channel, Object message) {
    try {
      if (message instanceof HttpObject part) {
        receiver.receive(part);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext channel) {
    receiver.onClosed();
    channel.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext channel, Throwable cause) {
    close();
  }

  /** The server shuts down. */
  @Override
  public void close(ChannelHandlerContext channel, ChannelPromise promise) {
    channel.channel().closeFuture().addListener(closed -> promise.trySuccess());
    receiver.shutDown();
  }

  @Override
  public void close() {
    var _ = Objects.requireNonNull(context).close();
  }

  @Override
  public ClientConnection connection() {
    return connection;
  }

  @Override
  public ChannelFuture send(HttpObject part) {
    ChannelHandlerContext out = Objects.requireNonNull(context);
    return part instanceof HttpContent ? out.writeAndFlush(part) : out.write(part);
  }

  @Override
  public void setPaused(boolean paused) {
    connection.setPaused(paused);
  }

  @Override
  public void setBusy(boolean busy) {
    connection.setBusy(busy);
  }

  @Override
  public boolean isOpen() {
    return connection.channel().isActive();
  }

  /** Charges headers while they arrive, because a client need never finish them. */
  private final class MeteredDecoder extends HttpRequestDecoder {
    /** The objects of one header, as bytes of input. */
    private static final int BYTES_PER_FIELD = 64;

    /** Decoded and not yet passed on. */
    private long heldBytes;

    MeteredDecoder() {
      super(
          new HttpDecoderConfig()
              .setMaxInitialLineLength(ClientConnection.MAX_HEADER_BYTES)
              .setMaxHeaderSize(ClientConnection.MAX_HEADER_BYTES));
    }

    @Override
    protected AsciiString splitHeaderName(byte[] line, int start, int length) {
      heldBytes += BYTES_PER_FIELD;
      return super.splitHeaderName(line, start, length);
    }

    @Override
    protected void decode(ChannelHandlerContext channel, ByteBuf in, List<Object> out)
        throws Exception {
      int start = in.readerIndex();
      super.decode(channel, in, out);
      int consumed = in.readerIndex() - start;
      heldBytes += consumed;
      connection.reserveHeaders(heldBytes + (consumed == 0 ? in.readableBytes() : 0));
      if (!out.isEmpty()) {
        heldBytes = 0;
      }
    }
  }
}
