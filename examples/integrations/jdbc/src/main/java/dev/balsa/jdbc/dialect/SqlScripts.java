// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Removes from schema steps and migrations what people and tools write into SQL files, and Balsa
 * does anyway. A text without any of that stays as it is, character for character.
 */
@NullMarked
public final class SqlScripts {
  private static final char BYTE_ORDER_MARK = '\uFEFF';
  private static final Set<String> ON = Set.of("ON", "TRUE", "YES", "1");
  private static final Set<String> OFF = Set.of("OFF", "FALSE", "NO", "0");

  private SqlScripts() {}

  /**
   * The text to run for a step: without byte order marks, an outer transaction, and the tables that
   * SQLite creates itself but {@code .schema} prints.
   */
  public static String ofStep(Dialect database, String step) {
    SqlText text = withoutMarks(database, step);
    List<SqlText> statements = text.statements();
    List<SqlText> removed = new ArrayList<>(outerTransaction(database, statements));
    if (!database.isH2()) {
      statements.stream().filter(each -> isCreatedBySqlite(each, statements)).forEach(removed::add);
    }
    return without(text, removed);
  }

  /**
   * The texts to log for a migration: without byte order marks, an outer transaction, and pragmas
   * on foreign keys. Earlier releases can run the result, so it needs no feature level.
   *
   * @param definitions the statements of the steps and of the earlier migrations
   * @throws IllegalArgumentException if the texts rely on the actions of foreign keys
   */
  static List<String> ofMigration(
      Dialect database, int version, List<String> sources, List<SqlText> definitions) {
    List<SqlText> texts = new ArrayList<>();
    sources.forEach(source -> addSeparated(database, withoutMarks(database, source), texts));
    List<SqlText> statements = texts.stream().flatMap(text -> text.statements().stream()).toList();
    SqlText affected = affectedByPragma(statements, definitions, /* runsActions= */ false);
    if (affected != null) {
      throw new IllegalArgumentException(
          "the migration to version %s has \"%s\" after PRAGMA foreign_keys = ON, but ON DELETE and ON UPDATE actions do not run in a migration; change the child rows in statements of their own, and remove the PRAGMA"
              .formatted(version, affected));
    }
    List<SqlText> removed = new ArrayList<>(outerTransaction(database, statements));
    statements.stream().filter(each -> isKeyPragma(database, each)).forEach(removed::add);
    List<String> result = new ArrayList<>();
    for (SqlText text : texts) {
      int count = text.statements().size();
      result.add(
          without(text, statements.stream().limit(count).filter(removed::contains).toList()));
      statements = statements.subList(count, statements.size());
    }
    return result;
  }

  /**
   * {@link SqlText#statements} takes columns named trigger and begin for the start of a trigger's
   * body, and SQLite would skip the statements after them without an error. Logged migrations must
   * keep that split, so the text is cut there before it is logged.
   */
  private static void addSeparated(Dialect database, SqlText text, List<SqlText> texts) {
    for (SqlText statement : text.statements()) {
      int end = statement.find(";");
      boolean isTrigger = statement.has(statement.isAny(1, "TEMP", "TEMPORARY") ? 2 : 1, "TRIGGER");
      if (!isTrigger && end >= 0 && end < statement.size() - 1) {
        texts.add(database.parse(text.source.substring(0, statement.start(end))));
        addSeparated(database, database.parse(text.source.substring(statement.end(end))), texts);
        return;
      }
    }
    texts.add(text);
  }

  /** Files that were joined have one in the middle. In a string it is data. */
  private static SqlText withoutMarks(Dialect database, String source) {
    SqlText text = database.parse(source);
    StringBuilder result = new StringBuilder(source);
    for (int i = text.size() - 1; i >= 0; i--) {
      if (source.charAt(text.start(i)) == BYTE_ORDER_MARK) {
        result.deleteCharAt(text.start(i));
      }
    }
    return database.parse(result.toString());
  }

