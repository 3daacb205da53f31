// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.time.Instant;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the clock of a statement shows in strict mode.
 *
 * @param millis the replicated time; 0 if the group has none
 * @param mustAgree whether the statement may change the state, so that all members must see the
 *     same
 * @param allowsSharedFunctions whether a date function may read the clock in a statement that also
 *     evaluates it for an index, a CHECK or a generated column; from feature level 4
 */
@NullMarked
public record SqlClock(long millis, boolean mustAgree, boolean allowsSharedFunctions) {
  public static final SqlClock LOCAL = new SqlClock(0, false, false);

  /** Null if the statement must not read the clock. */
  public @Nullable Instant read() {
    if (millis != 0) {
      return Instant.ofEpochMilli(millis);
    }
    return mustAgree ? null : Instant.now();
  }
}
