// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlClock;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.Violation;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;

/**
 * Knows which of SQLite's functions are not deterministic, and replaces those that read the clock
 * on one connection. That also covers defaults, triggers, views, and a 'now' in a parameter or a
 * row.
 */
@NullMarked
public final class SqliteFunctions {
  static final Set<String> LOCAL_FUNCTIONS =
      Set.of(
          "RANDOM",
          "RANDOMBLOB",
          "TOTAL_CHANGES",
          "SQLITE_VERSION",
          "SQLITE_SOURCE_ID",
          "SQLITE_COMPILEOPTION_GET",
          "SQLITE_COMPILEOPTION_USED",
          "SQLITE_OFFSET",
          "LOAD_EXTENSION",
          "FTS3_TOKENIZER",
          "FTS5_SOURCE_ID");
  private static final Set<String> LOCAL_TABLES =
      Set.of(
          "SQLITE_MASTER",
          "SQLITE_SCHEMA",
          "SQLITE_TEMP_MASTER",
          "SQLITE_TEMP_SCHEMA",
          "SQLITE_STAT1",
          "SQLITE_STAT4",
          "SQLITE_DBPAGE",
          "SQLITE_STMT",
          "DBSTAT");

  /** Those that describe the file or the connection, and are no likely name of a column. */
  private static final Pattern PRAGMA_TABLES =
      Pattern.compile("PRAGMA_(\\w+_(LIST|COUNT|VERSION|SIZE|CHECK|OPTIONS)|JOURNAL_MODE)");

  private static final Set<String> DATE_FUNCTIONS =
      Set.of("DATE", "TIME", "DATETIME", "JULIANDAY", "UNIXEPOCH", "STRFTIME", "TIMEDIFF");
  private static final Map<String, String> KEYWORDS =
      Map.of("CURRENT_DATE", "DATE", "CURRENT_TIME", "TIME", "CURRENT_TIMESTAMP", "DATETIME");
  private static final Set<String> NOW = Set.of("NOW", "SUBSEC", "SUBSECOND");
  private static final Set<String> ZONE_MODIFIERS = Set.of("LOCALTIME", "UTC");
  private static final String LOCAL_ZONE = "the time zone of 'localtime' or 'utc'";

  public SqlClock clock = SqlClock.LOCAL;

  /**
   * The functions that the running statement evaluates for an index, a CHECK or a generated column.
   */
  Set<String> pure = Set.of();

  /** How often a date function has read the clock. CURRENT_TIMESTAMP and the like do not count. */
  long clockReads;

  /** Why a function has just failed its statement. The driver passes on only a text. */
  @Nullable SQLException failure;

  /** Has the built-in functions, which a replacement hides on its own connection. */
  private final Sql original;

  public SqliteFunctions(Connection connection, Sql original) throws SQLException {
    this.original = original;
    for (String name : DATE_FUNCTIONS) {
      // An index may hold only functions with this flag.
      Function.create(connection, name, new DateFunction(name, name), Function.FLAG_DETERMINISTIC);
    }
    for (Map.Entry<String, String> keyword : KEYWORDS.entrySet()) {
      Function.create(
          connection,
          keyword.getKey(),
          new DateFunction(keyword.getKey(), keyword.getValue()),
          0,
          0);
    }
  }

  static boolean usesClock(SqlText text) {
    for (int i = 0; i < text.size(); i++) {
      if (KEYWORDS.containsKey(text.word(i)) || KEYWORDS.containsKey(text.call(i))) {
        return true;
      } else if (DATE_FUNCTIONS.contains(text.call(i))) {
        List<SqlText> arguments = text.items(i + 1);
        int time = timeArgument(text.call(i));
        if (arguments.size() == time
            || isNow(arguments, time)
            || (text.call(i).equals("TIMEDIFF") && isNow(arguments, 1))) {
          return true;
        }
      }
    }
    return false;
  }

  /** SQLite reads a name in double quotes as a string if there is no such column. */
  private static boolean isNow(List<SqlText> arguments, int i) {
    SqlText argument = i < arguments.size() ? arguments.get(i) : null;
    return argument != null
        && (NOW.contains(argument.string(0))
            || (argument.word(0).isEmpty() && NOW.contains(argument.name(0))));
  }

