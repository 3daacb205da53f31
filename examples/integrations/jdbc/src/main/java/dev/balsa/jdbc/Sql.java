// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A connection that is always in a transaction, with its prepared statements. Not thread-safe. */
@NullMarked
final class Sql implements AutoCloseable {
  private static final int MAX_CACHED_STATEMENTS = 64;
  private static final Pattern QUOTES_AND_COMMENTS =
      Pattern.compile("(?s)'[^']*'|\"[^\"]*\"|--[^\\n]*|/\\*.*?\\*/");
  private static final Pattern ONE_DATA_STATEMENT =
      Pattern.compile(
          "(?i)[\\s(]*(SELECT|INSERT|UPDATE|DELETE|MERGE|REPLACE|WITH|VALUES)\\b[^;]*+[;\\s]*");
  private static final Pattern WRITE =
      Pattern.compile("(?i)\\b(INSERT(?!\\s*\\()|UPDATE|DELETE|(MERGE|REPLACE)\\s+INTO)\\b");

  /**
   * SQLite's NOMEM, IOERR and FULL, which can end the transaction even in a SELECT. H2 does not use
   * these codes.
   */
  private static final Set<Integer> ROLLBACK_CODES = Set.of(7, 10, 13);

  final Connection connection;

  /** Least recently used first. A running statement is taken out, so a mapper may run it too. */
  private final Map<String, PreparedStatement> idle = new LinkedHashMap<>();

  private @Nullable Exception failure;

  private interface Execution<T> {
    T run(PreparedStatement statement) throws SQLException;
  }

  Sql(Connection connection) throws SQLException {
    this.connection = connection;
    connection.setAutoCommit(false);
  }

  /** Runs any statement, unchecked and uncached. */
  void execute(String text) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(text);
    }
  }

  int update(String text, @Nullable Object... parameters) {
    return run(text, parameters, PreparedStatement::executeUpdate);
  }

  <T> List<T> query(String text, RowMapper<T> mapper, @Nullable Object... parameters) {
    return query(Integer.MAX_VALUE, text, mapper, parameters);
  }

  <T> List<T> query(int limit, String text, RowMapper<T> mapper, @Nullable Object... parameters) {
    return run(
        text,
        parameters,
        statement -> {
          List<T> values = new ArrayList<>();
          try (ResultSet row = statement.executeQuery()) {
            while (values.size() < limit && row.next()) {
              values.add(
                  Objects.requireNonNull(
                      mapper.map(row),
                      "a row mapper returned null; filter with IS NOT NULL, or return an Optional"));
            }
          }
          return Collections.unmodifiableList(values);
        });
  }

  private <T> T run(String text, @Nullable Object[] parameters, Execution<T> execution) {
    requireIntact();
    try {
      PreparedStatement statement = take(text);
      T result;
      try {
        bind(statement, text, parameters);
        result = execution.run(statement);
      } catch (SQLException | RuntimeException e) {
        try (statement) {
          throw e;
        }
      }
      keep(text, statement);
      return result;
    } catch (SQLException e) {
      // A write can fail on one member alone, as on a full disk, and can roll back earlier
      // commands. So the batch must not commit, even if apply catches the exception.
      if (ROLLBACK_CODES.contains(e.getErrorCode()) || WRITE.matcher(keywords(text)).find()) {
        fail(e);
      }
      throw new IllegalStateException("cannot run " + text + ": " + e.getMessage(), e);
    }
  }

  private PreparedStatement take(String text) throws SQLException {
    PreparedStatement cached = idle.remove(text);
    if (cached != null) {
      return cached;
    }
    // COMMIT would store changes without their index. SQLite ignores what follows
    // a semicolon.
    if (!ONE_DATA_STATEMENT.matcher(keywords(text)).matches()) {
      throw new IllegalArgumentException(
          "expected one SELECT, INSERT, UPDATE, DELETE, MERGE, REPLACE, WITH or VALUES statement, but got \"%s\"; put DDL into the schema, and leave transactions to the machine"
              .formatted(text));
    }
    return connection.prepareStatement(text);
  }

  private static String keywords(String text) {
    return QUOTES_AND_COMMENTS.matcher(text).replaceAll(" ");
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

  private static void bind(PreparedStatement statement, String text, @Nullable Object[] parameters)
      throws SQLException {
    // A missing parameter would keep its value from this member's previous call.
    int expected = statement.getParameterMetaData().getParameterCount();
    if (parameters.length != expected) {
      throw new IllegalArgumentException(
          "\"%s\" takes %s parameters, but got %s".formatted(text, expected, parameters.length));
    }
    for (int i = 0; i < expected; i++) {
      statement.setObject(i + 1, toColumn(parameters[i]));
    }
  }

  private static @Nullable Object toColumn(@Nullable Object value) {
    if (value == null
        || value instanceof String
        || value instanceof Number
        || value instanceof Boolean
        || value instanceof byte[]) {
      return value;
    } else if (value instanceof Instant instant) {
      return instant.toEpochMilli();
    } else if (value instanceof Enum<?> constant) {
      return constant.name();
    } else if (value instanceof UUID) {
      return value.toString();
    }
    // Drivers fall back on toString() or the local time zone, which can differ between members.
    throw new IllegalArgumentException(
        "cannot bind a %s; pass a String, Number, Boolean, byte[], Instant, enum, UUID or null"
            .formatted(value.getClass().getName()));
  }

  void commit() throws SQLException {
    requireIntact();
    connection.commit();
  }

  /** Refuses all further statements and commits. */
  void fail(Exception cause) {
    failure = cause;
  }

  private void requireIntact() {
    if (failure != null) {
      throw new IllegalStateException(
          "an earlier statement failed; correct the cause and restart the group: " + failure,
          failure);
    }
  }

  /** Both databases roll back the open transaction. */
  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw new IllegalStateException("cannot close the database: " + e.getMessage(), e);
    }
  }
}
