// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DurableStateMachine}'s database has failed for a local cause that can pass, such as a
 * full disk. Throw it, or an exception that it caused, and the host calls {@link
 * DurableStateMachine#reopenAfterFailure} with back-off.
 */
@NullMarked
public final class TransientStorageException extends IOException {
  private static final long serialVersionUID = 1;

  /** With a message that names the database and the reason. */
  public TransientStorageException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
