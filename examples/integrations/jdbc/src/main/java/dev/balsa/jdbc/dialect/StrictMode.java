// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What one connection does to keep SQL deterministic once its group is strict. A refusal is a
 * {@link Violation.Found}. Stored commands depend on these rules, so a new one needs a new group
 * setting.
 */
@NullMarked
public interface StrictMode extends AutoCloseable {
  /** Checks and runs a statement of the application. It adds a write to the journal. */
  <T> T run(
      ParsedStatement statement,
      @Nullable Object[] values,
      SqlClock clock,
      Sql.Execution<T> execution)
      throws SQLException;

  /** Before the journal repeats a write. */
  void beforeRepeat(SqlClock clock) throws SQLException;

  /** Before a command or {@code onTime}, and after one was undone. */
  default void beginEntry(boolean isAfterUndo) {}

  /** Called before the first statement, and after each raise of the group's feature level. */
  default void onFeatureLevel(int level) throws SQLException {}

  /** Checks the constraints that the database would check only at the end of the batch. */
  default void checkDeferred() throws SQLException {}

  /** Keeps a count of violations that no row bears out from halting the group after a timer. */
  default void clearMiscount() throws SQLException {}

  @Override
  default void close() {}
}
