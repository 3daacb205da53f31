// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.raft.service.Migration;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds schema steps whose effect can differ between members. */
@NullMarked
public final class StepRules {
  private static final Logger LOG = LoggerFactory.getLogger(Dialect.LOGGER);

  /** Many groups of one process share a schema, which needs one warning. */
  private static final Set<Long> WARNED = ConcurrentHashMap.newKeySet();

  private static final int MAX_WARNINGS = 1024;

  private final Schema schema;
  private final Dialect database;
  private final boolean isTimed;

  public StepRules(Schema schema, boolean isTimed) {
    this.schema = schema;
    this.database = schema.database();
    this.isTimed = isTimed;
  }

  /**
   * Refuses such a step if the member is strict, and otherwise warns. A step that has run cannot be
   * edited, so it never refuses a start; strict mode contains its effect instead.
   *
   * @param done how many steps the database has run
   */
  public void check(int done, boolean isStrict) throws SQLException {
    List<SqlText> earlier = new ArrayList<>();
    List<SqlText> old = new ArrayList<>();
    for (int step = 0; step < schema.steps().size(); step++) {
      List<SqlText> statements =
          database.parse(SqlScripts.ofStep(database, schema.steps().get(step))).statements();
      SqlText affected = SqlScripts.affectedByPragma(statements, earlier, /* runsActions= */ true);
      for (SqlText statement : statements) {
        String reason =
            SqlScripts.isKeyPragma(database, statement)
                ? null
                : dependsOnMember(statement, earlier);
        if (reason == null && statement.equals(affected)) {
          reason =
              "follows PRAGMA foreign_keys = OFF, but ON DELETE and ON UPDATE actions do run in a step; do that in a migration";
        }
        if (reason == null && step >= done) {
          reason = dependsOnIndex(statement, old, earlier);
        }
        if (reason != null && isStrict && step >= done) {
          throw new SQLException(
              "schema step %s is not deterministic: \"%s\" %s. If other members have run it already, start this one once with the option strict set to false"
                  .formatted(step + 1, statement, reason));
        } else if (reason != null
            && WARNED.size() < MAX_WARNINGS
            && WARNED.add(schema.fingerprints().get(step))) {
          LOG.warn("schema step {} is not deterministic: it {}", step + 1, reason);
        }
        earlier.add(statement);
        if (step < done) {
          old.add(statement);
        }
      }
    }
  }

  /** Removes what Balsa does anyway; see {@link SqlScripts#ofMigration}. */
  public List<Migration> withoutRedundantSql(List<Migration> migrations) {
    List<SqlText> definitions = new ArrayList<>(schema.statements());
    List<Migration> result = new ArrayList<>();
    for (Migration migration : migrations) {
      int version = migration.version();
      List<String> texts =
          SqlScripts.ofMigration(database, version, migration.statements(), definitions);
      result.add(
          texts.isEmpty() ? migration : Migration.sql(version, texts.toArray(String[]::new)));
      texts.forEach(text -> definitions.addAll(database.parse(text).statements()));
    }
    return result;
  }

  /** Refuses a migration whose effect can differ between members. */
  public void check(Migration migration) {
    if (migration.statements().isEmpty()) {
      throw new IllegalArgumentException(
          "the migration to version %s is a method, which a SQL machine cannot undo; use Migration.sql"
              .formatted(migration.version()));
    }
    for (String text : migration.statements()) {
      for (SqlText statement : database.parse(text).statements()) {
        String reason = dependsOnConnection(statement);
        if (reason == null
            && (Schema.created(statement, "INDEX").isEmpty()
                ? isGenerated(statement, database::usesClock)
                : database.usesClock(statement))) {
          reason = "reads the clock for an index or a generated column; store the time in a column";
        }
        if (reason != null) {
          throw new IllegalArgumentException(
              "the migration to version %s is not deterministic: \"%s\" %s"
                  .formatted(migration.version(), statement, reason));
        }
      }
    }
  }

  private @Nullable String dependsOnConnection(SqlText statement) {
    if (!isData(statement)
        && !statement.isAny(0, "CREATE", "ALTER", "DROP", "COMMENT", "REINDEX")) {
      return "is no DDL or write; the effect of PRAGMA, SET, ATTACH, ANALYZE, VACUUM or an inner BEGIN or COMMIT depends on the connection or on when it runs, so remove it";
    }
    if (isTemporary(statement)) {
      return "creates a temporary or linked object, which is not replicated; use an ordinary table";
    }
    String input = database.localInput(statement);
    if (input != null) {
      return "uses "
          + input
          + ", which can differ between members; derive the value from the rows, or put it into a command";
    }
    if (isGenerated(statement, column -> column.containsAny("SELECT"))) {
      return "generates a column from other rows, so a restore would change it; write the column in the commands";
    }
    return database.usesClock(statement) && !isTimed
        ? "reads the clock, as CURRENT_TIMESTAMP does; implement Timed, and SQL's clock is the replicated time"
        : null;
  }

