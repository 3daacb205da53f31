// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Interrupter;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.raft.query.QueryGuard;
import java.io.File;
import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the statements of queries on one connection, so that their guard can stop them. A row mapper
 * may run further statements. Not thread-safe.
 */
@NullMarked
final class GuardedStatements {
  interface Work<T> {
    T run() throws SQLException;
  }

  final Interrupter interrupter;

  /** The guard of the innermost running statement; null if that must not be stopped. */
  private @Nullable QueryGuard watched;

  private int running;
  private boolean wasStopped;

  /** {@code growing} is the directory of a WAL that grows while these statements run, if any. */
  GuardedStatements(Dialect database, Sql sql, @Nullable File growing) throws SQLException {
    interrupter = database.interrupter(sql, growing);
  }

  boolean isIdle() {
    return running == 0;
  }

  /** A write is never stopped, nor what runs inside it: SQLite would roll its transaction back. */
  <T> T run(QueryGuard guard, boolean isWrite, Work<T> statement) throws SQLException {
    guard.onStep();
    QueryGuard outer = watched;
    boolean isStoppable = !isWrite && (isIdle() || outer != null);
    watch(isStoppable ? guard : null);
    running++;
    try {
      T result = statement.run();
      guard.requireNotStopped();
      return result;
    } catch (SQLException e) {
      if (isStoppable) {
        interrupter.onFailure(guard, e);
        guard.requireNotStopped(); // a virtual table can report the stop as corruption
      }
      throw e;
    } finally {
      running--;
      watch(outer);
      wasStopped |= isStoppable && guard.isStopped();
    }
  }

  private void watch(@Nullable QueryGuard guard) {
    watched = guard;
    interrupter.watch(guard);
  }

  /** Called after each statement, so that no command meets what a stopped one has left. */
  void maybeCleanUp() throws SQLException {
    if (takeStop()) {
      interrupter.cleanUp();
    }
  }

  /** Whether a stopped statement has ended since the last call, with all around it. */
  boolean takeStop() {
    boolean isDue = wasStopped && isIdle();
    wasStopped &= !isDue;
    return isDue;
  }
}
