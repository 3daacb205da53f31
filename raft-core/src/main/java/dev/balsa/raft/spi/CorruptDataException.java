// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An entry's data or a snapshot is corrupt or unreadable, and can be replaced. The engine remains
 * usable. Thrown only by storage that was {@linkplain LogDirectory#withRepair opened for repair}.
 *
 * <p>A {@link DurableStateMachine} throws it, or an exception that it caused, if its database or a
 * checkpoint is corrupt.
 */
@NullMarked
public final class CorruptDataException extends IOException {
  private static final long serialVersionUID = 1;

  /** With a message that names the file and the reason. */
  public CorruptDataException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
