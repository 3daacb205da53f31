// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.raft.query.AdminSql;
import dev.balsa.raft.spi.Report;
import org.jspecify.annotations.NullMarked;

/** Runs an operator's statements as reports of a machine on SQLite. */
@NullMarked
record AdminSqlSource(JdbcMachine<?, ?> machine) implements AdminSql.Source {
  @Override
  public String withoutLiterals(String statement) {
    return SqlText.of(statement, /* isH2= */ false).withoutLiterals();
  }

  @Override
  public Report<AdminSql.Answer> report(String statement, int maxRows, int maxBytes) {
    return machine.sqlReport(
        reader -> new AdminStatement(statement, maxRows, maxBytes).runOn(reader.ownConnection()));
  }
}
