// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.sqlite.SqliteSchemaCopy;
import dev.balsa.raft.health.DatabaseNotes.Origin;
import java.sql.SQLException;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds SQL that every member would run alike, but not as it is meant: a Flyway placeholder, and a
 * foreign key whose action writes a generated column, at which SQLite would halt every member.
 *
 * <p>SQL that has run elsewhere cannot be edited, so a new replica of it is not refused.
 */
@NullMarked
record SchemaMistakes(Dialect database, Origin origin) {
  static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{[^{}\\p{Cc}]{1,100}}");

  private static final Pattern TOKEN =
      Pattern.compile("(?s)'[^']*'|\"[^\"]*\"|--[^\\n]*|/\\*.*?\\*/|" + PLACEHOLDER.pattern());

  private static final String KEYS =
      "SELECT 'the foreign key of the generated column ' || t.name || '.' || c.name"
          + " || ' has an action that would write it; use ON DELETE CASCADE or no action, or an ordinary column'"
          + " FROM sqlite_master t, pragma_foreign_key_list(t.name) k, pragma_table_xinfo(t.name) c"
          + " WHERE t.type = 'table' AND t.rootpage > 0 AND c.name = k.[from] AND c.hidden IN (2, 3)"
          + " AND (k.on_delete LIKE 'SET %' OR k.on_update LIKE 'SET %' OR k.on_update = 'CASCADE')";

  /** Why these statements must not run; null if they have no placeholder outside a comment. */
  @Nullable String placeholderIn(List<String> statements) {
    // The tests of a deployed service must go on, even if its SQL has such a text on purpose.
    if (origin == Origin.NEW_TRIAL || origin == Origin.NEW_REPLICA) {
      return null;
    }
    return statements.stream()
        .flatMap(sql -> TOKEN.matcher(sql).results().map(MatchResult::group))
        .filter(token -> !token.startsWith("--") && !token.startsWith("/*"))
        .flatMap(token -> PLACEHOLDER.matcher(token).results().map(MatchResult::group))
        .findFirst()
        .map(
            "the SQL has the placeholder %s, which Balsa does not replace; write its value, or write the text itself as '$' || '{...}'"
                ::formatted)
        .orElse(null);
  }

  /** The reason for each such key in a database. H2 refuses them itself. */
  List<String> generatedKeysIn(Sql sql) throws SQLException {
    return database.isH2() || origin == Origin.NEW_REPLICA ? List.of() : sql.strings(KEYS);
  }

  /** Refuses the steps from {@code done} on, if they have such a mistake. */
  void requireNoneIn(Schema schema, int done) throws SQLException {
    List<String> steps = schema.steps().stream().skip(done).toList();
    String mistake = placeholderIn(steps);
    if (mistake == null
        && !database.isH2()
        && steps.stream().anyMatch(step -> SqlText.upper(step).contains("REFERENCES"))) {
      mistake = addedKey(schema, done);
    }
    if (mistake != null) {
      throw new SQLException(
          "a schema step is refused: %s. If other members have run it already, start this one once with the option strict set to false"
              .formatted(mistake));
    }
  }

  private @Nullable String addedKey(Schema schema, int done) {
    try (Sql scratch = SqliteSchemaCopy.newDatabase()) {
      schema.prefix(done).runFrom(0, scratch);
      List<String> before = generatedKeysIn(scratch);
      schema.runFrom(done, scratch);
      return generatedKeysIn(scratch).stream()
          .filter(key -> !before.contains(key))
          .findFirst()
          .orElse(null);
    } catch (SQLException e) {
      return null; // the real database reports it, and may have tables that were imported
    }
  }
}
