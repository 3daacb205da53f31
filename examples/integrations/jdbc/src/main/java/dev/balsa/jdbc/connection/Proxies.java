// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import dev.balsa.raft.service.RejectedException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Implements JDBC's large interfaces by the few methods that libraries call. */
@NullMarked
final class Proxies {
  private static final Object[] NO_ARGUMENTS = {};

  interface Handler {
    /** Arguments can be null where JDBC allows that. */
    @Nullable Object call(Method method, Object[] arguments) throws SQLException;
  }

  private Proxies() {}

  static <T> T of(Backend backend, Class<T> type, Handler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            Proxies.class.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              try {
                return call(
                    proxy,
                    type,
                    handler,
                    method,
                    Objects.requireNonNullElse(arguments, NO_ARGUMENTS));
              } catch (SQLFeatureNotSupportedException e) {
                backend.onUnsupported(e);
                throw e;
              }
            }));
  }

  /** No proxy can be unwrapped, because the driver's objects run statements unchecked. */
  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  private static @Nullable Object call(
      Object proxy, Class<?> type, Handler handler, Method method, Object[] arguments)
      throws SQLException {
    return switch (method.getName()) {
      case "equals" -> proxy == arguments[0];
      case "hashCode" -> System.identityHashCode(proxy);
      case "toString" -> "Balsa's " + type.getSimpleName();
      case "isWrapperFor" -> false;
      case "unwrap" -> throw unsupported(method);
      case "getWarnings", "clearWarnings" -> null;
      default -> handler.call(method, arguments);
    };
  }

  /** Libraries probe for features, so this rejects the command only if apply fails with it. */
  static SQLException unsupported(Method method) {
    String reason =
        "Balsa's connection does not support %s.%s; use plain statements, and leave transactions to the machine"
            .formatted(method.getDeclaringClass().getSimpleName(), method.getName());
    return unsupported(reason);
  }

  static SQLException unsupported(String reason) {
    return new SQLFeatureNotSupportedException(
        reason, "0A000", RejectedException.of("refused-sql", reason));
  }
}
