// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.query;

import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a report's handler from its machine. Sharing the machine's connection with a running
 * command could split the replicas, and its time and version belong to a later state. That is
 * refused on the apply thread too, so that a unit test finds the mistake.
 */
@NullMarked
public final class ReportScope {
  private static final ThreadLocal<Boolean> IS_INSIDE = ThreadLocal.withInitial(() -> false);

  private ReportScope() {}

  public static <T extends @Nullable Object> T run(Supplier<T> handler) {
    IS_INSIDE.set(true);
    try {
      return handler.get();
    } finally {
      IS_INSIDE.set(false);
    }
  }

  public static void requireOutside() {
    if (IS_INSIDE.get()) {
      throw new IllegalStateException(
          "a report must not use its machine; call query, now and version on its SqlReader");
    }
  }
}
