// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.lint.Warnings;
import dev.balsa.raft.simulator.service.SqlTables;
import dev.balsa.raft.simulator.service.SqlTables.Column;
import dev.balsa.raft.simulator.service.SqlTables.Index;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Finds what a migration forgets when it rebuilds a table, which means that it drops or renames the
 * table and puts another in its place. A raise cannot be undone, so the loss would be permanent.
 */
@NullMarked
final class RebuildCheck {
  private final Map<String, Warning> losses = new LinkedHashMap<>();

  /**
   * The names of the warnings that some run has disproved. A conversion or a filter can leave only
   * defaults in one run's rows, but a forgotten column has them in all.
   */
  private final Set<String> disproved = new TreeSet<>();

  /** Runs the raise to this version, and compares the rebuilt tables before and after it. */
  void watch(TypedMachine<?, ?> machine, int target, Runnable raise) {
    TypedControl control = TypedControl.find(machine).orElseThrow();
    List<Migration> due =
        (machine instanceof Versioned versioned ? versioned.migrations() : List.<Migration>of())
            .stream()
                .filter(each -> each.version() > control.version() && each.version() <= target)
                .toList();
    SqlTables before = due.isEmpty() ? null : SqlTables.of(machine).orElse(null);
    if (before == null) {
      raise.run();
      return;
    }
    Map<Column, List<String>> values = new LinkedHashMap<>();
    before.columns().stream()
        .filter(column -> rebuildingVersion(due, column.table()) > 0)
        .forEach(column -> values.put(column, before.values(column)));
    List<Index> indexes = before.indexes();
    raise.run();
    if (control.version() == target && !values.isEmpty()) {
      SqlTables after = SqlTables.of(machine).orElseThrow();
      checkValues(due, values, after);
      checkIndexes(due, values.keySet(), indexes, after);
    }
  }

  /** Call it after the last run. */
  void report(Warnings warnings) {
    losses.values().stream()
        .filter(loss -> !disproved.contains(loss.name()))
        .forEach(warnings::add);
  }

  private void checkValues(List<Migration> due, Map<Column, List<String>> old, SqlTables after) {
    List<Column> columns = after.columns();
    old.forEach(
        (was, values) -> {
          for (Column column : columns.stream().filter(isSameAs(was)).toList()) {
            checkColumn(due, column, values, after);
          }
        });
  }

  private void checkColumn(List<Migration> due, Column column, List<String> old, SqlTables after) {
    String table = column.table();
    String ofRows = name(due, table, rowsOf(table));
    if (after.isEmpty(table)) {
      if (!old.isEmpty()) {
        addLoss(ofRows, "The rebuilt table is empty. Copy the rows before you drop the old one.");
      }
      return;
    }
    disproved.add(ofRows);
    String ofValues = name(due, table, "the values of " + table + "." + column.name());
    if (!after.isUnfilled(column)) {
      disproved.add(ofValues);
    } else if (!after.values(column).containsAll(old)) {
      addLoss(ofValues, "The rebuilt table has the column, but none of its values. Copy it too.");
    }
  }

  private void checkIndexes(
      List<Migration> due, Set<Column> old, List<Index> was, SqlTables after) {
    List<Column> columns = after.columns();
    List<Column> dropped =
        old.stream().filter(column -> columns.stream().noneMatch(isSameAs(column))).toList();
    List<Index> indexes = after.indexes();
    for (Index index : was) {
      boolean isIntended =
          due.stream().anyMatch(each -> has(each, "DROP INDEX (IF EXISTS )?%s", index.name()))
              || dropped.stream().anyMatch(column -> uses(index, column));
      boolean isKept =
          indexes.stream().anyMatch(other -> keeps(other, index, was))
              || columns.stream().anyMatch(column -> isRowIdFor(column, index));
      boolean isTableReported = losses.containsKey(name(due, index.table(), rowsOf(index.table())));
      if (rebuildingVersion(due, index.table()) == 0 || isIntended || isKept || isTableReported) {
        continue;
      }
      if (!index.definition().isEmpty()) {
        add(
            name(due, index.table(), "the index " + index.name()),
            "Dropping the old table %s drops its indexes. Create this one again, or drop it by name."
                .formatted(index.table()));
      } else if (index.isUnique()) {
        String key = index.columns().replaceAll(",$", "");
        add(
            name(due, index.table(), "the unique key %s(%s)".formatted(index.table(), key)),
            "The rebuilt table accepts duplicates. Declare the UNIQUE or PRIMARY KEY again.");
      }
    }
  }

  private static String rowsOf(String table) {
    return "the rows of " + table;
  }

  /** The name of an index that a constraint implies is generated, and so means nothing. */
  private static boolean keeps(Index other, Index index, List<Index> was) {
    if (index.definition().isEmpty()) {
      return replaces(other, index);
    }
    // A renamed table takes its indexes along, and CREATE INDEX IF NOT EXISTS then does nothing.
    boolean isSame =
        other.name().equalsIgnoreCase(index.name())
            && other.table().equalsIgnoreCase(index.table())
            && (other.isUnique() || !index.isUnique());
    return isSame || (!was.contains(other) && replaces(other, index));
  }

  /** SQLite's INTEGER PRIMARY KEY is unique and ordered, and has no index. */
  private static boolean isRowIdFor(Column column, Index index) {
    return column.isRowId()
        && column.table().equalsIgnoreCase(index.table())
        && index.columns().equalsIgnoreCase(column.name() + ",");
  }

  private static boolean replaces(Index other, Index index) {
    String columns = index.columns();
    return other.table().equalsIgnoreCase(index.table())
        && (index.isUnique()
            ? other.isUnique() && other.columns().equalsIgnoreCase(columns)
            : other.columns().regionMatches(true, 0, columns, 0, columns.length()));
  }

  private static boolean uses(Index index, Column column) {
    return index.table().equals(column.table())
        && Pattern.compile("(?i)(?<!\\w)" + Pattern.quote(column.name()) + "(?!\\w)")
            .matcher(index.columns() + index.definition())
            .find();
  }

  private static Predicate<Column> isSameAs(Column one) {
    return other ->
        other.table().equalsIgnoreCase(one.table()) && other.name().equalsIgnoreCase(one.name());
  }

  /** That of the last migration which drops or renames the table; 0 if none does. */
  private static int rebuildingVersion(List<Migration> due, String table) {
    return due.stream()
        .filter(
            each ->
                has(each, "DROP TABLE (IF EXISTS )?%s", table)
                    || has(each, "ALTER TABLE (IF EXISTS )?%s RENAME TO", table))
        .mapToInt(Migration::version)
        .max()
        .orElse(0);
  }

  /** Whether a statement begins so, with the object's name in place of {@code %s}. */
  private static boolean has(Migration migration, String start, String object) {
    String name = "(\\S+\\.)?[\"'`\\[]?" + Pattern.quote(object) + "[\"'`\\]]?";
    Pattern pattern = Pattern.compile("(?i)" + start.replace("%s", name) + "( |$)");
    return SqlScript.statements(migration.statements()).stream()
        .anyMatch(statement -> pattern.matcher(statement).lookingAt());
  }

  private static String name(List<Migration> due, String table, String what) {
    return "the migration to version %s loses %s".formatted(rebuildingVersion(due, table), what);
  }

  private void addLoss(String name, String detail) {
    losses.putIfAbsent(name, Warning.ofFault(name, detail));
  }

  private void add(String name, String detail) {
    losses.putIfAbsent(name, new Warning(name, detail));
  }
}
