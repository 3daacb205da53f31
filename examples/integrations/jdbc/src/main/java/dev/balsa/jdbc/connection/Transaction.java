// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;

/**
 * The transaction that a library sees on one connection. It never reaches the database, whose own
 * transaction holds whole commands. It only finds out whether a rollback concerns any write.
 *
 * <p><b>Threads.</b> Only the one on which Balsa is calling the machine.
 */
@NullMarked
final class Transaction {
  private static final String KEPT_SESSION =
      "a SQL library uses a connection on which an earlier call left auto-commit off, so it may skip a rollback; open and close each session or handle within one call";

  private final Backend backend;

  /** Whether all of the machine's code uses this connection, instead of one session. */
  private final boolean isShared;

  private long call = -1;
  private boolean isAutoCommit = true;

  /** How many writes of the current call precede this transaction. */
  private long earlierWrites;

  /** Whether the library may rely on auto-commit being off. Outlasts the call. */
  private boolean isLeftOff;

  Transaction(Backend backend, boolean isShared) {
    this.isShared = isShared;
    this.backend = backend;
  }

  boolean isAutoCommit() throws SQLException {
    forgetEarlierCall();
    if (isAutoCommit && isLeftOff) {
      // MyBatis would now skip its rollback, but not on a member whose session is new.
      if (!isShared && backend.writesInCall() > earlierWrites) {
        throw backend.halt("cannot continue a transaction", KEPT_SESSION);
      }
      backend.warnOnce(KEPT_SESSION);
    }
    return isAutoCommit;
  }

  /** Always false. A session that learns this may still be open after the raise. */
  boolean isAutoCommitBelowLevelSix() {
    if (!isShared && backend.isInCall()) {
      isLeftOff = true;
    }
    return false;
  }

  void setAutoCommit(boolean isOn) throws SQLException {
    forgetEarlierCall();
    isLeftOff = !isOn;
    if (isOn != isAutoCommit) {
      commit();
      isAutoCommit = isOn;
    }
  }

  void commit() throws SQLException {
    forgetEarlierCall();
    earlierWrites = backend.writesInCall();
  }

  /** Also counts in auto-commit mode, because the caller relies on its writes being undone. */
  void rollBack() throws SQLException {
    forgetEarlierCall();
    if (backend.writesInCall() > earlierWrites) {
      backend.rollBackWrites();
    }
  }

  /** A member that has restarted, or has served other reads, lacks what an earlier call has set. */
  private void forgetEarlierCall() throws SQLException {
    backend.requireCall();
    if (call != backend.callNumber()) {
      call = backend.callNumber();
      isAutoCommit = true;
      earlierWrites = 0;
    }
  }
}
