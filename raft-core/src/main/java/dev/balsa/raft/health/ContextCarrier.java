// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Carries a caller's trace context to the callbacks of its call, so that the calls which they make
 * stay in its trace.
 *
 * <p><b>Threads.</b> That of the caller.
 */
@NullMarked
public interface ContextCarrier {
  /**
   * Returns a future that ends as {@code call} does, and runs its callbacks in the context that is
   * current now. Without a tracer it returns {@code call}.
   */
  <T extends @Nullable Object> CompletableFuture<T> carryContext(CompletableFuture<T> call);
}
