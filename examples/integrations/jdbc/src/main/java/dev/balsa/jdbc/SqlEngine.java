// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Identifies a member's SQL engine, which all members must share. Thread-safe. */
@NullMarked
final class SqlEngine {
  private static final Logger LOG = LoggerFactory.getLogger(JdbcMachine.class);

  /** What the SQLite of a generated project makes of {@code 1.1 * 3}. */
  private static final String EXPECTED_TEXT = "3.3000000000000003";

  /** The engines that this process has warned of. It can open many databases. */
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private SqlEngine() {}

  /** Returns the engine's name and version, such as "SQLite 3.53.4", and checks its conversions. */
  static String identify(SqlDatabase database, Sql sql) throws SQLException {
    if (database.isH2()) {
      return sql.strings("SELECT 'H2 ' || H2VERSION()").get(0);
    }
    String engine = sql.strings("SELECT 'SQLite ' || sqlite_version()").get(0);
    checkConversion(engine, sql.strings("SELECT CAST(1.1 * 3 AS TEXT)").get(0));
    return engine;
  }

  /**
   * Warns once of a SQLite that is known to store other rows than the current one. The status
   * compares the members' versions too, but only when it is asked, and without older releases.
   */
  private static void checkConversion(String engine, String text) {
    if (!text.equals(EXPECTED_TEXT) && WARNED.add(engine)) {
      LOG.warn(
          "{} turns 1.1 * 3 into the text {}, and SQLite 3.53 into {}. That is harmless if all members run {}, so pin the driver's version. Before you change it, see docs/4-operate/upgrades.md#change-the-sql-engine",
          engine,
          text,
          EXPECTED_TEXT,
          engine);
    }
  }
}
