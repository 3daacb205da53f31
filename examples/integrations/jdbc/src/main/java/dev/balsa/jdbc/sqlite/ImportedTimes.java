// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Parameters;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses times in an imported file that equal no value which Balsa binds. SQLite's driver stores
 * the {@code toString()} of a {@code java.time} value, and {@link Parameters} a form that sorts.
 * The rows are not converted, because the application may bind such text as a String.
 */
@NullMarked
final class ImportedTimes {
  private static final int COLUMNS_PER_SCAN = 50;
  private static final String TABLES =
      "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND name NOT GLOB 'sqlite_*' ORDER BY name";

  /** The offset at the end of a text has this length. */
  private static final String OFFSET_LENGTH = "iif(@ GLOB '*Z', 1, 6)";

  /** In both SQL expressions, {@code @} stands for the column. */
  private record Form(String type, String pattern, String converted) {
    String condition() {
      return pattern + " AND @ <> " + converted;
    }
  }

  private static final List<Form> FORMS =
      List.of(
          new Form(
              "LocalDateTime",
              "@ GLOB '????-??-??T??:??*' AND substr(@, 12) NOT GLOB '*[^0-9:.]*'",
              "substr(@, 1, 10) || ' ' || " + timeOfDay("substr(@, 12)")),
          new Form(
              "Instant",
              "@ GLOB '????-??-??T??:??:??*Z' AND substr(@, 12) NOT GLOB '*[^0-9:.Z]*' AND strftime('%s', substr(@, 1, 19)) NOT NULL",
              "strftime('%s', substr(@, 1, 19)) * 1000 + substr(rtrim(substr(@, 21), 'Z') || '000', 1, 3)"),
          new Form(
              "OffsetDateTime",
              "(@ GLOB '????-??-??T??:??*[+-]??:??' OR @ GLOB '????-??-??T??:??Z')",
              "substr(@, 1, 11) || %s || substr(@, -%s)"
                  .formatted(
                      timeOfDay("substr(@, 12, length(@) - 11 - " + OFFSET_LENGTH + ")"),
                      OFFSET_LENGTH)),
          new Form(
              "LocalTime",
              "@ GLOB '[0-2]?:[0-5]?*' AND @ NOT GLOB '*[^0-9:.]*' AND (length(@) = 5 OR @ GLOB '??:??:??.*')",
              timeOfDay("@")),
          new Form(
              "Duration",
              "@ GLOB 'PT[0-9-]*[HMS]' AND substr(@, 3) NOT GLOB '*[^0-9.HMS-]*'",
              // In a product, SQLite reads the number at the start of a text.
              "CAST(round((@ GLOB '*H*') * substr(@, 3) * 3600000"
                  + " + (@ GLOB '*M*') * substr(@, max(2, instr(@, 'H')) + 1) * 60000"
                  + " + substr(@, max(2, instr(@, 'H'), instr(@, 'M')) + 1) * 1000) AS INTEGER)"));

  /** The type of a value that needs a conversion, or NULL. The first case saves time. */
  private static final String TYPE =
      FORMS.stream()
          .map(form -> " WHEN %s THEN '%s'".formatted(form.condition(), form.type))
          .collect(
              Collectors.joining(
                  "", "CASE WHEN typeof(@) <> 'text' OR @ NOT GLOB '[0-9P]*' THEN NULL", " END"));

  private ImportedTimes() {}

  /** Adds missing seconds, and removes the zeros at the end of a fraction. */
  private static String timeOfDay(String text) {
    return "iif(instr(@, '.'), rtrim(rtrim(%1$s, '0'), '.'), substr(%1$s || ':00', 1, 8))"
        .formatted(text);
  }

  /** A table that the user adds to the file, to keep them. It is dropped. */
  private static final String KEEP = "keep_times_as_text";

  static void requireBindable(Sql sql) throws SQLException {
    if (sql.strings(TABLES).contains(KEEP)) {
      sql.execute("DROP TABLE " + KEEP);
      return;
    }
    List<String> updates = new ArrayList<>();
    for (String table : sql.strings(TABLES)) {
      List<String> columns = sql.strings("SELECT name FROM pragma_table_info(?)", table);
      // Flyway's own times are never compared with a parameter.
      if (Dialect.isInternal(table) || columns.contains("installed_rank")) {
        continue;
      }
      // In parts, because SQLite limits the length of a statement.
      for (int from = 0; from < columns.size(); from += COLUMNS_PER_SCAN) {
        int to = Math.min(columns.size(), from + COLUMNS_PER_SCAN);
        scan(sql, table, columns.subList(from, to), updates);
      }
    }
    if (!updates.isEmpty()) {
      throw new SQLException(
          "it holds times as sqlite-jdbc writes them. Balsa binds them in another form, so comparisons and UNIQUE constraints would miss these rows. If you bind them as strings, run 'CREATE TABLE %s (x)' in a copy of the file. Otherwise convert them there, and import the copy:%n%s"
              .formatted(KEEP, String.join(System.lineSeparator(), updates)));
    }
  }

  private static void scan(Sql sql, String table, List<String> columns, List<String> updates)
      throws SQLException {
    String query =
        columns.stream()
            .map(column -> "coalesce(group_concat(DISTINCT " + on(column, TYPE) + "), '')")
            .collect(Collectors.joining(" || ';' || ", "SELECT ", " FROM " + SqlText.quote(table)));
    String[] types = sql.strings(query).get(0).split(";", -1);
    for (int i = 0; i < types.length; i++) {
      for (Form form : FORMS) {
        if (List.of(types[i].split(",", -1)).contains(form.type)) {
          updates.add(updateOf(table, columns.get(i), form));
        }
      }
    }
  }

  private static String updateOf(String table, String column, Form form) {
    String change = on(column, "@ = " + form.converted + " WHERE " + form.pattern);
    return "UPDATE %s SET %s; -- %s"
        .formatted(SqlText.quote(table), change, form.type)
        .replaceAll("\\p{Cc}", " ");
  }

  private static String on(String column, String expression) {
    return expression.replace("@", SqlText.quote(column));
  }
}
