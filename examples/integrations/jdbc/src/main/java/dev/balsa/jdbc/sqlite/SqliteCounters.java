// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Journal;
import dev.balsa.jdbc.dialect.StrictMode;
import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;

/**
 * Makes {@code last_insert_rowid()} and {@code changes()} start each entry at 0, as on a new
 * connection. Only a write can set them, and that costs a quarter of a small command. So it is left
 * out until the connection meets a statement that could see the difference. Not thread-safe.
 */
@NullMarked
final class SqliteCounters {
  private static final String RESET = "REPLACE INTO temp.balsa_reset (rowid) VALUES (0)";

  private final Journal journal;
  private final StrictMode strict;

  /** Whether each entry's first write is preceded by the reset. */
  private boolean resetsFirst;

  /** Whether this entry has written without the reset. */
  private boolean isResetOwed;

  /** Whether the counters still show what preceded this entry. */
  private boolean isLastRowidStale = true;

  private boolean areChangesStale = true;

  SqliteCounters(Journal journal, StrictMode strict) throws SQLException {
    this.journal = journal;
    this.strict = strict;
    journal.run("CREATE TEMP TABLE balsa_reset (unused)");
  }

  void beginEntry() {
    isResetOwed = false;
    isLastRowidStale = true;
    areChangesStale = true;
  }

  /**
   * Called before each statement of an entry.
   *
   * @param isRepeatable for a write, whether the journal will keep it and no cursor is open
   */
  void before(SqliteProgram program, boolean isWrite, boolean isRepeatable) throws SQLException {
    // A row mapper may read the counters, and the transaction cannot be repeated under its cursor.
    boolean canObserve = program.usesLastRowid || program.usesChanges || program.returnsRows;
    if (isResetOwed && (canObserve || !isRepeatable)) {
      resetsFirst = true; // or each entry would repeat the transaction
      isResetOwed = false;
      journal.insertAtMark(RESET, strict);
    }
    if (isLastRowidStale && (isWrite || program.usesLastRowid)) {
      isResetOwed = !resetsFirst && !canObserve && isRepeatable;
      if (!isResetOwed) {
        journal.run(RESET);
      }
      isLastRowidStale = false;
      areChangesStale = true;
    }
    if (areChangesStale && program.usesChanges) {
      journal.run("DELETE FROM temp.balsa_reset WHERE 0");
    }
    areChangesStale &= !isWrite;
  }
}
