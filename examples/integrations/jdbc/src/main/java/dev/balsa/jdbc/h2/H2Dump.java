// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.h2;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and reads H2's SCRIPT. RUNSCRIPT cannot read every such dump: it lists objects by an
 * internal id, which ALTER TABLE changes, so a view can precede its table. This class runs the
 * definitions in an order that works, and then streams the rows.
 */
@NullMarked
final class H2Dump {
  /** H2's codes for I/O errors. */
  private static final Set<Integer> IO_CODES = Set.of(90025, 90028, 90031, 90062);

  private static final String LOB_TABLE = "INSERT INTO SYSTEM_LOB_STREAM";

  private static final Logger LOG = LoggerFactory.getLogger(Dialect.LOGGER);

  /** The settings row of a strict group that uses UTC, as in docs/6-internals/session-format.md. */
  private static final Pattern STRICT_ROW =
      Pattern.compile("(?is)INSERT INTO \"PUBLIC\"\\.\"BALSA_SESSIONS\" .*?\\(X'06', X'010c01");

  private final Path file;
  private final List<String> beforeRows = new ArrayList<>();
  private final List<String> constraints = new ArrayList<>();
  private final List<String> last = new ArrayList<>();

  /** Whether the group's commands run in UTC. */
  private boolean isStrict;

  private interface Handler {
    void accept(String statement) throws SQLException;
  }

  private H2Dump(Path file) {
    this.file = file;
  }

  /** The name lets a state check open a second connection. H2 shows only what follows the slash. */
  static Sql newDatabase() throws SQLException {
    return connect("jdbc:h2:mem:balsa-" + UUID.randomUUID() + "/");
  }

  static Sql connect(String url) throws SQLException {
    Sql sql = new Sql(DriverManager.getConnection(url + ";DB_CLOSE_ON_EXIT=FALSE", "sa", ""));
    H2Functions.setClock(sql, Instant.EPOCH);
    return sql;
  }

  /** With gzip's checksum, a corrupt dump is refused. */
  static void write(Sql sql, Path file) throws IOException, SQLException {
    write(sql, file, "SCRIPT");
  }

  private static void write(Sql sql, Path file, String script) throws IOException, SQLException {
    try (PreparedStatement statement =
        sql.connection()
            .prepareStatement(script + " NOPASSWORDS NOSETTINGS TO ? COMPRESSION GZIP")) {
      statement.setString(1, file.toAbsolutePath().toString());
      statement.execute();
    } catch (SQLException e) {
      if (IO_CODES.contains(e.getErrorCode())) {
        throw new TransientStorageException("cannot write " + file + ": " + e.getMessage(), e);
      }
      throw e;
    }
  }

  /**
   * @param rewrite changes each definition
   */
  static Sql load(Path file, UnaryOperator<String> rewrite) throws IOException, SQLException {
    return new H2Dump(file).restore(rewrite, /* keepsRows= */ true);
  }

  /** Parses and inserts all rows, but keeps none, so that it needs little memory. */
  static void verify(Path file) throws IOException, SQLException {
    try {
      new H2Dump(file).restore(UnaryOperator.identity(), /* keepsRows= */ false).close();
    } catch (SQLException e) {
      load(file, UnaryOperator.identity()).close(); // a generated column may need other rows
    }
  }

  static void readBack(Path file) throws IOException, SQLException {
    try {
      verify(file);
    } catch (CorruptDataException e) {
      throw badWrite(e);
    }
  }

  /** A new database with the content of {@code sql}. */
  static Sql copy(Sql sql, Path scratch, UnaryOperator<String> rewrite)
      throws IOException, SQLException {
    try {
      write(sql, scratch);
      return load(scratch, rewrite);
    } catch (CorruptDataException e) {
      throw badWrite(e);
    } finally {
      Files.deleteIfExists(scratch);
    }
  }

  /** A new database with the schema of {@code sql}, and no rows. */
  static Sql emptyCopy(Sql sql, Path scratch) throws IOException, SQLException {
    try {
      write(sql, scratch, "SCRIPT NODATA");
      return load(scratch, UnaryOperator.identity());
    } finally {
      Files.deleteIfExists(scratch);
    }
  }

