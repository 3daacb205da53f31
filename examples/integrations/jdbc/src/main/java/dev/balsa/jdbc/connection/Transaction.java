// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;

/**
 * The transaction that a library sees on one connection. It never reaches the database, whose own
 * transaction holds whole commands. It only finds out whether a rollback concerns any write.
 *
 * <p><b>Threads.</b> Only while {@link Backend#hasTransactions} is true.
 */
@NullMarked
final class Transaction {
  private final Backend backend;
  private long call = -1;
  private boolean isAutoCommit = true;

  /** How many writes of the current call precede this transaction. */
  private long earlierWrites;

  Transaction(Backend backend) {
    this.backend = backend;
  }

  boolean isAutoCommit() throws SQLException {
    boolean wasAutoCommit = isAutoCommit;
    forgetEarlierCall();
    if (isAutoCommit && !wasAutoCommit) {
      backend.warnOnce(
          "a SQL library uses a connection on which an earlier call turned auto-commit off, so it may skip a rollback; open and close each session or handle within one call");
    }
    return isAutoCommit;
  }

  void setAutoCommit(boolean isOn) throws SQLException {
    forgetEarlierCall();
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
