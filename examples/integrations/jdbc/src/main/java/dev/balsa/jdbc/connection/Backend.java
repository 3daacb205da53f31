// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import java.lang.reflect.Method;
import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the JDBC objects of this package need from their machine. Not part of the API. */
@NullMarked
public interface Backend {
  /**
   * The outcome of one statement.
   *
   * @param rows null unless the statement returns rows
   * @param count how many rows it has changed; -1 for a query
   */
  record Result(@Nullable Rows rows, int count, Rows keys) {}

  /** False for SQLite. */
  boolean isH2();

  /** Whether Balsa is calling the machine on this thread. */
  boolean isInCall();

  /**
   * Returns the index of the entry that is being applied, or 0 in a read.
   *
   * @throws SQLException unless Balsa is calling the machine on this thread
   */
  long requireCall() throws SQLException;

  /** Fails a read whose stack is nearly full, before it can initialize a class. */
  void requireStack();

  /**
   * Whether Balsa is calling the machine on this thread, and that call may use transactions. One
   * that applies a log entry needs feature level 6.
   */
  boolean hasTransactions();

  /** Differs for each call of the machine. */
  long callNumber();

  /** How many writes the current call has run, through any connection or {@code update}. */
  long writesInCall();

  /** Rejects the command if {@code apply} returns. Outside a command, it halts this member. */
  void rollBackWrites() throws SQLException;

  /** Logs a fixed text, unless the machine has done so before or is not being called. */
  void warnOnce(String text);

  /** Whether a command is running, at feature level 9 or above. */
  boolean refusesDoubts();

  /** Rejects the running command, and returns what to throw. */
  SQLException rejection(String reason);

  /**
   * Checks and runs one statement.
   *
   * @param keys the generated keys to return: null for none, the names or indexes of their columns,
   *     or any other object for the database's choice
   */
  Result execute(String text, @Nullable Object[] parameters, @Nullable Object keys, int maxRows)
      throws SQLException;

  /** Calls a getter of ResultSet on a row that has this value in its only column, "v". */
  @Nullable Object convert(Object value, Method getter, @Nullable Object[] arguments)
      throws SQLException;

  /** Returns the exception to throw. The command is rejected even if that is caught. */
  SQLException refuse(String reason);

  /** Throws unless a Timestamp, Date or Time without a Calendar may be bound, as one in UTC. */
  void checkJdbcDate() throws SQLException;

  /** Returns the exception to throw. This member halts even if {@code apply} catches that. */
  SQLException halt(String what, String reason);

  /** Halts this member if {@code apply} returns a result. Outside a command, it halts at once. */
  void haltUnlessRejected(String reason) throws SQLException;

  /** A JDBC method is about to throw this because it is not supported. Called on any thread. */
  void onUnsupported(SQLException failure);
}
