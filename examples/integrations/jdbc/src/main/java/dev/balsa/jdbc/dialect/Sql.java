// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.jdbc.RowMapper;
import dev.balsa.jdbc.connection.RowList;
import dev.balsa.raft.query.QueryGuard;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A connection that is always in a transaction, with its prepared statements. Not thread-safe. */
@NullMarked
public final class Sql implements AutoCloseable {
  private static final int MAX_CACHED_STATEMENTS = 128;

  private Connection connection;
  private volatile boolean isClosed;

  /** The connections with which state checks and checkpoints read the same file. */
  private final List<Sql> readers = new CopyOnWriteArrayList<>();

  /** Least recently used first. A running statement is taken out, so a mapper may run it too. */
  private final Map<String, PreparedStatement> idle = new LinkedHashMap<>();

  private @Nullable Exception failure;

  public interface Execution<T> {
    T run(PreparedStatement statement) throws SQLException;
  }

  /** Prepares its own statement, with options that a cached one lacks. */
  public interface UncachedExecution<T> extends Execution<T> {
    PreparedStatement prepare(Connection connection, String text) throws SQLException;
  }

  public Sql(Connection connection) throws SQLException {
    this.connection = connection;
    connection.setAutoCommit(false);
  }

  public Connection connection() {
    return connection;
  }

  /** Closes this connection, and goes on with that of {@code other}. */
  public void replaceBy(Sql other) {
    Connection old = connection;
    connection = other.connection;
    idle.clear();
    close(old);
  }

  /** Runs any statement, uncached. */
  public void execute(String text) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(text);
    }
  }

  public int update(String text, @Nullable Object... values) throws SQLException {
    try {
      return run(text, values, PreparedStatement::executeUpdate);
    } catch (SQLException e) {
      fail(e); // it may have rolled back earlier statements
      throw e;
    }
  }

  public <T> List<T> query(String text, RowMapper<T> mapper, @Nullable Object... values)
      throws SQLException {
    return run(
        text, values, rows(Integer.MAX_VALUE, mapper, () -> 1, UnaryOperator.identity(), null));
  }

  /** The first column of all rows. */
  public List<String> strings(String text, @Nullable Object... values) throws SQLException {
    return query(text, row -> row.getString(1), values);
  }

  /** Maps the first rows, of which the mapper gets {@code view}. */
  public static <T> Execution<List<T>> rows(
      int limit,
      RowMapper<T> mapper,
      IntSupplier version,
      UnaryOperator<ResultSet> view,
      @Nullable QueryGuard guard) {
    return statement -> {
      try (ResultSet row = statement.executeQuery()) {
        ResultSet shown = view.apply(row);
        RowMapper<T> matched =
            mapper instanceof RecordMapper<T> byName
                ? byName.forColumns(row.getMetaData(), version)
                : mapper;
        RowList.CurrentRow<T> mapped =
            () ->
                Objects.requireNonNull(
                    matched.map(shown),
                    "a row mapper returned null; filter with IS NOT NULL, or return an Optional");
        return Collections.unmodifiableList(RowList.read(row, limit, guard, mapped));
      }
    };
  }

  /** As executeUpdate, but also for a statement with rows, which it counts. */
  public static int countChanges(PreparedStatement statement) throws SQLException {
    if (!statement.execute()) {
      return statement.getUpdateCount();
    }
    int count = 0;
    try (ResultSet row = statement.getResultSet()) {
      while (row.next()) {
        count++;
      }
    }
    return count;
  }

  public <T> T run(String text, @Nullable Object[] values, Execution<T> execution)
      throws SQLException {
    requireIntact();
    if (execution instanceof UncachedExecution<T> uncached) {
      try (PreparedStatement statement = uncached.prepare(connection, text)) {
        bind(statement, text, values);
        return execution.run(statement);
      }
    }
    PreparedStatement statement = idle.remove(text);
    if (statement == null) {
      statement = connection.prepareStatement(text);
    }
    T result;
    try {
      bind(statement, text, values);
      result = execution.run(statement);
    } catch (SQLException | RuntimeException | StackOverflowError e) {
      try {
        statement.close();
      } catch (SQLException again) {
        e.addSuppressed(again);
      }
      throw e;
    }
    keep(text, statement);
    return result;
  }

  private void keep(String text, PreparedStatement statement) throws SQLException {
    if (idle.putIfAbsent(text, statement) != null) {
      statement.close();
    } else if (idle.size() > MAX_CACHED_STATEMENTS) {
      Iterator<PreparedStatement> oldest = idle.values().iterator();
      oldest.next().close();
      oldest.remove();
    }
  }

  public void closeCachedStatements() throws SQLException {
    for (PreparedStatement statement : idle.values()) {
      statement.close();
    }
    idle.clear();
  }

  private static void bind(PreparedStatement statement, String text, @Nullable Object[] values)
      throws SQLException {
    // A missing parameter would keep its value from this member's previous call.
    int expected = statement.getParameterMetaData().getParameterCount();
    if (values.length != expected) {
      throw new WrongParameterCount(
          "\"%s\" takes %s parameters, but got %s".formatted(text, expected, values.length));
    }
    for (int i = 0; i < expected; i++) {
      statement.setObject(i + 1, values[i]);
    }
  }

  /** The statement has not run. */
  public static final class WrongParameterCount extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    WrongParameterCount(String message) {
      super(message);
    }
  }

  public void commit() throws SQLException {
    requireIntact();
    connection.commit();
  }

  /** Refuses all further statements and commits. The first cause is kept. */
  public void fail(Exception cause) {
    if (failure == null) {
      failure = cause;
    }
  }

  /** Allows statements again, for a rollback, unless the storage has failed. */
  public void resume() {
    if (!(failure instanceof IOException)) {
      failure = null;
    }
    requireIntact();
  }

  public void addReader(Sql reader) {
    readers.removeIf(each -> each.isClosed);
    readers.add(reader);
  }

  /** For any thread. */
  public boolean hasReaders() {
    return readers.stream().anyMatch(each -> !each.isClosed);
  }

  public boolean hasFailed() {
    return failure != null;
  }

  public void requireIntact() {
    if (failure != null) {
      throw new IllegalStateException(
          "an earlier statement failed; correct the cause and restart the group: " + failure,
          failure);
    }
  }

  /** Both databases roll back the open transaction. */
  @Override
  public void close() {
    close(connection);
    isClosed = true;
  }

  private static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      throw new IllegalStateException("cannot close the database: " + e.getMessage(), e);
    }
  }

  /** Runs a statement of a migration, which may have a result. */
  public void executeAny(String text) throws SQLException {
    try (Statement statement = connection().createStatement()) {
      // ADD COLUMN checks the existing rows in a query, which has a result.
      statement.execute(text);
    }
  }
}
