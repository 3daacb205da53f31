// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StepRules;
import dev.balsa.jdbc.dialect.Violation;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a statement or its violation on this member is the same on all. Each member runs
 * an appended step at its own start, so the local schema can be ahead of the one that the log has
 * recorded.
 */
@NullMarked
final class UnagreedSteps {
  private static final String ADVICE =
      ". To avoid this, change the schema in migrations (Versioned.migrations), not in appended steps";

  private final Schema local;
  private final List<Long> agreed;
  private final Set<String> newRelations = new HashSet<>();

  UnagreedSteps(Schema local, List<Long> agreed) {
    this.local = local;
    this.agreed = agreed;
  }

  /**
   * Why the statement might copy or pick rows in another order elsewhere; null if it cannot. The
   * order decides the rowids of copies, and the rows within a LIMIT.
   */
  @Nullable String doubtAboutOrder(Sql sql, SqlText statement) {
    if (local.database().isH2()
        || statement.writeAt() < 0
        || statement.find("ORDER", "BY") >= 0
        || !(statement.containsAny("LIMIT")
            || (statement.isAny(statement.writeAt(), "INSERT", "REPLACE")
                && statement.containsAny("SELECT")))) {
      return null;
    }
    for (int step = agreed.size(); step < local.steps().size(); step++) {
      for (SqlText change : local.statementsOf(step)) {
        if (!Schema.created(change, "INDEX").isEmpty() && reorders(sql, statement, change)) {
          return "the index of schema step %s, which the group had not recorded at this index, changes the order of its rows; replace this replica%s"
              .formatted(step + 1, ADVICE);
        }
      }
    }
    return null;
  }

  /** A search for one value in each column of the index keeps the order of the rowids. */
  private boolean reorders(Sql sql, SqlText statement, SqlText index) {
    int columns = index.items(index.objectAt(index.find("ON") + 1) + 1).size();
    try (Statement query = sql.connection().createStatement();
        ResultSet row = query.executeQuery("EXPLAIN QUERY PLAN " + statement.source)) {
      while (row.next()) {
        String plan = row.getString("detail");
        if (local.database().parse(plan).mentions(Schema.created(index, "INDEX"))
            && (plan.split("=\\?", -1).length <= columns || statement.containsAny("IN", "OR"))) {
          return true;
        }
      }
      return false;
    } catch (SQLException e) {
      return true; // the statement itself would fail in the same way
    }
  }

  /** Why a statement that succeeds here might have another effect elsewhere; null if it cannot. */
  @Nullable String doubtAboutEffect(SqlText statement) {
    List<Long> own = local.fingerprints();
    for (int step = 0; step < agreed.size(); step++) {
      // Without a constraint that the others have, it would apply the commands that they reject.
      if (step < own.size()
          ? !own.get(step).equals(agreed.get(step))
          : !Schema.onlyAdds(agreed.get(step))) {
        return "this member has not run the schema step %s that the group has recorded; start it with the group's schema, or replace this replica"
            .formatted(step + 1);
      }
    }
    List<String> old = StepRules.relations(local.prefix(agreed.size()).statements());
    for (int step = agreed.size(); step < own.size(); step++) {
      for (SqlText change : local.statementsOf(step)) {
        String relation = silentlyChanged(change, statement);
        if (old.contains(relation) && statement.mentions(relation)) {
          return "schema step %s, which the group had not recorded at this index, could change its effect; replace this replica%s"
              .formatted(step + 1, ADVICE);
        }
      }
    }
    return null;
  }

  /** The table or view on which the step can change the statement without an error; or empty. */
  private static String silentlyChanged(SqlText step, SqlText statement) {
    boolean isWrite = statement.writeAt() >= 0;
    if (step.has(0, "CREATE", "UNIQUE")) {
      // These clauses resolve a conflict with any key.
      boolean resolves =
          statement.has(statement.writeAt(), "REPLACE")
              || statement.isAny(statement.writeAt() + 2, "IGNORE", "REPLACE")
              || statement.find("CONFLICT", "DO") >= 0;
      return isWrite && resolves ? step.name(step.objectAt(step.find("ON") + 1)) : "";
    } else if (step.has(0, "DROP", "VIEW")) {
      return step.name(step.objectAt(2));
    } else if (step.has(0, "CREATE", "OR")) {
      return Schema.created(step, "VIEW");
    }
    return isWrite ? StepRules.tableOfWritingTrigger(step) : "";
  }

