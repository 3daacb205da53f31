// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StepRules;
import dev.balsa.jdbc.sqlite.SqliteSchemaCopy;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import dev.balsa.raft.service.Migration;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the ids that SQLite would assign differently on each member in a move from the heap. They
 * depend on the order of all inserts and on the rows deleted since, and a heap state has neither.
 * H2 needs no check, because no schema may have its identity columns or sequences. Not thread-safe.
 */
@NullMarked
final class ImportedIds {
  private static final Logger LOG = LoggerFactory.getLogger(Dialect.LOGGER);

  /** The key is null unless it is an alias of the rowid. Any other primary key has an index. */
  private static final String ROWID_TABLES =
      "SELECT t.name, m.sql, (SELECT name FROM pragma_table_info(t.name) WHERE pk"
          + " AND NOT EXISTS (SELECT 1 FROM pragma_index_list(t.name) WHERE origin = 'pk'))"
          + " FROM pragma_table_list t JOIN sqlite_master m ON m.name = t.name AND m.type = 'table'"
          + " WHERE t.schema = 'main' AND t.type IN ('table', 'virtual') AND NOT t.wr"
          + " AND t.name NOT GLOB 'sqlite_*' ORDER BY 1";

  /** A table that has rowids; {@code key} is their column, or empty if they are hidden. */
  private record Table(String name, SqlText definition, String key) {}

  private final Schema schema;

  /** Whether a finding fails the import. An {@code importDatabase} only gets a warning. */
  private final boolean refuses;

  ImportedIds(Schema schema, boolean refuses) {
    this.schema = schema;
    this.refuses = refuses;
  }

  /** Checks the schema in memory, so that a refusal leaves the member's database as it is. */
  void checkSchema() throws IOException, SQLException {
    if (!schema.database().isH2()) {
      try (Sql scratch = SqliteSchemaCopy.newDatabase()) {
        schema.runFrom(0, scratch);
        report(findingsIn(tablesOf(scratch)));
        checkTriggers(scratch);
      }
    }
  }

  /** One that counts or logs changes would see other inserts on each member. */
  private void checkTriggers(Sql sql) throws IOException, SQLException {
    for (String trigger : sql.strings("SELECT sql FROM sqlite_master WHERE type = 'trigger'")) {
      String table = StepRules.tableOfWritingTrigger(SqlText.of(trigger, /* isH2= */ false));
      String finding =
          "a trigger on %s would also fire in the import, of a snapshot at another index on each member; add it in a migration after the move"
              .formatted(table);
      if (!table.isEmpty() && refuses) {
        throw new IOException(finding + ". Nothing was imported, and the old machine still starts");
      } else if (!table.isEmpty()) {
        LOG.warn("{}", finding);
      }
    }
  }

  /** Runs the import, and reports the tables in which it has let SQLite choose an id. */
  void watch(Statements statements, Migration.Action writes) throws Exception {
    if (schema.database().isH2()) {
      writes.run();
      return;
    }
    statements.followSettings(); // first, because entering strict mode drops temporary objects
    List<Table> tables = tablesOf(statements.sql);
    List<Table> keyed = tables.stream().filter(table -> !table.key.isEmpty()).toList();
    statements.runInternal("CREATE TEMP TABLE balsa_assigned (position)");
    for (int i = 0; i < keyed.size(); i++) {
      // In such a trigger, an id that SQLite has yet to choose reads as -1.
      statements.runInternal(
          "CREATE TEMP TRIGGER balsa_assigned_%s BEFORE INSERT ON main.%s WHEN NEW.%s = -1 BEGIN INSERT INTO balsa_assigned VALUES (%s); END"
              .formatted(i, SqlText.quote(keyed.get(i).name), SqlText.quote(keyed.get(i).key), i));
    }
    writes.run();
    List<String> findings = findingsIn(tables);
    for (int i = 0; i < keyed.size(); i++) {
      Table table = keyed.get(i);
      // One row may really have the id -1.
      String surplus =
          "SELECT (SELECT COUNT(*) FROM balsa_assigned WHERE position = %s) - COUNT(*) FROM %s WHERE %s = -1"
              .formatted(i, SqlText.quote(table.name), SqlText.quote(table.key));
      if (SqliteSpace.number(statements.sql, surplus) > 0) {
        findings.add(
            "SQLite has chosen the ids of %s.%s (insert ids that the state holds, or make another column the key)"
                .formatted(table.name, table.key));
      }
      statements.runInternal("DROP TRIGGER temp.balsa_assigned_" + i);
    }
    statements.runInternal("DROP TABLE temp.balsa_assigned");
    report(findings);
  }

  private static List<Table> tablesOf(Sql sql) throws SQLException {
    return sql
        .query(
            ROWID_TABLES,
            row ->
                new Table(
                    row.getString(1),
                    SqlText.of(row.getString(2), /* isH2= */ false),
                    row.getString(3) == null ? "" : row.getString(3)))
        .stream()
        .filter(table -> !Dialect.isInternal(table.name))
        .toList();
  }

  private static List<String> findingsIn(List<Table> tables) {
    List<String> findings = new ArrayList<>();
    for (Table table : tables) {
      if (table.definition.has(0, "CREATE", "VIRTUAL")) {
        findings.add(table.name + " is a virtual table (create it in a migration after the move)");
      } else if (table.key.isEmpty()) {
        findings.add(
            table.name + " has hidden rowids (give it a primary key, and append WITHOUT ROWID)");
      } else if (table.definition.containsAny("AUTOINCREMENT")) {
        findings.add(
            table.name + " counts in sqlite_sequence (remove AUTOINCREMENT, and give the ids)");
      }
    }
    return findings;
  }

  private void report(List<String> findings) throws IOException {
    if (findings.isEmpty()) {
      return;
    }
    String message =
        "each member imports a snapshot of another index, so the replicas would get different ids: "
            + String.join("; ", findings);
    if (refuses) {
      throw new IOException(message + ". Nothing was imported, and the old machine still starts");
    }
    LOG.warn("{}. Run a state check after the move, or use importState", message);
  }
}
