// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.remote.common.Failures;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Failure;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One gRPC client's connection. It sees each HTTP/2 frame before gRPC does, because gRPC buffers a
 * whole message before it reports any of it. When memory is scarce, it disconnects a client that
 * holds some and does not move it.
 *
 * <p><b>Threads.</b> Its event loop.
 */
@NullMarked
final class GrpcConnection extends Http2FrameListenerDecorator {
  private static final int SLOW_SECONDS = 5;

  /** Flow control keeps responses well below this, but not trailers and acknowledgements. */
  private static final int MAX_UNWRITTEN_BYTES = 512 << 10;

  /** A further allowance for the trailers of each charged call, whose charge covers it. */
  private static final int TRAILER_BYTES = 1 << 10;

  /**
   * gRPC keeps a call that was refused at its start until the stream closes, outside the budget.
   */
  static final int MAX_UNCHARGED_STREAMS = 128;

  static final String BURST_ADVICE =
      "; for a burst, bound the client's open calls, or set remote.max-calls-per-connection=128";

  private static final Failure TOO_MANY_REFUSED =
      Failures.refused(
          "OVERLOADED",
          "over %s refused calls of this connection are still open; back off%s"
              .formatted(MAX_UNCHARGED_STREAMS, BURST_ADVICE));

  private final ServerConnection connection;
  private final MemoryBudget budget;
  private final GrpcHttp2ConnectionHandler grpc;
  private final Map<Integer, MeteredCall<?, ?>> calls;
  private @Nullable ChannelHandlerContext context;
  private int slowSeconds;

  private GrpcConnection(GrpcHttp2ConnectionHandler grpc, MemoryBudget budget, PortMeters meters) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.budget = budget;
    this.connection = new ServerConnection(budget, meters);
    this.calls = connection.calls;
  }

  /** Puts a connection in front of each handler that gRPC gives to {@code security}. */
  static ProtocolNegotiator negotiator(
      ProtocolNegotiator security, MemoryBudget budget, PortMeters meters) {
    return new ProtocolNegotiator() {
      @Override
      public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        new GrpcConnection(grpc, budget, meters).install();
        return security.newHandler(grpc);
      }

      @Override
      public AsciiString scheme() {
        return security.scheme();
      }

      @Override
      public void close() {
        security.close();
      }
    };
  }

  private void install() {
    grpc.decoder().frameListener(this);
    // Frames are copied out. Otherwise large requests keep growing the buffer for 16 reads.
    grpc.setDiscardAfterReads(1);
    grpc.connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                MeteredCall<?, ?> call = calls.remove(stream.id());
                if (call != null) {
                  call.end();
                }
              }

              @Override
              public void onGoAwaySent(int lastStream, long error, ByteBuf reason) {
                // gRPC gives a reason whenever it closes gracefully.
                if (error == Http2Error.NO_ERROR.code() && !reason.isReadable()) {
                  finishForcedClose();
                }
              }
            });
  }

  /**
   * After a failed keep-alive, gRPC resets the streams, and waits for those frames to be written.
   * It does not flush them, and a silent client's socket may be full anyway.
   */
  private void finishForcedClose() {
    ChannelHandlerContext channel = context;
    if (channel != null) {
      Wire.post(connection.loop(), () -> ServerConnection.disconnect(channel));
    }
  }

  /** Settings are the first frame of every connection. */
  @Override
  public void onSettingsRead(ChannelHandlerContext from, Http2Settings settings)
      throws Http2Exception {
    if (context == null) {
      context = from;
      connection.open(from);
      var timer =
          connection.loop().scheduleWithFixedDelay(() -> onSecond(from), 1, 1, TimeUnit.SECONDS);
      var _ = from.channel().closeFuture().addListener(closed -> timer.cancel(false));
    }
    super.onSettingsRead(from, settings);
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext from,
      int stream,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean isExclusive,
      int padding,
      boolean isLast)
      throws Http2Exception {
    long maxUnwritten = MAX_UNWRITTEN_BYTES + (long) TRAILER_BYTES * calls.size();
    if (from.channel().isActive() && from.channel().bytesBeforeWritable() > maxUnwritten) {
      connection.evict(from, "it starts calls and does not read their responses");
      return;
    }
    if (grpc.connection().numActiveStreams() - calls.size() > MAX_UNCHARGED_STREAMS
        && !calls.containsKey(stream)) {
      refuseWithoutCall(from, stream);
      return;
    }
    connection.beginStart(stream);
    try {
      super.onHeadersRead(from, stream, headers, dependency, weight, isExclusive, padding, isLast);
    } finally {
      connection.endStart();
    }
  }

  /** Answers and closes a new stream before gRPC allocates anything for it. */
  private void refuseWithoutCall(ChannelHandlerContext channel, int stream) {
    connection.meters.onFailure(TOO_MANY_REFUSED);
    StatusRuntimeException error = Failures.toStatus(TOO_MANY_REFUSED);
    Http2Headers response =
        new DefaultHttp2Headers()
            .status("200")
            .set("content-type", "application/grpc")
            .setInt("grpc-status", error.getStatus().getCode().value())
            .set("grpc-message", error.getStatus().getDescription());
    Metadata trailers = Objects.requireNonNull(error.getTrailers());
    for (String name : trailers.keys()) {
      response.set(name, trailers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)));
    }
    var _ = grpc.encoder().writeHeaders(channel, stream, response, 0, true, channel.newPromise());
    reset(channel, stream);
  }

  private void reset(ChannelHandlerContext channel, int stream) {
    var _ = grpc.resetStream(channel, stream, Http2Error.NO_ERROR.code(), channel.newPromise());
    channel.flush();
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext from, int stream, ByteBuf data, int padding, boolean isLast)
      throws Http2Exception {
    MeteredCall<?, ?> call = calls.get(stream);
    if (call == null || !call.admit(data, isLast)) {
      return data.readableBytes() + padding; // dropped
    }
    // A copy, because a small frame would keep the whole buffer of its socket read.
    ByteBuf copy = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(data));
    try {
      return super.onDataRead(from, stream, copy, padding, isLast);
    } finally {
      copy.release();
    }
  }

  private void onSecond(ChannelHandlerContext channel) {
    resetAnsweredStreams(channel);
    connection.forgetRecent();
    calls.values().forEach(call -> call.onSecond.run());
    long waiting = calls.values().stream().mapToLong(MeteredCall::bytesWaitingForClient).sum();
    if (connection.owedBytes <= 0 || waiting <= MemoryBudget.SMALL_BYTES) {
      connection.owedBytes = waiting;
      slowSeconds = 0;
    } else if (++slowSeconds >= SLOW_SECONDS && budget.isScarce()) {
      connection.evict(
          channel,
          "%s bytes have waited for it for %s s, and other clients need the memory (memoryBytes=%s)"
              .formatted(waiting, slowSeconds, budget.capacity));
    }
  }

  /** A client may leave its half of a stream open for ever (RFC 9113, section 8.1). */
  private void resetAnsweredStreams(ChannelHandlerContext channel) {
    Http2Connection http2 = grpc.connection();
    try {
      http2.forEachActiveStream(
          stream -> {
            if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
              reset(channel, stream.id());
            }
            return true;
          });
    } catch (Http2Exception e) {
      grpc.onError(channel, true, e);
    }
  }
}
