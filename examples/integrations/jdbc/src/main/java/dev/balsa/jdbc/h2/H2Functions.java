// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.h2;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Knows which of H2's functions are not deterministic. Its clock cannot be replaced, so the text is
 * rewritten to read a variable of the session.
 */
@NullMarked
public final class H2Functions {
  /** The SQLSTATE with which a statement fails if it reads the clock and there is none. */
  static final String NO_CLOCK = "BA001";

  private static final String VARIABLE = "BALSA_NOW";
  private static final String NOW =
      "COALESCE(CAST(@"
          + VARIABLE
          + " AS TIMESTAMP(3) WITH TIME ZONE), SIGNAL('"
          + NO_CLOCK
          + "', 'no clock'))";

  /** The type of each clock function, with a place for the precision. */
  private static final Map<String, String> CLOCK_KEYWORDS =
      Map.of(
          "CURRENT_TIMESTAMP",
          "TIMESTAMP%s WITH TIME ZONE",
          "CURRENT_TIME",
          "TIME%s WITH TIME ZONE",
          "CURRENT_DATE",
          "DATE%s",
          "LOCALTIMESTAMP",
          "TIMESTAMP%s",
          "LOCALTIME",
          "TIME%s");

  private static final Map<String, String> CLOCK_FUNCTIONS =
      Map.of("NOW", "TIMESTAMP%s", "CURDATE", "DATE%s", "CURTIME", "TIME%s");

  private static final Set<String> LOCAL_FUNCTIONS =
      Set.of(
          "RAND",
          "RANDOM",
          "SECURE_RAND",
          "RANDOM_UUID",
          "UUID",
          "ANY_VALUE",
          "SYSDATE",
          "SYSTIMESTAMP",
          "ABORT_SESSION",
          "CANCEL_SESSION",
          "DATABASE_PATH",
          "H2VERSION",
          "LOCK_MODE",
          "LOCK_TIMEOUT",
          "MEMORY_FREE",
          "MEMORY_USED",
          "SESSION_ID",
          "TRANSACTION_ID",
          "DISK_SPACE_USED",
          "ESTIMATED_ENVELOPE",
          "FILE_READ",
          "FILE_WRITE",
          "CSVREAD",
          "CSVWRITE",
          "LINK_SCHEMA",
          "COMPRESS");

  /**
   * Functions and date fields that use the JVM's default locale.
   *
   * <p>{@code DOW} and unusual spellings such as {@code N'WEEK'} depend on the locale too. They are
   * not refused, because a log may already hold such commands, which must apply as before.
   */
  private static final Set<String> BY_LOCALE =
      Set.of(
          "TO_CHAR", "WEEK", "WEEK_YEAR", "DAY_OF_WEEK", "DAYOFWEEK", "WW", "WK", "SQL_TSI_WEEK");

  private H2Functions() {}

  public static void setClock(Sql sql, @Nullable Instant now) throws SQLException {
    sql.update("SET @" + VARIABLE + " = ?", now == null ? null : now.atOffset(ZoneOffset.UTC));
  }

  private static @Nullable String clockType(SqlText text, int i) {
    return CLOCK_KEYWORDS.getOrDefault(text.word(i), CLOCK_FUNCTIONS.get(text.call(i)));
  }

  static boolean usesClock(SqlText text) {
    for (int i = 0; i < text.size(); i++) {
      if (clockType(text, i) != null) {
        return true;
      }
    }
    return false;
  }

  public static String withReplicatedClock(String source) {
    SqlText text = SqlText.of(source, true);
    StringBuilder result = new StringBuilder();
    int copied = 0;
    for (int i = 0; i < text.size(); i++) {
      String type = clockType(text, i);
      if (type != null) {
        int last = text.has(i + 1, "(") ? text.closing(i + 1) : i;
        String precision = last > i + 2 ? text.slice(i + 1, last + 1).toString() : "";
        result
            .append(source, copied, text.start(i))
            .append("CAST(" + NOW + " AS " + type.formatted(precision) + ")");
        copied = text.end(last);
        i = last;
      }
    }
    return result.append(source, copied, source.length()).toString();
  }

  static @Nullable String localInput(SqlText text) {
    for (int i = 0; i < text.size(); i++) {
      String name = text.name(i);
      String call = text.call(i);
      if (LOCAL_FUNCTIONS.contains(call) || call.startsWith("DB_OBJECT_")) {
        return call + "()";
      } else if (BY_LOCALE.contains(call)
          || (isDateFieldFunction(call)
              && BY_LOCALE.contains(text.name(i + 2) + text.string(i + 2)))
          || (call.endsWith("DATETIME") && isWithoutLocale(text, i))) {
        return "the locale of " + call + "()";
      } else if (name.equals("INFORMATION_SCHEMA")
          || name.equals("_ROWID_")
          || Dialect.isInternal(name)) {
        return name;
      } else if (text.has(i, "@") && !text.name(i + 1).equals(VARIABLE)) {
        return "a session variable";
      }
    }
    return null;
  }

  private static boolean isDateFieldFunction(String call) {
    return Set.of("EXTRACT", "DATE_TRUNC", "DATEDIFF", "TIMESTAMPDIFF").contains(call);
  }

  /** A literal pattern of digits alone needs no locale. */
  private static boolean isWithoutLocale(SqlText text, int i) {
    List<SqlText> arguments = text.items(i + 1);
    return text.isAny(i, "FORMATDATETIME", "PARSEDATETIME")
        && arguments.size() == 2
        && !(arguments.get(1).size() == 1
            && arguments.get(1).toString().matches("'(?!.*MMM)[yMdHmsS\\W]+'"));
  }

  /** Whether this member would map the letter I in the text's UPPER or LOWER in its own way. */
  public static boolean needsOtherLocale(SqlText text) {
    if (!Set.of("tr", "az", "lt").contains(Locale.getDefault().getLanguage())) {
      return false;
    }
    for (int i = 0; i < text.size(); i++) {
      if (Set.of("UPPER", "LOWER", "UCASE", "LCASE").contains(text.call(i))) {
        return true;
      }
    }
    return false;
  }
}
