// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import org.jspecify.annotations.NullMarked;

/**
 * Computes a delay that doubles with each failure, up to a cap. The caller counts the failures,
 * resets its count after a success, and adds jitter if it needs any.
 *
 * <p><b>Threads.</b> Any; it has no state.
 */
@NullMarked
public final class ExponentialBackoff {
  private ExponentialBackoff() {}

  /**
   * Returns the smaller of {@code max} and {@code initial * 2^doublings}, without overflow.
   *
   * @param initial the first delay, in any unit, such as ticks or milliseconds
   * @param max the cap, in the same unit; so is the result
   * @param doublings 0 for the first delay, 1 for the second, and so on
   * @throws IllegalArgumentException if an argument is negative
   */
  public static long delay(long initial, long max, long doublings) {
    if (initial < 0 || max < 0 || doublings < 0) {
      throw new IllegalArgumentException(
          "a back-off takes no negative value (initial=%s, max=%s, doublings=%s)"
              .formatted(initial, max, doublings));
    }
    // Java takes a shift distance modulo 64.
    int shift = (int) Math.min(doublings, Long.SIZE - 1);
    return initial > (max >> shift) ? max : initial << shift;
  }
}
