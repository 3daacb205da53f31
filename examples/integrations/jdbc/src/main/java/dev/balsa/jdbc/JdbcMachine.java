// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Blob;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A typed state machine that keeps its state in an embedded SQL database. A subclass gives the
 * schema, and implements {@code apply} with {@link #update} and {@link #query}. It may implement
 * {@link Timed} and {@link Versioned}.
 *
 * <p>Each batch is one transaction, which includes the applied index and the sessions. Table names
 * that begin with {@code balsa_} are reserved. Statements must be deterministic: order rows by a
 * unique key, and use neither the database's clock nor its random numbers.
 *
 * <p><b>Threads.</b> One call at a time. Read through {@code RaftNode.read} and its variants.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
@SuppressWarnings("NullAway.Init") // openDatabase sets the context
public abstract class JdbcMachine<C, R> extends TypedDurableStateMachine<C, R> {
  private final SqlDatabase database;
  private final Schema schema;
  private MachineContext context;
  private @Nullable Sql sql;

  /**
   * Takes the database, the codecs of the commands and the results, and the schema.
   *
   * @param schema SQL statements, each of which runs once per database, in order. Later code may
   *     append steps, but not edit them. A member runs new steps when it starts, so they must not
   *     depend on the rows or disturb older code: add tables, non-unique indexes, or columns with a
   *     constant default
   */
  protected JdbcMachine(
      SqlDatabase database, Codec<C> commands, Codec<R> results, String... schema) {
    super(commands, results);
    this.database = Objects.requireNonNull(database, "database");
    this.schema = new Schema(List.of(schema));
  }

  /**
   * Runs one statement that changes rows. Only for {@code apply} and {@code onTime}.
   *
   * @param parameters one for each {@code ?}: null, a String, Number, Boolean or byte[]; an
   *     Instant, stored as milliseconds since 1970; or an enum or UUID, stored as text
   * @return the number of rows that it changed
   * @throws IllegalArgumentException for DDL, transaction control, or parameters that do not fit
   * @throws IllegalStateException if the statement fails, also by violating a constraint. That
   *     stops the group even if it is caught
   */
  protected final int update(String statement, @Nullable Object... parameters) {
    return sql().update(statement, parameters);
  }

  /**
   * Returns the rows of one statement, which sees the changes of the current batch.
   *
   * @param parameters as for {@link #update}
   * @throws IllegalStateException if the statement fails; do not catch it in {@code apply}
   */
  protected final <T> List<T> query(
      String statement, RowMapper<T> mapper, @Nullable Object... parameters) {
    return sql().query(statement, mapper, parameters);
  }

  /** As {@link #query}, for the first row; empty if there is none. */
  protected final <T> Optional<T> queryFirst(
      String statement, RowMapper<T> mapper, @Nullable Object... parameters) {
    return sql().query(1, statement, mapper, parameters).stream().findFirst();
  }

  /**
   * Reads a stored Instant from the first column of the first row, as for {@link
   * Timed#nextDeadline}. Empty if there is no row, or the column is NULL.
   */
  protected final Optional<Instant> queryInstant(String statement, @Nullable Object... parameters) {
    RowMapper<Optional<Long>> millis =
        row -> row.getObject(1) == null ? Optional.empty() : Optional.of(row.getLong(1));
    return queryFirst(statement, millis, parameters)
        .flatMap(value -> value.map(Instant::ofEpochMilli));
  }

  /** All rows and session rows as sorted lines, to compare small replicas in the simulator. */
  public String describeState() {
    List<String> lines = new ArrayList<>();
    for (String table : database.tables(sql())) {
      if (!table.equalsIgnoreCase("balsa_state") && !table.equalsIgnoreCase("balsa_schema")) {
        lines.addAll(
            query(
                "SELECT * FROM \"" + table.replace("\"", "\"\"") + '"',
                row -> table + describe(row)));
      }
    }
    Collections.sort(lines);
    return String.join("\n", lines);
  }

  private static String describe(ResultSet row) throws SQLException {
    StringBuilder text = new StringBuilder();
    for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
      Object value = row.getObject(i);
      boolean isBinary = value instanceof byte[] || value instanceof Blob;
      text.append('|')
          .append(isBinary ? HexFormat.of().formatHex(row.getBytes(i)) : row.getString(i));
    }
    return text.toString();
  }

  @Override
  protected final void putSessionRow(byte[] key, byte[] value) {
    if (update("UPDATE balsa_sessions SET content = ? WHERE id = ?", value, key) == 0) {
      update("INSERT INTO balsa_sessions VALUES (?, ?)", key, value);
    }
  }

  @Override
  protected final void deleteSessionRow(byte[] key) {
    update("DELETE FROM balsa_sessions WHERE id = ?", (Object) key);
  }

  @Override
  protected final void readSessionRows(BiConsumer<byte[], byte[]> rows) {
    query(
            "SELECT id, content FROM balsa_sessions",
            row -> Map.entry(row.getBytes(1), row.getBytes(2)))
        .forEach(row -> rows.accept(row.getKey(), row.getValue()));
  }

  @Override
  protected final void commit(long index) throws SQLException {
    update("UPDATE balsa_state SET applied_index = ?", index);
    sql().commit();
  }

  @Override
  protected final long openDatabase(MachineContext context) throws IOException, SQLException {
    this.context = context;
    if (connect()) {
      database.flush(sql(), file());
    }
    return storedIndex();
  }

  /** Opens the database, and updates its schema and owner. Returns whether either has changed. */
  private boolean connect() throws IOException, SQLException {
    sql = database.connect(file());
    String owner = "";
    if (database.tables(sql()).stream().anyMatch("balsa_state"::equalsIgnoreCase)) {
      owner = query("SELECT owner FROM balsa_state", row -> row.getString(1)).get(0);
    }
    // Before the schema is extended, so that another group's tables stay as they are.
    context.checkOwner(owner);
    boolean isOutdated = !owner.equals(context.owner()) || !schema.isCompleteIn(sql());
    if (isOutdated) {
      // All or nothing: SQLite's DDL is transactional, and H2 stores nothing before a flush.
      schema.addMissingSteps(sql());
      database.checkSchema(sql());
      update("UPDATE balsa_state SET owner = ?", context.owner());
      sql().commit();
    }
    SqlDatabase.sync(context.directory()); // the names of the files; flush syncs their content
    return isOutdated;
  }

  private long storedIndex() {
    return query("SELECT applied_index FROM balsa_state", row -> row.getLong(1)).get(0);
  }

  @Override
  public final CompletionStage<Long> flush() {
    try {
      long index = storedIndex();
      database.flush(sql(), file());
      return CompletableFuture.completedFuture(index);
    } catch (IOException | SQLException | IllegalStateException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public final Checkpoint checkpoint(Path directory) throws IOException {
    try {
      return database.checkpoint(sql(), file(), Files.createDirectory(directory));
    } catch (SQLException e) {
      throw new IOException("cannot checkpoint " + file() + ": " + e.getMessage(), e);
    }
  }

  /** After a crash in here, the host empties the directory and installs again. */
  @Override
  protected final void installDatabase(Path checkpoint, long index)
      throws IOException, SQLException {
    Path source = checkpoint.resolve(database.fileName);
    if (!Files.exists(source)) {
      throw new IOException(
          "the checkpoint lacks " + source + "; use the same SqlDatabase on all members");
    }
    disconnect();
    try (Stream<Path> files = Files.list(context.directory())) {
      for (Path old : files.toList()) {
        Files.delete(old);
      }
    }
    Files.copy(source, file());
    SqlDatabase.sync(file());
    connect(); // a checkpoint from older code lacks the newest steps of the schema
    commit(index);
    database.flush(sql(), file());
  }

  @Override
  public void close() {
    disconnect();
  }

  private void disconnect() {
    Sql open = sql;
    sql = null;
    if (open != null) {
      open.close();
    }
  }

  private Path file() {
    return context.directory().resolve(database.fileName);
  }

  private Sql sql() {
    if (sql == null) {
      throw new IllegalStateException("the database is not open; read through RaftNode.read");
    }
    return sql;
  }
}
