// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import dev.balsa.jdbc.connection.Backend.Result;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A Statement or PreparedStatement. It only collects text and parameters, and holds nothing of the
 * driver, so it need not be closed. Not thread-safe.
 */
@NullMarked
@SuppressWarnings("NullAway.Init") // as sets the proxy
final class MachineStatement {
  private static final Result NO_RESULT = new Result(null, -1, Rows.NONE);

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Batched(String text, @Nullable Object[] parameters) {}

  private final Backend backend;
  private final Connection connection;
  private final Transaction transaction;
  private final @Nullable String preparedText;
  private final @Nullable Object preparedKeys;
  private final NavigableMap<Integer, @Nullable Object> parameters = new TreeMap<>();
  private final List<Batched> batch = new ArrayList<>();
  private Statement proxy;
  private long call;
  private int maxRows;
  private Result result = NO_RESULT;
  private @Nullable ResultSet resultSet;
  private boolean isClosed;

  MachineStatement(
      Backend backend,
      Connection connection,
      Transaction transaction,
      @Nullable String text,
      @Nullable Object keys)
      throws SQLException {
    this.backend = backend;
    this.connection = connection;
    this.transaction = transaction;
    this.preparedText = text;
    this.preparedKeys = keys;
    this.call = backend.requireCall();
  }

  Statement as(Class<? extends Statement> type) {
    proxy = Proxies.of(backend, type, this::onCall);
    return proxy;
  }

  /** The request for generated keys among the arguments of a call that takes SQL, or null. */
  static @Nullable Object keysIn(Object[] arguments) {
    return arguments.length != 2
            || Integer.valueOf(Statement.NO_GENERATED_KEYS).equals(arguments[1])
        ? null
        : arguments[1];
  }

  private @Nullable Object onCall(Method method, Object[] arguments) throws SQLException {
    String name = method.getName();
    if (name.equals("close") || name.equals("isClosed")) {
      isClosed |= name.equals("close");
      return isClosed;
    }
    forgetEarlierCall();
    if (name.startsWith("set") && method.getDeclaringClass() == PreparedStatement.class) {
      parameters.put((Integer) arguments[0], SetterValues.of(backend, method, arguments));
      return null;
    }
    return switch (name) {
      case "execute" -> execute(arguments).rows() != null;
      case "executeQuery" -> executeQuery(arguments);
      case "executeUpdate" -> executeUpdate(arguments);
      case "executeLargeUpdate" -> (long) executeUpdate(arguments);
      case "executeBatch" -> executeBatch();
      case "executeLargeBatch" -> Arrays.stream(executeBatch()).asLongStream().toArray();
      case "getResultSet" -> resultSet;
      case "getUpdateCount" -> updateCount();
      case "getLargeUpdateCount" -> (long) updateCount();
      case "getGeneratedKeys" -> MachineResultSet.of(backend, proxy, result.keys());
      case "getMoreResults" -> {
        setResult(new Result(null, -1, result.keys()));
        yield false;
      }
      case "getConnection" -> connection;
      case "getMaxRows" -> maxRows;
      case "getFetchSize", "getQueryTimeout" -> 0;
      case "getResultSetType" -> ResultSet.TYPE_FORWARD_ONLY;
      case "getResultSetConcurrency" -> ResultSet.CONCUR_READ_ONLY;
      default -> {
        configure(method, arguments);
        yield null;
      }
    };
  }

  /** A member that has restarted lacks what an earlier call has left in a cached statement. */
  private void forgetEarlierCall() throws SQLException {
    long current = backend.requireCall();
    if (current != call) {
      call = current;
      parameters.clear();
      batch.clear();
      setResult(NO_RESULT);
    }
  }

  private void configure(Method method, Object[] arguments) throws SQLException {
    switch (method.getName()) {
      case "addBatch" -> batch.add(new Batched(textOf(arguments), values()));
      case "clearBatch" -> batch.clear();
      case "clearParameters" -> parameters.clear();
      case "setMaxRows" -> maxRows = (Integer) arguments[0];
      // A timeout would pass on some members only. The others are hints.
      case "setQueryTimeout",
          "setFetchSize",
          "setFetchDirection",
          "setEscapeProcessing",
          "setPoolable",
          "closeOnCompletion" -> {}
      default -> throw Proxies.unsupported(method);
    }
  }

  private String textOf(Object[] arguments) {
    return arguments.length > 0 || preparedText == null ? (String) arguments[0] : preparedText;
  }

  private @Nullable Object[] values() throws SQLException {
    if (!parameters.isEmpty()
        && (parameters.firstKey() != 1 || parameters.lastKey() != parameters.size())) {
      throw backend.refuse(
          "\"%s\" needs all its parameters from 1 on, but got only %s"
              .formatted(preparedText, parameters.keySet()));
    }
    return parameters.values().toArray();
  }

  private Result execute(Object[] arguments) throws SQLException {
    Object keys = arguments.length == 0 ? preparedKeys : keysIn(arguments);
    setResult(NO_RESULT);
    setResult(run(textOf(arguments), values(), keys, maxRows > 0 ? maxRows : Integer.MAX_VALUE));
    return result;
  }

  private Result run(String text, @Nullable Object[] values, @Nullable Object keys, int limit)
      throws SQLException {
    long earlierWrites = backend.writesInCall();
    try {
      return backend.execute(text, values, keys, limit);
    } finally {
      if (backend.writesInCall() > earlierWrites) {
        transaction.onWrite(); // also after a violation, which the library answers with a rollback
      }
    }
  }

  private void setResult(Result next) throws SQLException {
    result = next;
    Rows rows = next.rows();
    resultSet = rows == null ? null : MachineResultSet.of(backend, proxy, rows);
  }

  private ResultSet executeQuery(Object[] arguments) throws SQLException {
    execute(arguments);
    if (resultSet == null) {
      throw backend.refuse("\"" + textOf(arguments) + "\" returns no rows; call executeUpdate");
    }
    return resultSet;
  }

  private int executeUpdate(Object[] arguments) throws SQLException {
    return Math.max(0, execute(arguments).count());
  }

  private int updateCount() {
    return result.rows() == null ? result.count() : -1;
  }

  private int[] executeBatch() throws SQLException {
    List<Batched> due = List.copyOf(batch);
    batch.clear();
    int[] counts = new int[due.size()];
    List<Rows> keys = new ArrayList<>();
    for (int i = 0; i < counts.length; i++) {
      Batched next = due.get(i);
      Result one = run(next.text, next.parameters, preparedKeys, Integer.MAX_VALUE);
      counts[i] = Math.max(0, one.count());
      keys.add(one.keys());
    }
    setResult(new Result(null, -1, Rows.concat(keys)));
    return counts;
  }
}