  /** The database itself is intact, so the host must not discard it. */
  private static IOException badWrite(CorruptDataException e) {
    return new TransientStorageException("a new dump does not read back: " + e.getMessage(), null);
  }

  /** H2 computes generated columns again, so it needs the zone in which the commands ran. */
  private Sql restore(UnaryOperator<String> rewrite, boolean keepsRows)
      throws IOException, SQLException {
    read(
        statement -> {
          if (!statement.startsWith("INSERT ")) {
            collect(rewrite.apply(statement));
          } else if (STRICT_ROW.matcher(statement).lookingAt()) {
            isStrict = true;
          }
        });
    if (beforeRows.stream()
        .noneMatch(statement -> SqlText.upper(statement).contains("BALSA_STATE"))) {
      throw new CorruptDataException(file + " has no table balsa_state", null);
    }
    if (isStrict && !isJvmInUtc()) {
      try {
        return fill(keepsRows, /* usesUtc= */ true);
      } catch (SQLException e) {
        // Rows from before strict mode may satisfy a constraint only in the local zone.
        LOG.warn(
            "{} does not load in UTC, so generated columns follow this JVM's zone and can differ between members; correct the rows, and then restart every member: {}",
            file,
            String.valueOf(e.getMessage()).replaceAll("\\p{Cntrl}", " "));
      }
    }
    return fill(keepsRows, /* usesUtc= */ false);
  }

  static boolean isJvmInUtc() {
    return ZoneId.systemDefault().normalized().equals(ZoneOffset.UTC);
  }

  /** Whether the session is in UTC, although this JVM is not. */
  static boolean isInForeignZone(Sql sql) throws SQLException {
    String zone =
        "SELECT setting_value FROM information_schema.settings WHERE setting_name = 'TIME ZONE'";
    return !isJvmInUtc() && sql.strings(zone).contains("UTC");
  }

  /** Runs a schema step on a loaded dump with the constants that it has on a new member. */
  static void runInLocalZone(Sql sql, List<SqlText> step) throws SQLException {
    for (SqlText statement : step) {
      try {
        sql.execute("SET TIME ZONE LOCAL");
        sql.execute(statement.toString());
      } catch (SQLException e) {
        // ALTER TABLE computes generated columns again, and those may be valid only in UTC.
        sql.execute("SET TIME ZONE 'UTC'");
        sql.execute(statement.toString());
      }
    }
  }

  private Sql fill(boolean keepsRows, boolean usesUtc) throws IOException, SQLException {
    Sql sql = newDatabase();
    try {
      if (usesUtc) {
        sql.execute("SET TIME ZONE 'UTC'");
      }
      List<String> waiting = runWhatWorks(sql, beforeRows);
      Map<String, String> inserts = insertsWithInvisibleColumns(sql);
      read(
          statement -> {
            if (statement.startsWith("INSERT ")) {
              sql.execute(withColumns(statement, inserts));
              sql.execute(keepsRows || statement.startsWith(LOB_TABLE) ? "COMMIT" : "ROLLBACK");
            }
          });
      // H2 checks constraints in the order of their creation. The dump's order depends on generated
      // names.
      constraints.sort(Comparator.comparing(H2Dump::sortKey));
      waiting.addAll(constraints);
      waiting.addAll(last);
      for (String statement : runWhatWorks(sql, waiting)) {
        sql.execute(statement); // fails, unless it is a view that was invalid before
      }
      sql.commit();
      return sql;
    } catch (SQLException e) {
      try (sql) {
        throw new SQLException("H2 cannot restore its dump " + file + ": " + e.getMessage(), e);
      }
    } catch (IOException | RuntimeException e) {
      try (sql) {
        throw e;
      }
    }
  }

