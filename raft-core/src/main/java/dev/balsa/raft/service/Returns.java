// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Names the result of a command or a query, so that its caller needs no cast.
 *
 * <pre>{@code
 * record Place(String customer, long cents) implements Command, Returns<Command, Order> {}
 *
 * Order order = orders.call(new Place("zoe", 1200)).get();
 * }</pre>
 *
 * <p>It is optional and changes no bytes, so you can add it to the records of a running service.
 * The test kit fails if {@code apply} returns another type. In production the command stays
 * applied, and only its call fails, with the reason {@code RESULT_UNREADABLE}. A null result fits
 * every type.
 *
 * <p><b>Threads.</b> The static methods are safe for any thread.
 *
 * @param <C> the service's type of commands, or of queries, which the record must also implement
 * @param <T> the record's result: the service's type of results or answers, or a subtype of it
 */
@NullMarked
public interface Returns<C, T> {
  /** The class that a command or query declares as {@code T}; {@code Object} if it has none. */
  static Class<?> resultTypeOf(Class<?> request) {
    return DeclaredResults.typeOf(request);
  }

  /**
   * Gives a result its declared type, after a call that has no typed form, as in an ordered
   * session.
   *
   * @throws ClassCastException if the result has another class
   */
  @SuppressWarnings({"unchecked", "NullAway"}) // checked here, and null only if the result is
  static <T> T cast(Returns<?, T> request, @Nullable Object result) {
    Class<?> declared = resultTypeOf(request.getClass());
    if (result != null && !declared.isInstance(result)) {
      throw new ClassCastException(
          "%s declares the result %s, and the service returned %s; correct its Returns or the service"
              .formatted(
                  request.getClass().getName(), declared.getName(), result.getClass().getName()));
    }
    return (T) result;
  }
}