  private @Nullable String dependsOnMember(SqlText statement, List<SqlText> earlier) {
    String reason = dependsOnConnection(statement);
    if (reason != null) {
      return reason;
    }
    boolean usesClock = database.usesClock(statement);
    boolean fillsRows = fillsRows(statement);
    if (usesClock
        ? fillsRows || statement.has(0, "ALTER") || isGenerated(statement, database::usesClock)
        : fillsRows && reachesClock(statement, earlier)) {
      return "reads the clock outside a command, where there is no replicated time; write a constant, or do it in a migration";
    }
    return null;
  }

  /** Whether a default, trigger or view of a table in the statement reads the clock. */
  private boolean reachesClock(SqlText statement, List<SqlText> earlier) {
    List<String> names = relations(earlier).stream().filter(statement::mentions).toList();
    return earlier.stream()
        .anyMatch(other -> database.usesClock(other) && names.stream().anyMatch(other::mentions));
  }

  /**
   * Members run an appended step at different log indexes. One that has lost a constraint would
   * apply a command that the others reject, and no member would notice.
   */
  private static @Nullable String dependsOnIndex(
      SqlText statement, List<SqlText> old, List<SqlText> earlier) {
    boolean touchesOld = relations(old).stream().anyMatch(statement::mentions);
    if (touchesOld
        && (isCopy(statement)
            || (isData(statement)
                && (relations(old).contains(statement.writtenTable())
                    || statement.containsAny("SELECT", "TRUNCATE"))))) {
      return "reads or changes rows, which differ because members run it at different log indexes; do that in a migration (Versioned.migrations)";
    }
    if (relations(old).contains(tableOfWritingTrigger(statement))) {
      return "adds a trigger to an existing table, which members would fire from different log indexes on; do that in a migration (Versioned.migrations)";
    }
    String dropped = statement.has(0, "DROP") ? statement.name(statement.objectAt(2)) : "";
    boolean loosens =
        (statement.has(0, "ALTER")
                && touchesOld
                && !statement.has(statement.objectAt(2) + 1, "ADD"))
            || old.stream()
                .anyMatch(
                    other ->
                        !dropped.isEmpty()
                            && (dropped.equals(Schema.created(other, "TRIGGER"))
                                || dropped.equals(Schema.created(other, "DOMAIN"))
                                || (other.has(1, "UNIQUE")
                                    && dropped.equals(Schema.created(other, "INDEX")))))
            || isRecreated(Schema.created(statement, "TABLE"), old, earlier);
    return loosens
        ? "can remove a constraint, so this member would accept commands that the others reject; do that in a migration (Versioned.migrations)"
        : null;
  }

  private static boolean isRecreated(String table, List<SqlText> old, List<SqlText> earlier) {
    return relations(old).contains(table)
        && earlier.subList(old.size(), earlier.size()).stream()
            .anyMatch(other -> other.has(0, "DROP", "TABLE") && other.mentions(table));
  }

  /** Empty unless the statement creates a trigger that can do more than raise an error. */
  public static String tableOfWritingTrigger(SqlText statement) {
    int body = statement.find("BEGIN"); // H2's triggers are Java
    return !Schema.created(statement, "TRIGGER").isEmpty()
            && (body < 0
                || statement
                    .slice(body, statement.size())
                    .containsAny("INTO", "UPDATE", "DELETE", "IGNORE"))
        ? statement.name(statement.objectAt(statement.find("ON") + 1))
        : "";
  }

  public static List<String> relations(List<SqlText> statements) {
    return statements.stream()
        .flatMap(other -> Stream.of(Schema.created(other, "TABLE"), Schema.created(other, "VIEW")))
        .filter(name -> !name.isEmpty())
        .toList();
  }

  private static boolean isTemporary(SqlText statement) {
    int i = 1;
    while (statement.isAny(
        i, "OR", "REPLACE", "FORCE", "MEMORY", "CACHED", "LOCAL", "GLOBAL", "VIRTUAL")) {
      i++;
    }
    int name = statement.objectAt(i + 1);
    return statement.has(0, "CREATE")
        && (statement.isAny(i, "TEMP", "TEMPORARY", "LINKED")
            || (statement.has(name - 1, ".") && statement.name(name - 2).equals("TEMP")));
  }

  public static boolean isData(SqlText statement) {
    return statement.isAny(0, "INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE", "WITH", "TRUNCATE");
  }

  public static boolean fillsRows(SqlText statement) {
    return isData(statement) || isCopy(statement);
  }

  private static boolean isCopy(SqlText statement) {
    return !Schema.created(statement, "TABLE").isEmpty() && statement.containsAny("SELECT");
  }

  /** A generated column is computed again at a restore or a read. */
  private static boolean isGenerated(SqlText statement, Predicate<SqlText> test) {
    int open = statement.has(1, "TABLE") ? statement.objectAt(2) + 1 : -1;
    List<SqlText> columns =
        statement.has(0, "ALTER")
            ? List.of(statement)
            : statement.has(open, "(") ? statement.items(open) : List.of();
    return columns.stream().anyMatch(column -> column.find("AS", "(") >= 0 && test.test(column));
  }
}
