// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Versioned;
import java.util.List;

/** The example of migration files in docs/3-build/sql-libraries.md. */
class FiledUsers extends JdbcMachine<String, Long> implements Versioned {
  static final MigrationFiles FILES = MigrationFiles.load(FiledUsers.class, "db/migration");

  FiledUsers() {
    super(SqlDatabase.sqlite(), Codec.STRING, Codec.LONG, FILES.schema());
  }

  @Override
  public int supportedVersion() {
    return FILES.latestVersion();
  }

  @Override
  public List<Migration> migrations() {
    return FILES.migrations();
  }

  @Override
  protected Long apply(String statement, long index) {
    return (long) update(statement);
  }

  List<String> ids() {
    return query("SELECT id FROM users ORDER BY name", row -> row.getString(1));
  }
}
