// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.port;

import dev.balsa.raft.load.Source;
import dev.balsa.raft.service.TypedClient;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.jspecify.annotations.NullMarked;

/**
 * Makes views of a {@link TypedClient} for a port, whose remote client does the retrying. The
 * client's method for that is not public, because its argument is of a type that is not exported.
 */
@NullMarked
public final class PortAttempts {
  private static final MethodHandle FROM = findFrom();

  private PortAttempts() {}

  private static MethodHandle findFrom() {
    try {
      return MethodHandles.privateLookupIn(TypedClient.class, MethodHandles.lookup())
          .findVirtual(
              TypedClient.class, "from", MethodType.methodType(TypedClient.class, Source.class));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("TypedClient has no method from(Source)", e);
    }
  }

  /** A view that makes one attempt for this source, and counts no call. For any thread. */
  @SuppressWarnings("unchecked") // the view has the client's types
  public static <C, R> TypedClient<C, R> of(TypedClient<C, R> client, Source source) {
    try {
      return (TypedClient<C, R>) FROM.invokeExact(client, source);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new LinkageError("TypedClient.from declares no checked exception", e);
    }
  }
}