  /** A condition that is true if the call at this index reads the clock; null if it is no date. */
  static @Nullable String readsClock(SqlText text, int i) {
    if (!DATE_FUNCTIONS.contains(text.call(i))) {
      return null;
    }
    List<SqlText> arguments = text.items(i + 1);
    int time = timeArgument(text.call(i));
    if (arguments.size() <= time) {
      return "1";
    }
    StringJoiner condition = new StringJoiner(" OR ");
    int end = text.call(i).equals("TIMEDIFF") ? arguments.size() : time + 1;
    for (SqlText argument : arguments.subList(time, end)) {
      // LIKE ignores case, and stops at a NUL as the date functions do.
      NOW.forEach(word -> condition.add("CAST(" + argument + " AS TEXT) LIKE '" + word + "'"));
    }
    return condition.toString();
  }

  private static int timeArgument(String function) {
    return function.equals("STRFTIME") ? 1 : 0;
  }

  static @Nullable String localInput(SqlText text) {
    for (int i = 0; i < text.size(); i++) {
      String name = text.name(i);
      if (LOCAL_FUNCTIONS.contains(text.call(i))) {
        return name + "()";
      } else if (LOCAL_TABLES.contains(name) || Dialect.isInternal(name)) {
        return "the table " + name;
      } else if (name.startsWith("PRAGMA_")
          && (PRAGMA_TABLES.matcher(name).matches()
              || text.isAny(i - 1, "FROM", "JOIN")
              || !text.call(i).isEmpty())) {
        return "a PRAGMA table";
      } else if (DATE_FUNCTIONS.contains(text.call(i))
          && text.items(i + 1).stream().anyMatch(item -> ZONE_MODIFIERS.contains(item.string(0)))) {
        return LOCAL_ZONE;
      }
    }
    return null;
  }

  private final class DateFunction extends Function {
    private final String name;
    private final String builtIn;

    DateFunction(String name, String builtIn) {
      this.name = name;
      this.builtIn = builtIn;
    }

    @Override
    protected void xFunc() throws SQLException {
      try {
        switch (evaluate()) {
          case null -> result();
          case Double real -> result(real.doubleValue());
          case Number integer -> result(integer.longValue());
          case Object text -> result(text.toString());
        }
      } catch (SQLException e) {
        failure = e;
        error(e.getMessage());
      }
    }

    private @Nullable Object evaluate() throws SQLException {
      List<@Nullable Object> arguments = new ArrayList<>();
      int time = timeArgument(builtIn);
      boolean isDifference = builtIn.equals("TIMEDIFF");
      for (int i = 0; i < args(); i++) {
        Object value = argument(i);
        // SQLite reads it as a C string.
        String word = value instanceof String text ? SqlText.upper(text.split("\0", 2)[0]) : "";
        if ((i == time || isDifference) && NOW.contains(word)) {
          arguments.add(now());
          if (!word.equals("NOW") && !isDifference) {
            arguments.add("subsec");
          }
        } else if (i > time && ZONE_MODIFIERS.contains(word) && clock.mustAgree()) {
          throw new Violation.Found(Violation.localInput(LOCAL_ZONE));
        } else {
          arguments.add(value);
        }
      }
      if (args() == time) {
        arguments.add(now());
      }

      String call =
          "SELECT "
              + builtIn
              + "("
              + String.join(",", Collections.nCopies(arguments.size(), "?"))
              + ")";
      return original
          .query(call, row -> Optional.ofNullable(row.getObject(1)), arguments.toArray())
          .get(0)
          .orElse(null);
    }

    private @Nullable Object argument(int i) throws SQLException {
      return switch (value_type(i)) {
        case 1 -> (Object) value_long(i);
        case 2 -> (Object) value_double(i);
        case 5 -> null;
        default -> value_text(i); // a BLOB counts as text here
      };
    }

    private String now() throws SQLException {
      if (pure.contains(name)) {
        // The entry of an index could never be found again.
        throw new Violation.Found(Violation.impureDate(name));
      }
      clockReads += DATE_FUNCTIONS.contains(name) ? 1 : 0;
      Instant now = clock.read();
      if (now == null) {
        throw new Violation.Found(Violation.noClock());
      }
      return now.truncatedTo(ChronoUnit.MILLIS).toString();
    }
  }
}
