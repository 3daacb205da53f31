// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.raft.service.Migration;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.zip.CRC32;
import org.jspecify.annotations.NullMarked;

/**
 * Compares a machine's migrations with those that Flyway has run on an imported file. The file
 * counts as version 1, so the next raise would run them again.
 */
@NullMarked
public final class FlywayHistory {
  /** An application can give the table another name. */
  private static final String TABLES =
      "SELECT name FROM sqlite_master t WHERE type = 'table' AND rootpage > 0 AND (lower(name) = 'flyway_schema_history'"
          + " OR (SELECT count(*) FROM pragma_table_info(t.name) c WHERE lower(c.name) IN ('installed_rank', 'version', 'script')) = 3)";

  /** One row of the history. A missing value is empty. */
  private record Run(
      String version, String file, String checksum, boolean isBaseline, boolean hasFailed) {
    static Run of(ResultSet row) throws SQLException {
      Map<String, String> values = new HashMap<>();
      for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
        values.put(
            SqlText.upper(row.getMetaData().getColumnName(i)),
            Objects.requireNonNullElse(row.getString(i), ""));
      }
      return new Run(
          values.getOrDefault("VERSION", ""),
          values.getOrDefault("SCRIPT", "").replaceFirst(".*[/\\\\]", ""),
          values.getOrDefault("CHECKSUM", ""),
          values.getOrDefault("TYPE", "").endsWith("BASELINE"),
          Set.of("0", "false").contains(values.getOrDefault("SUCCESS", "")));
    }

    /** A baseline stands for all versions up to its own. */
    boolean covers(int other) {
      String whole = version.replaceFirst("\\..*", "");
      return (isBaseline && whole.matches("\\d{1,18}"))
          ? other <= Long.parseLong(whole)
          : version.matches("0*" + other);
    }

    /** An equal version alone proves nothing, because squashed migrations may start again at 2. */
    boolean isOf(String otherFile, String otherChecksum) {
      // A file with a dotted version or a timestamp had to be renamed for Balsa.
      boolean isRenamed =
          !version.matches("\\d{0,9}")
              && file.contains("__")
              && otherFile.endsWith(file.substring(file.indexOf("__")));
      return isRenamed
          || (!file.isEmpty() && file.equalsIgnoreCase(otherFile))
          || checksum.equals(otherChecksum);
    }
  }

  private FlywayHistory() {}

  public static void requireNotRun(Sql sql, List<Migration> pending) throws SQLException {
    for (String table : sql.strings(TABLES)) {
      List<Run> runs = new ArrayList<>(sql.query("SELECT * FROM " + SqlText.quote(table), Run::of));
      runs.removeIf(Run::hasFailed);
      check(table, runs, pending);
    }
  }

  private static void check(String table, List<Run> runs, List<Migration> pending)
      throws SQLException {
    List<String> repeated = new ArrayList<>();
    List<Integer> doubtful = new ArrayList<>();
    for (Migration migration : pending) {
      String file = migration.source().file();
      String checksum = checksumOf(migration);
      if (runs.stream().anyMatch(run -> run.isOf(file, checksum))) {
        repeated.add(file.isEmpty() ? "version " + migration.version() : file);
      } else if (runs.stream().anyMatch(run -> run.covers(migration.version()))) {
        doubtful.add(migration.version());
      }
    }
    if (!repeated.isEmpty()) {
      throw new SQLException(
          "its table %s shows that the migrations %s have run, and a raise would run them again. Squash them: delete the migrations that have run and keep the later ones, drop that table in a copy of the file, make the output of 'sqlite3 COPY .schema' your version 1, and import the copy"
              .formatted(table, repeated));
    }
    if (!doubtful.isEmpty()) {
      throw new SQLException(
          "its table %s lists the versions %s, and a raise would run this machine's migrations with the same numbers. Delete each migration whose change the file already has. If it has none of them, drop that table in a copy of the file, and import the copy"
              .formatted(table, doubtful));
    }
  }

  /** Flyway's checksum is the signed CRC-32 of the text without its line endings. */
  private static String checksumOf(Migration migration) {
    CRC32 crc = new CRC32();
    migration.statements().stream()
        .flatMap(String::lines)
        .forEach(line -> crc.update(line.getBytes(StandardCharsets.UTF_8)));
    return Integer.toString((int) crc.getValue());
  }
}
