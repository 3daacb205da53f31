// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.spi.MachineContext;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once of a BigDecimal that a write turns into the text of another number. It is bound as a
 * double, and stored commands depend on that. Not thread-safe.
 */
@NullMarked
final class SqliteDecimalCheck {
  private static final Logger LOG = LoggerFactory.getLogger(JdbcMachine.class);
  private static final int MAX_CACHED = 256;
  private static final String NAME = "a decimal gains digits as text";

  private final MachineContext context;
  private final Map<String, Set<Integer>> textParameters = new HashMap<>();
  private boolean hasWarned;

  SqliteDecimalCheck(MachineContext context) {
    this.context = context;
  }

  /** Runs its queries on {@code model}, an empty database with the same schema. */
  void check(Sql model, SqlText write, @Nullable Object[] parameters, @Nullable Object[] values) {
    for (int i = 0; i < values.length && !hasWarned; i++) {
      if (values[i] instanceof Double real
          && unwrap(parameters[i]) instanceof BigDecimal exact
          && !alwaysSurvives(exact)
          && changes(model, write.source, i + 1, real, exact)) {
        hasWarned = true;
        String advice =
            "SQLite has turned the BigDecimal in parameter %s of \"%s\" into the text of another number. Bind toPlainString(), or store an integer count of the smallest unit. That changes what a command stores, so switch with a new application version."
                .formatted(i + 1, write.withoutLiterals());
        DatabaseNotes.of(context).warnings.put(NAME, advice);
        LOG.warn("group {}: {}. {}", context.group(), NAME, advice);
      }
    }
  }

  private static @Nullable Object unwrap(@Nullable Object value) {
    return value instanceof Optional<?> optional ? unwrap(optional.orElse(null)) : value;
  }

  /** Spares ordinary amounts the query: up to 13 digits, from 0.001 to below a billion. */
  static boolean alwaysSurvives(BigDecimal exact) {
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
      return false; // a warning must not decide a result; the write reports its own failure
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
