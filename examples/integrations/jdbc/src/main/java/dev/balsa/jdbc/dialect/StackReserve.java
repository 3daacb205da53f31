// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;

/**
 * Makes a query that recurses too deeply overflow its stack before a statement, and not inside one.
 * There it could interrupt the initializer of any class of the driver or the JDK, such as
 * SQLException. The JVM never repeats that, so a later command that needs the class would halt.
 *
 * <p>This class must have no static initializer itself.
 */
@NullMarked
public final class StackReserve {
  /**
   * About 32 KiB once compiled, which is enough to load classes inside a statement. Interpreted
   * frames are larger, but still fit into a stack of 256 KiB.
   */
  private static final int FRAMES = 400;

  private StackReserve() {}

  /**
   * Initializes what a row mapper's getter can first need, because a mapper may recurse too, and a
   * check for each getter would slow every query down.
   */
  public static void prepare() {
    SQLException failure = new SQLException();
    try {
      // The first reflective call initializes the JDK's method handles.
      var _ = SQLException.class.getMethod("getErrorCode").invoke(failure);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Throws {@link StackOverflowError} unless the stack has space for a statement. */
  public static void require() {
    var _ = descend(FRAMES, 1, 2, 3, 4, 5, 6, 7, 8);
  }

  /** Each frame must keep its values across the call, so that few calls cover the reserve. */
  private static long descend(
      int frames, long a, long b, long c, long d, long e, long f, long g, long h) {
    return frames == 0
        ? 0
        : descend(frames - 1, a + b, b + c, c + d, d + e, e + f, f + g, g + h, h + a)
            ^ a
            ^ b
            ^ c
            ^ d
            ^ e
            ^ f
            ^ g
            ^ h;
  }
}
