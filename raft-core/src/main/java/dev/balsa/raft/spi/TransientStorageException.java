// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DurableStateMachine}'s database has failed for a local cause that can pass, such as a
 * full disk. Throw it, or an exception that it caused, and the host calls {@link
 * DurableStateMachine#reopenAfterFailure} with back-off.
 *
 * <p>The host does the same for an {@code IOException} with the system's message for a full disk or
 * an exceeded quota, and for any {@code IOException} while the database's disk has less than 1 MiB
 * free. It understands those messages only in English.
 *
 * <p>An exception may only quote such a message from a command. So when an entry fails with one,
 * the host writes and syncs a file of 8 MiB plus the entry's size beside the database. If that
 * succeeds three times in a row, the member halts at the entry, which is never skipped
 * automatically. It keeps retrying if this exception is among the causes, if the commit has failed,
 * or if it has applied the entry before, so that a client may have seen its effect.
 */
@NullMarked
public final class TransientStorageException extends IOException {
  private static final long serialVersionUID = 1;

  /** With a message that names the database and the reason. */
  public TransientStorageException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
