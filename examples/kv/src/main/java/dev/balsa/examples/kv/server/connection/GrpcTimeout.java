// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import io.netty.util.AsciiString;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The {@code grpc-timeout} header: an integer and a unit, such as {@code 100m}. */
@NullMarked
public final class GrpcTimeout {
  public static final AsciiString HEADER = AsciiString.cached("grpc-timeout");

  /** gRPC refuses a longer value; etcd's gateway does not. */
  static final int MAX_GRPC_LENGTH = 9;

  private GrpcTimeout() {}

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
