// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import io.grpc.netty.NettyServerBuilder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps gRPC from logging a stack trace whenever a client leaves before it has read a response.
 * This jar's gRPC is relocated, so the loggers of an application's own gRPC are not affected.
 */
@NullMarked
final class GrpcLog {
  /** A logger without a strong reference would be collected, and lose its filter. */
  private static final Logger HANDLER =
      Logger.getLogger(NettyServerBuilder.class.getPackageName() + ".NettyServerHandler");

  private GrpcLog() {}

  static void ignoreClosedStreams() {
    HANDLER.setFilter(entry -> !isAboutClosedStream(entry));
  }

  private static boolean isAboutClosedStream(LogRecord entry) {
    return entry.getThrown() instanceof Http2Exception e && e.error() == Http2Error.STREAM_CLOSED;
  }
}
