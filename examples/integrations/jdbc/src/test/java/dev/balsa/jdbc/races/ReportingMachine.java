// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.races;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.spi.Report;
import java.util.List;
import java.util.function.Function;

/** The machine of the race search's scenario "reports". {@code .ci/races} compiles it. */
public final class ReportingMachine extends JdbcMachine<Long, Long>
    implements Function<Boolean, Report<Boolean>> {
  private static final String COUNT = "SELECT count(*) FROM t";
  private static final String ENDLESS =
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(date(i)) FROM n";

  public ReportingMachine() {
    super(SqlDatabase.sqlite(), Codec.LONG, Codec.LONG, "CREATE TABLE t (id INTEGER PRIMARY KEY)");
  }

  @Override
  protected Long apply(Long command, long index) {
    return (long) update("INSERT INTO t VALUES (?)", index);
  }

  /** The report answers whether it sees the state of its read. */
  @Override
  public Report<Boolean> apply(Boolean isEndless) {
    List<Long> atRead = query(COUNT, row -> row.getLong(1));
    return sqlReport(
        reader -> reader.query(isEndless ? ENDLESS : COUNT, row -> row.getLong(1)).equals(atRead));
  }
}
