// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.StackReserve;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The one state that a {@linkplain JdbcMachine#sqlReport report} sees. It cannot write.
 *
 * <p><b>Threads.</b> Only the report's, until its function returns.
 */
@NullMarked
public final class SqlReader {
  /** Runs a statement that does not write. */
  interface Source {
    <T> List<T> query(int limit, String text, RowMapper<T> mapper, @Nullable Object[] parameters);
  }

  private final Dialect database;
  private final int version;
  private final Instant now;
  private final Thread thread = Thread.currentThread();
  private @Nullable Source source;

  SqlReader(Dialect database, Source source, int version, Instant now) {
    this.database = database;
    this.source = source;
    this.version = version;
    this.now = now;
  }

  /**
   * As {@link JdbcMachine#query}.
   *
   * @throws IllegalArgumentException unless the text is one statement that only reads
   */
  public <T> List<T> query(String statement, RowMapper<T> mapper, @Nullable Object... parameters) {
    return sourceFor(statement).query(Integer.MAX_VALUE, statement, mapper, parameters);
  }

  /** As {@link #query}, for the first row; empty if there is none. */
  public <T> Optional<T> queryFirst(
      String statement, RowMapper<T> mapper, @Nullable Object... parameters) {
    return sourceFor(statement).query(1, statement, mapper, parameters).stream().findFirst();
  }

  /** The application version of this state; 1 unless the machine is {@code Versioned}. */
  public int version() {
    return version;
  }

  /**
   * The replicated time of this state. Unless the machine is {@code Timed}, it is the member's
   * clock at the report's start.
   */
  public Instant now() {
    return now;
  }

  private Source sourceFor(String statement) {
    StackReserve.require();
    // The source may be the machine's own connection, which commands use afterwards.
    if (source == null || !Thread.currentThread().equals(thread)) {
      throw new IllegalStateException("use a SqlReader only inside its report, on that thread");
    }
    if (!Statements.isOneDataStatement(statement) || database.parse(statement).writeAt() >= 0) {
      throw new IllegalArgumentException(
          "a report runs one SELECT at a time, but got \"%s\"; propose a command to write"
              .formatted(statement));
    }
    return source;
  }

  /** Never the machine's connection, on which a report runs if it cannot be detached. */
  ReportConnection ownConnection() {
    if (source instanceof ReportConnection own) {
      return own;
    }
    throw new IllegalStateException("the report has no connection of its own");
  }

  void end() {
    source = null;
  }
}