  /** Why other members might not find this violation; null if they all do. */
  @Nullable String doubt(Sql sql, SqlText failed, Violation violation) throws SQLException {
    if (!local.prefix(agreed.size()).fingerprints().equals(agreed)) {
      return "this member's %s schema steps do not begin with the %s that the group has recorded; start it with the group's schema"
          .formatted(local.steps().size(), agreed.size());
    }
    SqlText subject = local.database().parse(violation.name() + "\n" + violation.detail());
    for (int step = agreed.size(); step < local.steps().size(); step++) {
      for (SqlText statement : local.statementsOf(step)) {
        if (!isHarmless(sql, statement, failed, subject, violation)) {
          return "schema step %s, which the group had not recorded at this index, could be the cause; replace this replica, or skip the command%s"
              .formatted(step + 1, ADVICE);
        }
      }
    }
    return null;
  }

  private boolean isHarmless(
      Sql sql, SqlText step, SqlText failed, SqlText subject, Violation violation)
      throws SQLException {
    String relation = Schema.created(step, "TABLE") + Schema.created(step, "VIEW");
    if (!relation.isEmpty()) {
      if (local.prefix(agreed.size()).statements().stream()
          .anyMatch(
              old -> relation.equals(Schema.created(old, "TABLE") + Schema.created(old, "VIEW")))) {
        return !step.has(1, "OR"); // IF NOT EXISTS has changed nothing; OR REPLACE has
      }
      newRelations.add(relation);
      return !failed.mentions(relation)
          && !(violation.kind() == Violation.Kind.REFUSED_SQL && step.has(1, "VIRTUAL"))
          && !(violation.kind() == Violation.Kind.FOREIGN_KEY && hasChildRows(sql, step));
    }
    if (!Schema.created(step, "INDEX").isEmpty()) {
      int table = step.objectAt(step.find("ON") + 1);
      boolean isInvolved = failed.mentions(step.name(table)) || subject.mentions(step.name(table));
      if (step.has(1, "UNIQUE")) {
        return !isInvolved;
      }
      // An expression in an index can fail, and an index can change the order of an UPDATE.
      boolean hasExpression =
          step.closing(table + 1) < step.size() - 1
              || step.items(table + 1).stream()
                  .anyMatch(
                      key -> key.size() > 1 && !key.isAny(1, "ASC", "DESC", "COLLATE", "NULLS"));
      return !(hasExpression
              && violation.kind() != Violation.Kind.CONSTRAINT
              && violation.kind() != Violation.Kind.FOREIGN_KEY)
          && !violation.usedIndexes().contains(Schema.created(step, "INDEX"));
    }
    if (step.has(0, "ALTER", "TABLE")) {
      int table = step.objectAt(2);
      return newRelations.contains(step.name(table))
          ? !step.containsAny("REFERENCES", "RENAME")
          : isPlainColumn(step, table, failed, subject)
              && !(step.containsAny("REFERENCES")
                  && violation.kind() == Violation.Kind.FOREIGN_KEY);
    }
    if (!Schema.created(step, "TRIGGER").isEmpty()) {
      return newRelations.contains(step.name(step.objectAt(step.find("ON") + 1)));
    }
    return step.has(0, "COMMENT")
        || (step.has(0, "INSERT") && newRelations.contains(step.writtenTable()));
  }

  /** The rows of a new table can keep a row of an old one from being deleted. */
  private static boolean hasChildRows(Sql sql, SqlText step) throws SQLException {
    if (!step.containsAny("REFERENCES")) {
      return false;
    }
    int from = step.find("TABLE") + 1;
    int last = step.objectAt(from);
    String name = step.slice(step.has(last - 1, ".") ? last - 2 : last, last + 1).toString();
    return !sql.strings("SELECT 'row' FROM " + name + " LIMIT 1").isEmpty();
  }

  private boolean isPlainColumn(SqlText step, int table, SqlText failed, SqlText subject) {
    int at = step.objectAt(step.has(table + 2, "COLUMN") ? table + 3 : table + 2);
    String column = step.name(at);
    SqlText definition = step.slice(at, step.size());
    int value = definition.find("DEFAULT");
    boolean hasDomain =
        local.statements().stream()
            .map(other -> Schema.created(other, "DOMAIN") + Schema.created(other, "TYPE"))
            .anyMatch(domain -> !domain.isEmpty() && definition.mentions(domain));
    return step.has(table + 1, "ADD")
        && !column.isEmpty()
        && !hasDomain
        && !definition.containsAny(
            "CONSTRAINT", "UNIQUE", "PRIMARY", "CHECK", "AS", "GENERATED", "UPDATE", "SELECT")
        && (value < 0
            ? definition.find("NOT", "NULL") < 0
            : isConstant(definition.slice(value + 1, definition.size())))
        && !(failed.mentions(step.name(table)) && failed.mentions(column))
        && !(subject.mentions(column)
            && (subject.mentions(step.name(table)) || failed.mentions(step.name(table))));
  }

  private boolean isConstant(SqlText value) {
    for (int i = 0; i < value.size(); i++) {
      if (!value.call(i).isEmpty()) {
        return false;
      }
    }
    return !local.database().usesClock(value) && local.database().localInput(value) == null;
  }
}
