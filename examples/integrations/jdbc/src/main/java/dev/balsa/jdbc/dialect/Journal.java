// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.io.IOException;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The writes of the open transaction, with which the last command can be undone: roll back, and run
 * the earlier writes again. A savepoint per command would copy every page that the command touches,
 * and would not survive SQLite's OR ROLLBACK. Not thread-safe.
 */
@NullMarked
public final class Journal {
  private static final long MAX_BYTES = 32 << 20;

  /** The work that an undo repeats at most in a transaction of the usual length. */
  private static final long SAVE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Write(String text, @Nullable Object[] values, SqlClock clock) {}

  private final Dialect database;
  private final Sql sql;
  private final List<Write> writes = new ArrayList<>();
  private long bytes;

  /** How many of the writes precede the savepoint; -1 without one. */
  private int saved = -1;

  /** Whether the writes go back to the start of the transaction. */
  private boolean isComplete = true;

  /** Whether an undo has lost the savepoint, so that the next may repeat every write again. */
  private boolean hasLostSavepoint;

  /** Whether a ROLLBACK clause has ever discarded a savepoint of this connection. */
  private boolean hasEverLostSavepoint;

  /** Whether any command on this connection has been undone by repeating the others. */
  private boolean hasUndone;

  /** When the first write ran that no savepoint covers. */
  private long unsavedNanos = System.nanoTime();

  private int writesAtMark;
  private long bytesAtMark;

  public Journal(Dialect database, Sql sql) {
    this.database = database;
    this.sql = sql;
  }

  /** Called before the write runs. */
  public void add(String text, @Nullable Object[] values, SqlClock clock) {
    bytes += sizeOf(text, values);
    // Past the bound the current command can still be undone, since its own writes are not
    // repeated.
    if (bytes <= MAX_BYTES) {
      writes.add(new Write(text, values, clock));
    }
  }

  /** Whether {@link #add} would keep this write, so that it can be repeated. */
  public boolean canKeep(String text, @Nullable Object[] values) {
    return bytes + sizeOf(text, values) <= MAX_BYTES;
  }

  private static long sizeOf(String text, @Nullable Object[] values) {
    long size = 64L + text.length();
    for (Object value : values) {
      size +=
          24
              + (value instanceof byte[] array
                  ? array.length
                  : value instanceof String string ? 2L * string.length() : 0);
    }
    return size;
  }

  /** Drops the last write, if it was added with this very array and then did not run. */
  @SuppressWarnings("ReferenceEquality") // equal values can belong to an earlier write
  public void forget(@Nullable Object[] values) {
    if (!writes.isEmpty() && writes.get(writes.size() - 1).values == values) {
      writes.remove(writes.size() - 1);
    }
  }

  /** Runs and records a write of the library. */
  public void run(String text) throws SQLException {
    Object[] none = {};
    add(text, none, SqlClock.LOCAL);
    var _ = sql.run(text, none, Journal::execute);
  }

  /** Marks the point to which {@link #undo} returns. */
  public void mark() throws SQLException {
    if (bytes > MAX_BYTES) {
      writes.clear();
      bytes = 0;
      isComplete = false;
      save();
    }
    writesAtMark = writes.size();
    bytesAtMark = bytes;
  }

  /**
   * Bounds what an undo repeats in a long transaction. Under a savepoint, SQLite copies each
   * changed page to a temporary file, so only a service that has needed an undo pays for that.
   */
  public void maybeSave() throws SQLException {
    if (!hasUndone) {
      return;
    }
    long now = System.nanoTime();
    if (writes.size() > Math.max(saved, 0) && now - unsavedNanos >= SAVE_NANOS) {
      save();
    }
    if (writes.size() <= Math.max(saved, 0)) {
      unsavedNanos = now;
    }
  }

  /** Whether {@link #maybeSave} bounds an undo, as far as the earlier ones show. */
  public boolean keepsSavepoints() {
    return !hasEverLostSavepoint;
  }

  /** Spares the writes so far from being repeated. */
  public void save() throws SQLException {
    if (saved >= 0) {
      sql.execute("RELEASE SAVEPOINT balsa");
    }
    sql.execute("SAVEPOINT balsa");
    saved = writes.size();
  }

  public void undo(@Nullable StrictMode strict) throws SQLException {
    if (bytes == bytesAtMark) {
      return;
    }
    writes.subList(writesAtMark, writes.size()).clear();
    bytes = bytesAtMark;
    hasUndone = true;
    repeat(strict);
    save(); // or a batch of many rejections would take quadratic time
  }

  /**
   * Makes it as if a write of the library had run at the mark. All writes since then must have been
   * {@linkplain #canKeep kept}.
   */
  public void insertAtMark(String text, StrictMode strict) {
    Object[] none = {};
    writes.add(writesAtMark, new Write(text, none, SqlClock.LOCAL));
    bytes += sizeOf(text, none);
    try {
      repeat(strict);
    } catch (SQLException | RuntimeException e) {
      // Other members do not repeat here, so this must never pass for the command's violation.
      IOException fault = database.faultIn(e);
      IllegalStateException failure =
          new IllegalStateException(
              "cannot repeat the transaction: " + e.getMessage(), fault == null ? e : fault);
      sql.fail(fault == null ? failure : fault);
      throw failure;
    }
  }

  /** Rolls back, and runs the writes again. */
  public void repeat(@Nullable StrictMode strict) throws SQLException {
    if (!database.rollBack(sql, saved >= 0)) {
      if (!isComplete) {
        throw new IllegalStateException(
            "a ROLLBACK clause has discarded a batch with over %s bytes of writes; use ABORT in its place, and restart the group"
                .formatted(MAX_BYTES));
      }
      hasLostSavepoint |= saved >= 0;
      hasEverLostSavepoint |= hasLostSavepoint;
      saved = -1;
    }
    for (Write write : writes.subList(Math.max(saved, 0), writes.size())) {
      if (strict != null) {
        strict.beforeRepeat(write.clock);
      }
      var _ = sql.run(write.text, write.values, Journal::execute);
    }
  }

  private static boolean execute(PreparedStatement statement) throws SQLException {
    boolean hasRows = statement.execute();
    if (hasRows) {
      statement.getResultSet().close(); // RETURNING has made all its changes before the first row
    }
    return hasRows;
  }

  /** The heap that the writes hold; {@link Long#MAX_VALUE} if the transaction should end. */
  public long heldBytes() {
    return isComplete && !hasLostSavepoint ? bytes : Long.MAX_VALUE;
  }

  /** After a commit. */
  public void clear() {
    writes.clear();
    bytes = 0;
    saved = -1;
    isComplete = true;
    hasLostSavepoint = false;
    writesAtMark = 0;
    bytesAtMark = 0;
  }

  /** Whether the transaction has neither writes nor a savepoint. */
  public boolean isClear() {
    return bytes == 0 && saved < 0;
  }
}
