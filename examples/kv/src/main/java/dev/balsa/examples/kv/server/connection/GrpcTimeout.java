// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The {@code grpc-timeout} header: an integer and a unit, such as {@code 100m}. */
@NullMarked
public final class GrpcTimeout {
  public static final AsciiString HEADER = AsciiString.cached("grpc-timeout");

  public static final Status EXPIRED =
      Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

  /** The timeout of a call that has none. */
  static final long NONE = -1;

  /**
   * How long after its deadline a stream is reset. Python's gRPC reports a reset in the millisecond
   * of its deadline as CANCELLED, which callers do not take for a timeout with an unknown outcome.
   */
  static final long RESET_DELAY_NANOS = 20_000_000;

  /** gRPC refuses a longer value; etcd's gateway does not. */
  private static final int MAX_GRPC_LENGTH = 9;

  /** No call is answered this fast. Some clients send 1 ns for a deadline that has passed. */
  private static final long EXPIRED_NANOS = 10_000;

  private GrpcTimeout() {}

  /**
   * The timeout of a gRPC call in nanoseconds, or {@link #NONE}. Of several, the last counts, as in
   * gRPC's server.
   *
   * @throws StatusException if it is malformed or over, where that server would send no status
   */
  static long ofCall(Http2Headers headers) throws StatusException {
    if (headers.get(HEADER) == null) {
      return NONE;
    }
    List<CharSequence> values = headers.getAll(HEADER);
    CharSequence value = values.get(values.size() - 1);
    OptionalLong nanos = value.length() > MAX_GRPC_LENGTH ? OptionalLong.empty() : toNanos(value);
    if (nanos.isEmpty()) {
      throw Status.INTERNAL
          .withDescription(
              "malformed grpc-timeout: give up to 8 digits and a unit, such as 5S or 100m")
          .asException();
    }
    if (nanos.getAsLong() <= EXPIRED_NANOS) {
      throw EXPIRED.asException();
    }
    return nanos.getAsLong();
  }

  /** When to reset the stream of a call with this timeout. */
  static long resetNanos(long timeoutNanos) {
    return Math.min(timeoutNanos, Long.MAX_VALUE - RESET_DELAY_NANOS) + RESET_DELAY_NANOS;
  }

  /** Makes gRPC's server, which obeys the last header, reset the stream at {@link #resetNanos}. */
  static void delayReset(Http2Headers headers, long timeoutNanos) {
    if (timeoutNanos == NONE) {
      return;
    }
    for (char letter : new char[] {'u', 'm', 'S', 'H'}) {
      TimeUnit unit = Objects.requireNonNull(unitOf(letter));
      long roundedUp = unit.convert(resetNanos(timeoutNanos) - 1, TimeUnit.NANOSECONDS) + 1;
      String value = Long.toString(roundedUp) + letter;
      if (value.length() <= MAX_GRPC_LENGTH) {
        headers.add(HEADER, AsciiString.of(value));
        return;
      }
    }
  }

  /** The deadline that the client gave the current call of gRPC's server; null if none. */
  static @Nullable Deadline currentDeadline() {
    Deadline reset = Context.current().getDeadline();
    return reset == null ? null : reset.offset(-RESET_DELAY_NANOS, TimeUnit.NANOSECONDS);
  }

  /** Empty if the value is malformed. */
  public static OptionalLong toNanos(CharSequence value) {
    int last = value.length() - 1;
    TimeUnit unit = last < 1 ? null : unitOf(value.charAt(last));
    try {
      return unit == null
          ? OptionalLong.empty()
          : OptionalLong.of(unit.toNanos(Long.parseLong(value, 0, last, 10)));
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }

  private static @Nullable TimeUnit unitOf(char letter) {
    return switch (letter) {
      case 'n' -> TimeUnit.NANOSECONDS;
      case 'u' -> TimeUnit.MICROSECONDS;
      case 'm' -> TimeUnit.MILLISECONDS;
      case 'S' -> TimeUnit.SECONDS;
      case 'M' -> TimeUnit.MINUTES;
      case 'H' -> TimeUnit.HOURS;
      default -> null;
    };
  }
}
