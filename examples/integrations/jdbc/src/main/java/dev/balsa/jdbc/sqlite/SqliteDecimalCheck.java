// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import java.math.BigDecimal;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a BigDecimal that a write would turn into the text of another number. It is bound as a
 * double, and stored commands depend on that. Not thread-safe.
 *
 * <p>It finds a text column, a {@code CAST} and a concatenation. A command with such a write is
 * rejected. In {@code onTime}, which cannot be rejected, the value is bound as its plain string.
 */
@NullMarked
public final class SqliteDecimalCheck {
  private static final int MAX_CACHED = 256;

  private final Map<String, Set<Integer>> textParameters = new HashMap<>();

  /**
   * The decimal in a parameter, if the write would change it; otherwise null.
   *
   * @param model an empty database with the same schema
   * @param value what is bound for {@code given}
   */
  public @Nullable BigDecimal changedAsText(
      Sql model, SqlText write, int parameter, @Nullable Object given, @Nullable Object value) {
    return value instanceof Double real
            && unwrap(given) instanceof BigDecimal exact
            && !alwaysSurvives(exact)
            && changes(model, write.source, parameter, real, exact)
        ? exact
        : null;
  }

  private static @Nullable Object unwrap(@Nullable Object value) {
    return value instanceof Optional<?> optional ? unwrap(optional.orElse(null)) : value;
  }

  /** Spares ordinary amounts the query: up to 13 digits, from 0.001 to below a billion. */
  public static boolean alwaysSurvives(BigDecimal exact) {
    int wholeDigits = exact.precision() - exact.scale();
    int digits =
        exact.precision() <= 13 ? exact.precision() : exact.stripTrailingZeros().precision();
    return digits <= 13 && wholeDigits >= -2 && wholeDigits <= 9;
  }

  private boolean changes(Sql model, String write, int parameter, double real, BigDecimal exact) {
    try {
      if (!textParameters.containsKey(write)) {
        if (textParameters.size() >= MAX_CACHED) {
          textParameters.clear();
        }
        textParameters.put(write, findTextParameters(model, write));
      }
      return textParameters.getOrDefault(write, Set.of()).contains(parameter)
          && new BigDecimal(model.strings("SELECT CAST(? AS TEXT)", real).get(0)).compareTo(exact)
              != 0;
    } catch (SQLException e) {
      return false; // the text is invalid on every member, and the write reports that
    }
  }

  /** Follows the parameters through the registers of SQLite's program, to a conversion to text. */
  private static Set<Integer> findTextParameters(Sql model, String write) throws SQLException {
    Map<Integer, Integer> parameterIn = new HashMap<>();
    Map<Integer, Integer> copiedFrom = new HashMap<>();
    Set<Integer> texts = new HashSet<>();
    try (Statement explain = model.connection().createStatement();
        ResultSet row = explain.executeQuery("EXPLAIN " + write)) {
      // The programs of triggers follow. Each begins at address 0, and has its own registers.
      for (int address = 0; row.next() && row.getInt("addr") == address; address++) {
        int p1 = row.getInt("p1");
        int p2 = row.getInt("p2");
        String p4 = String.valueOf(row.getString("p4"));
        // One letter for each register from p1 on. B stands for text.
        String affinities = "";
        switch (row.getString("opcode")) {
          case "Variable" -> parameterIn.put(p2, p1);
          case "Copy", "SCopy" -> {
            for (int i = 0; i <= row.getInt("p3"); i++) {
              copiedFrom.put(p2 + i, p1 + i);
            }
          }
          case "Concat" -> texts.addAll(List.of(p1, p2));
          case "Cast" -> affinities = Character.toString(p2);
          case "Affinity", "MakeRecord" -> affinities = p4;
          case "TypeCheck" ->
              affinities =
                  String.join(
                      "",
                      model.strings(
                          "SELECT iif(type = 'TEXT', 'B', '-') FROM pragma_table_xinfo(?) WHERE hidden <> 2",
                          p4));
          default -> {}
        }
        for (int i = affinities.indexOf('B'); i >= 0; i = affinities.indexOf('B', i + 1)) {
          for (Integer at = p1 + i; at != null && texts.add(at); ) {
            at = copiedFrom.get(at);
          }
        }
      }
    }
    parameterIn.keySet().retainAll(texts);
    return new HashSet<>(parameterIn.values());
  }
}
