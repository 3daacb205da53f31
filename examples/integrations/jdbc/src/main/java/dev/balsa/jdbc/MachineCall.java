// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.RejectedException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What one call of the application's code has done, as far as a rollback depends on it. */
@NullMarked
final class MachineCall {
  final long number;
  long writes;

  /** Whether a library has rolled back a transaction with writes. */
  boolean hasRolledBack;

  /** The last failure of a statement. Unless it rejects the command, other members may lack it. */
  @Nullable Throwable localFailure;

  /** Why a restarted member may not have rolled back as this call has; null if it would have. */
  @Nullable String rollbackDoubt;

  MachineCall(long number) {
    this.number = number;
  }

  /** Called when {@code apply} has returned. Its result must not stand if it has rolled back. */
  void requireNoRollback() {
    if (rollbackDoubt != null) {
      throw new IllegalStateException("cannot roll back: " + rollbackDoubt);
    }
    if (!hasRolledBack) {
      return;
    }
    // The other members may have committed, so this one must not answer with a rejection.
    if (localFailure != null) {
      throw new IllegalStateException(
          "apply has rolled back after a statement failed: " + localFailure, localFailure);
    }
    throw RejectedException.of(
        "rolled-back", "a transaction with writes was rolled back, which undoes the whole command");
  }
}
