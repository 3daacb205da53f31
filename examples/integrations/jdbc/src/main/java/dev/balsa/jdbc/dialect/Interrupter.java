// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.raft.query.QueryGuard;
import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Ends a query's statement inside the database. One for each connection, on its thread. */
@NullMarked
public interface Interrupter {
  /** From now on, statements end if this guard must stop. With null, none is ended. */
  void watch(@Nullable QueryGuard guard);

  /**
   * Stops the guard if this failure of its statement is the query's fault, and not the database's.
   */
  default void onFailure(QueryGuard guard, SQLException failure) {}

  /** Removes what a stopped statement has left. The transaction must hold no writes. */
  default void cleanUp() throws SQLException {}
}