  private void collect(String statement) {
    SqlText text = SqlText.of(statement, true);
    if (text.has(0, "DROP")
        || text.has(0, "CREATE", "FORCE", "TRIGGER")
        || text.has(0, "ALTER", "DOMAIN")) {
      last.add(statement);
    } else if (text.has(0, "ALTER", "TABLE")
        && !text.has(text.find("CONSTRAINT") + 4, "PRIMARY")
        && !text.mentions("SYSTEM_LOB_STREAM")) {
      constraints.add(statement);
    } else {
      beforeRows.add(statement);
    }
  }

  /** A foreign key needs the unique key that it refers to. */
  private static String sortKey(String constraint) {
    SqlText text = SqlText.of(constraint, true);
    int keyword = text.find("CONSTRAINT");
    int kind = text.objectAt(keyword + 1) + 1;
    return (text.containsAny("REFERENCES") ? "2" : "1")
        + text.slice(0, keyword)
        + text.slice(kind, text.size());
  }

  /** Runs the statements again and again while any more of them succeed. Returns the others. */
  private static List<String> runWhatWorks(Sql sql, List<String> statements) throws SQLException {
    List<String> waiting = new ArrayList<>(statements);
    for (int before = -1; waiting.size() != before; ) {
      before = waiting.size();
      for (Iterator<String> each = waiting.iterator(); each.hasNext(); ) {
        try {
          // With FORCE, H2 would create a view that stays invalid.
          sql.execute(each.next().replaceFirst("^CREATE FORCE VIEW", "CREATE VIEW"));
          each.remove();
        } catch (SQLException e) {
          if (sql.connection().isClosed()) {
            throw e;
          }
        }
      }
    }
    return waiting;
  }

  /**
   * The dump has values for invisible columns, which an INSERT without a list of columns refuses.
   */
  private static Map<String, String> insertsWithInvisibleColumns(Sql sql) throws SQLException {
    Map<String, String> inserts = new HashMap<>();
    sql.query(
            "SELECT QUOTE_IDENT(table_schema) || '.' || QUOTE_IDENT(table_name), LISTAGG(QUOTE_IDENT(column_name), ', ') WITHIN GROUP (ORDER BY ordinal_position)"
                + " FROM information_schema.columns GROUP BY table_schema, table_name HAVING NOT EVERY(is_visible)",
            row -> Map.entry("INSERT INTO " + row.getString(1), row.getString(2)))
        .forEach(
            table ->
                inserts.put(
                    table.getKey() + " VALUES",
                    table.getKey() + "(" + table.getValue() + ") VALUES"));
    return inserts;
  }

  private static String withColumns(String insert, Map<String, String> inserts) {
    for (Map.Entry<String, String> known : inserts.entrySet()) {
      if (insert.startsWith(known.getKey())) {
        return known.getValue() + insert.substring(known.getKey().length());
      }
    }
    return insert;
  }

  /** A dump uses only quotes, double quotes, and comments that fill a line. */
  private void read(Handler handler) throws IOException, SQLException {
    try (InputStream bytes = Files.newInputStream(file);
        Reader in =
            new InputStreamReader(new GZIPInputStream(bytes, 1 << 13), StandardCharsets.UTF_8)) {
      StringBuilder statement = new StringBuilder();
      char[] buffer = new char[1 << 13];
      char until = 0;
      for (int count; (count = in.read(buffer)) >= 0; ) {
        for (int i = 0; i < count; i++) {
          char c = buffer[i];
          if (until == '\n') {
            until = c == '\n' ? 0 : until;
          } else if (until == 0 && c == ';') {
            if (!statement.isEmpty()) {
              handler.accept(statement.toString());
            }
            statement.setLength(0);
          } else if (statement.isEmpty() && (c == '-' || c <= ' ')) {
            until = c == '-' ? '\n' : 0;
          } else {
            statement.append(c);
            if (c == until || (until == 0 && (c == '\'' || c == '"'))) {
              until = c == until ? 0 : c;
            }
          }
        }
      }
    } catch (ZipException | EOFException e) {
      throw new CorruptDataException(file + " is corrupt: " + e.getMessage(), e);
    }
  }
}
