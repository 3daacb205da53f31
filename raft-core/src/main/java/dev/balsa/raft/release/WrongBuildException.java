// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.release;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A member refuses its own build. A restart with the same build and settings fails again. */
@NullMarked
public final class WrongBuildException extends IOException {
  /** Supervisors do not restart a process that ends with it. */
  public static final int EXIT_STATUS = 5;

  private static final long serialVersionUID = 1;

  public WrongBuildException(String message) {
    super(message);
  }

  public WrongBuildException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Whether this failure or one of its causes is such a refusal. */
  public static boolean isCauseOf(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof WrongBuildException) {
        return true;
      }
    }
    return false;
  }
}
