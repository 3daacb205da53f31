// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.h2;

import dev.balsa.jdbc.dialect.Journal;
import dev.balsa.jdbc.dialect.ParsedStatement;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlClock;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StrictMode;
import dev.balsa.jdbc.dialect.Violation;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Strict mode on one H2 connection. Not thread-safe. */
@NullMarked
final class H2StrictMode implements StrictMode {
  private static final int MAX_CACHED = 256;

  /**
   * Something that is not replicated, in a definition from before strict mode.
   *
   * @param defaultOf the column whose default it is, so that a value for it avoids it; or empty
   */
  private record LocalInput(String table, String defaultOf, String what) {}

  private record Reviewed(String text, @Nullable String localInput, boolean needsOtherLocale) {}

  private final Sql sql;
  private final Journal journal;
  private final Map<String, String> localViews;
  private final List<LocalInput> localInputs = new ArrayList<>();
  private final Map<String, Reviewed> reviewed = new HashMap<>();
  private final boolean schemaUsesClock;
  private final boolean schemaNeedsOtherLocale;
  private @Nullable SqlClock sessionClock;

  H2StrictMode(
      Sql sql, Journal journal, Schema schema, boolean hasRunSteps, boolean usesUtc, Path scratch)
      throws IOException, SQLException {
    this.sql = sql;
    this.journal = journal;
    this.localViews = schema.localViews();
    this.schemaUsesClock = schema.statements().stream().anyMatch(H2Functions::usesClock);
    this.schemaNeedsOtherLocale =
        schema.statements().stream().anyMatch(H2Functions::needsOtherLocale);
    // A commit in the middle of a batch is safe here: only a flush stores anything.
    sql.commit();
    journal.clear();
    // A restore drops the effect of SET steps and temporary tables, and puts the constraints into
    // the order that every restored member has.
    if (hasRunSteps
        || (usesUtc && hasLocallyGeneratedColumns())
        || (schemaUsesClock
            && sql.strings("SCRIPT NODATA").stream()
                .anyMatch(line -> H2Functions.usesClock(SqlText.of(line, true))))) {
      sql.replaceBy(H2Dump.copy(sql, scratch, H2Functions::withReplicatedClock));
    }
    if (usesUtc) {
      sql.execute("SET TIME ZONE 'UTC'");
    }
    findLocalInputs();
  }

  /** A member that restarts computes them in UTC from now on, so all members must do that now. */
  private boolean hasLocallyGeneratedColumns() throws SQLException {
    return !H2Dump.isJvmInUtc()
        && !H2Dump.isInForeignZone(sql)
        && !sql.strings(
                "SELECT column_name FROM information_schema.columns WHERE is_generated = 'ALWAYS'")
            .isEmpty();
  }

  private void findLocalInputs() throws SQLException {
    for (List<String> definition :
        sql.query(
            "SELECT c.table_name, c.column_name, COALESCE(c.column_default, d.domain_default, '') FROM information_schema.columns c"
                + " LEFT JOIN information_schema.domains d ON d.domain_name = c.domain_name WHERE c.table_schema <> 'INFORMATION_SCHEMA'"
                + " UNION SELECT table_name, '', CONCAT(column_on_update, ' ', generation_expression) FROM information_schema.columns"
                + " UNION SELECT t.table_name, '', k.check_clause FROM information_schema.table_constraints t"
                + " JOIN information_schema.check_constraints k ON k.constraint_name = t.constraint_name ORDER BY 1, 2, 3",
            row -> List.of(row.getString(1), row.getString(2), row.getString(3)))) {
      String input = H2Functions.localInput(SqlText.of(definition.get(2), true));
      if (input != null) {
        localInputs.add(new LocalInput(definition.get(0), definition.get(1), input));
      }
    }
  }

  @Override
  public <T> T run(
      ParsedStatement statement,
      @Nullable Object[] values,
      SqlClock clock,
      Sql.Execution<T> execution)
      throws SQLException {
    Reviewed known = check(statement);
    if (clock.mustAgree() && known.localInput != null) {
      throw new Violation.Found(Violation.localInput(known.localInput));
    } else if (clock.mustAgree() && known.needsOtherLocale) {
      // No rejection, since other members can run the statement.
      throw new SQLException(
          "H2's UPPER and LOWER follow this JVM's locale "
              + Locale.getDefault()
              + "; start it with -Duser.language=en");
    }
    if (schemaUsesClock || statement.usesClock()) {
      beforeRepeat(clock);
    }
    if (statement.isWrite()) {
      journal.add(known.text, values, clock);
    }
    return sql.run(known.text, values, execution);
  }

  @Override
  public void beforeRepeat(SqlClock clock) throws SQLException {
    if (!clock.equals(sessionClock) || clock.millis() == 0) {
      H2Functions.setClock(sql, clock.read());
      sessionClock = clock;
    }
  }

  private Reviewed check(ParsedStatement statement) {
    SqlText text = statement.text();
    Reviewed known = reviewed.get(text.source);
    if (known == null) {
      known =
          new Reviewed(
              H2Functions.withReplicatedClock(text.source),
              localInputOf(statement),
              schemaNeedsOtherLocale || H2Functions.needsOtherLocale(text));
      if (reviewed.size() >= MAX_CACHED) {
        reviewed.clear();
      }
      reviewed.put(text.source, known);
    }
    return known;
  }

  private @Nullable String localInputOf(ParsedStatement statement) {
    SqlText text = statement.text();
    for (Map.Entry<String, String> view : localViews.entrySet()) {
      if (text.mentions(view.getKey())) {
        return view.getValue();
      }
    }
    for (LocalInput input : localInputs) {
      if (statement.isWrite()
          && !text.has(0, "DELETE")
          && SqlText.upper(input.table).equals(text.writtenTable())
          && (input.defaultOf.isEmpty() || usesDefault(text, input))) {
        return input.what;
      }
    }
    return null;
  }

  private static boolean usesDefault(SqlText text, LocalInput input) {
    // An INSERT without a list of columns gives them all.
    boolean givesAll =
        text.find("VALUES") > 0
            && SqlText.upper(input.table).equals(text.name(text.find("VALUES") - 1));
    return text.containsAny("DEFAULT")
        || !(text.has(0, "UPDATE") || givesAll || text.mentions(input.defaultOf));
  }
}