  private static String without(SqlText text, List<SqlText> statements) {
    StringBuilder result = new StringBuilder(text.source);
    for (SqlText statement : statements) {
      int start = statement.start(0);
      int end = statement.end(statement.size() - 1);
      result.replace(start, end, " ".repeat(end - start));
    }
    return result.toString();
  }

  /** The BEGIN and COMMIT around all other statements but pragmas; empty unless there are both. */
  private static List<SqlText> outerTransaction(Dialect database, List<SqlText> statements) {
    List<SqlText> others =
        statements.stream().filter(each -> !isKeyPragma(database, each)).toList();
    if (others.size() < 2) {
      return List.of();
    }
    SqlText first = others.get(0);
    SqlText last = others.get(others.size() - 1);
    int word = first.isAny(1, "DEFERRED", "IMMEDIATE", "EXCLUSIVE") ? 2 : 1;
    return first.has(0, "BEGIN")
            && endsAt(first, word)
            && last.isAny(0, "COMMIT", "END")
            && endsAt(last, 1)
        ? List.of(first, last)
        : List.of();
  }

  private static boolean endsAt(SqlText statement, int i) {
    return statement.size() == (statement.isAny(i, "TRANSACTION", "WORK") ? i + 1 : i);
  }

  /** Whether it only sets or checks when foreign keys are enforced. Balsa always enforces them. */
  static boolean isKeyPragma(Dialect database, SqlText statement) {
    return !database.isH2()
        && Set.of("FOREIGN_KEYS", "DEFER_FOREIGN_KEYS", "FOREIGN_KEY_CHECK")
            .contains(pragmaOf(statement));
  }

  private static String pragmaOf(SqlText statement) {
    return statement.has(0, "PRAGMA") ? statement.name(statement.objectAt(1)) : "";
  }

  /**
   * The first statement that can have another effect than its author expects, because a pragma
   * before it turns the actions of foreign keys on or off, which Balsa ignores; or null.
   *
   * @param runsActions whether Balsa runs the actions for these statements
   */
  static @Nullable SqlText affectedByPragma(
      List<SqlText> statements, List<SqlText> definitions, boolean runsActions) {
    List<SqlText> known = new ArrayList<>(definitions);
    boolean expectsActions = runsActions;
    for (SqlText statement : statements) {
      if (pragmaOf(statement).equals("FOREIGN_KEYS")) {
        int at = statement.objectAt(1) + 2;
        String value = statement.nameOrString(at);
        expectsActions = ON.contains(value) || (expectsActions && !OFF.contains(value));
      } else if (expectsActions != runsActions && canStartAction(statement, known)) {
        return statement;
      }
      known.add(statement);
    }
    return null;
  }

  private static boolean canStartAction(SqlText statement, List<SqlText> definitions) {
    boolean isData = StepRules.isData(statement);
    boolean deletes =
        statement.has(0, "DROP", "TABLE")
            || statement.has(0, "REPLACE")
            || (isData
                && (statement.containsAny("DELETE") || statement.find("OR", "REPLACE") >= 0));
    boolean updates = isData && statement.containsAny("UPDATE");
    return definitions.stream()
        .anyMatch(
            other ->
                (deletes && hasAction(other, "DELETE")) || (updates && hasAction(other, "UPDATE")));
  }

  private static boolean hasAction(SqlText definition, String event) {
    return definition.find("ON", event, "CASCADE") >= 0 || definition.find("ON", event, "SET") >= 0;
  }

  private static boolean isCreatedBySqlite(SqlText statement, List<SqlText> step) {
    if (!statement.has(0, "CREATE", "TABLE")) {
      return false;
    }
    int name = statement.objectAt(2);
    String table = statement.nameOrString(name);
    boolean isQuoted = statement.word(name).isEmpty(); // as the modules write it
    // After a VACUUM, .schema prints the tables of a virtual table before it, which then fails.
    return table.matches("SQLITE_(SEQUENCE|STAT[1-4])")
        || (isQuoted
            && step.stream().anyMatch(other -> ShadowTables.of(other).contains(table))
            && step.stream().noneMatch(other -> other.isAny(0, "DROP", "ALTER")));
  }
}
