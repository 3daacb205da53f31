// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.FlywayHistory;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.ShadowTables;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlScripts;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StepRules;
import dev.balsa.raft.service.Migration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a machine's database of an application's SQLite file. All changes go to a copy, which takes
 * its place by a rename.
 */
@NullMarked
public record SqliteImport(
    Schema schema, List<Migration> pending, boolean isTimed, boolean isStrict) {
  private static final Logger LOG = LoggerFactory.getLogger(Dialect.LOGGER);

  /** The objects and columns of a database, without the text that has defined them. */
  private static final String PARTS =
      "SELECT lower(type || ' ' || name) FROM sqlite_master WHERE name <> 'sqlite_sequence'"
          + " UNION ALL SELECT lower('column ' || t.name || '.' || c.name)"
          + " FROM sqlite_master t, pragma_table_xinfo(t.name) c WHERE t.type = 'table' AND t.name NOT GLOB 'sqlite_*'";

  /** Takes {@code file} as the source too, if the operator has put it in place. */
  public void run(Path source, Path file) throws IOException, SQLException {
    if (!Files.isRegularFile(source)) {
      throw new IOException("it is not a file");
    }
    if (Files.exists(file)) {
      long index = indexOf(file);
      boolean isInPlace = Files.isSameFile(source, file);
      if (isInPlace && index >= 0) {
        return;
      }
      // At index 1 it is an import that a crash has interrupted, to which no command was applied.
      if (!isInPlace && (index < 0 || index > 1)) {
        throw new IOException(
            file
                + " holds other data, perhaps of a cluster whose log is lost; start without the import, or move that directory away");
      }
    }
    Path copy = SqliteSpace.copyOf(file);
    SqliteSpace.delete(copy);
    try {
      copy(source.toRealPath(), copy);
      if (indexOf(copy) < 0) {
        adopt(copy);
      }
      SqliteSpace.requireUnused(copy);
      schema.database().verify(copy);
      if (Files.exists(file)) {
        SqliteSpace.requireUnused(file);
      }
      SqliteSpace.replace(file, copy);
    } finally {
      SqliteSpace.delete(copy);
    }
    LOG.info("imported {} as {}", source, file);
  }

  /** The applied index; -1 for a database that is not a machine's. */
  private long indexOf(Path file) throws SQLException {
    try (Sql sql = SqliteSpace.open(file, "")) {
      return schema.database().tables(sql).stream().anyMatch("balsa_state"::equalsIgnoreCase)
          ? SqliteSpace.number(sql, "SELECT max(applied_index) FROM balsa_state")
          : -1;
    }
  }

  private void copy(Path source, Path copy) throws IOException, SQLException {
    Path wal = SqliteSpace.sibling(source, "-wal");
    boolean isWhole = !Files.exists(wal) && !Files.exists(SqliteSpace.sibling(source, "-journal"));
    String before = stamp(source) + stamp(wal);
    // Immutable, so that SQLite creates no file beside it, and its directory may be read-only.
    try (Sql original = SqliteSpace.open(source, isWhole ? "?mode=ro&immutable=1" : "?mode=ro")) {
      if (schema.database().tables(original).isEmpty()) {
        throw new IOException("it has no table; a new database needs no import");
      }
      SqliteSpace.compact(original, copy);
    }
    // The cluster would silently lack these writes.
    if (!before.equals(stamp(source) + stamp(wal))) {
      throw new IOException("it has changed during the import; stop the program that writes to it");
    }
  }

  private static String stamp(Path file) throws IOException {
    return Files.exists(file) ? Files.size(file) + " " + Files.getLastModifiedTime(file) : "";
  }

  /** Records the steps that the file already reflects, and runs the others. */
  private void adopt(Path copy) throws IOException, SQLException {
    // Later members run all steps on an empty database, and must be able to start.
    new StepRules(schema, isTimed).check(0, isStrict);
    try (Sql sql = schema.database().connect(copy);
        Sql model = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"))) {
      FlywayHistory.requireNotRun(sql, pending);
      ImportedTimes.requireBindable(sql);
      checkDefinitions(sql);
      Set<String> found = new TreeSet<>(sql.strings(PARTS));
      int done = 0;
      for (int step = 0; step < schema.steps().size(); step++) {
        model.execute(SqlScripts.ofStep(schema.database(), schema.steps().get(step)));
        done = found.containsAll(model.strings(PARTS)) ? step + 1 : done;
      }
      schema.prefix(0).runFrom(0, sql);
      for (int step = 0; step < done; step++) {
        sql.update("INSERT INTO balsa_schema VALUES (?, ?)", step + 1, schema.steps().get(step));
      }
      List<String> missing = new ArrayList<>(model.strings(PARTS));
      missing.removeAll(found);
      try {
        schema.runFrom(done, sql);
      } catch (SQLException e) {
        throw new SQLException(mismatch(missing) + ": " + e.getMessage(), e);
      }
      // CREATE TABLE IF NOT EXISTS hides a missing column, until a command halts at it.
      missing.removeAll(sql.strings(PARTS));
      if (!missing.isEmpty()) {
        throw new SQLException(mismatch(missing));
      }
      checkTables(sql);
      sql.update("UPDATE balsa_state SET applied_index = 1");
      sql.commit();
    }
  }

  /**
   * Most programs leave SQLite's foreign keys off, and some register functions or modules. A
   * command or migration would halt the group at what this finds, or every migration would be
   * refused.
   */
  private void checkTables(Sql sql) throws SQLException {
    List<String> tables = new ArrayList<>(schema.database().tables(sql));
    tables.addAll(ShadowTables.lookalikes(sql));
    for (String table : tables) {
      List<String> parents;
      try {
        prepareWrites(sql, table);
        parents = sql.strings("SELECT parent FROM pragma_foreign_key_check(?) LIMIT 1", table);
      } catch (SQLException e) {
        if (!Sqlite.isContentError(e)) {
          throw e;
        }
        throw new SQLException(
            "the table %s cannot be used with foreign keys on and SQLite's built-in functions: %s. In the file, give each foreign key a parent table with a unique index on its columns, or drop the table, key or trigger at fault"
                .formatted(table, e.getMessage()),
            e);
      }
      if (!parents.isEmpty()) {
        throw new SQLException(
            "the table %s has rows that violate its foreign key to %s; list them with PRAGMA foreign_key_check, and correct or delete them in the file"
                .formatted(table, parents.get(0)));
      }
    }
  }

  /** That compiles the table's foreign keys and triggers. */
  public static void prepareWrites(Sql sql, String table) throws SQLException {
    String name = SqlText.quote(table);
    List<String> assignments =
        sql.query(
            "SELECT name FROM pragma_table_info(?)",
            row -> SqlText.quote(row.getString(1)) + " = NULL",
            table);
    boolean isVirtual =
        !sql.strings("SELECT name FROM pragma_table_list(?) WHERE type = 'virtual'", table)
            .isEmpty();
    for (String write :
        isVirtual // it may be read-only
            ? List.<String>of()
            : List.of(
                "INSERT INTO " + name + " DEFAULT VALUES",
                "UPDATE " + name + " SET " + String.join(", ", assignments),
                "DELETE FROM " + name)) {
      sql.connection().prepareStatement(write).close();
    }
  }

  private static String mismatch(List<String> missing) {
    return "the file lacks %s of the machine's schema; begin the steps with the file's own definitions, as sqlite3's .schema prints them, and append the changes"
        .formatted(missing);
  }

  /** The file may define more than the steps do, but nothing that the rules on steps would miss. */
  private void checkDefinitions(Sql sql) throws SQLException {
    Schema own =
        new Schema(
            schema.database(),
            sql.strings(
                "SELECT sql FROM sqlite_master WHERE sql IS NOT NULL AND name NOT GLOB 'sqlite_*' ORDER BY rowid"));
    new StepRules(own, isTimed).check(0, isStrict);
    for (String word : List.of("DEFERRED", "VIRTUAL")) {
      if (own.mentions(word) && !schema.mentions(word)) {
        throw new SQLException(
            "the file has a %s key or table that the machine's schema lacks; add its definition to the steps"
                .formatted(word));
      }
    }
  }
}
