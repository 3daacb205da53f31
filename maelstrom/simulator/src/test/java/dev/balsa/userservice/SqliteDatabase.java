// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.StringJoiner;

/** SQLite with auto-commit. */
final class SqliteDatabase implements StoredCounter.Database {
  private final String options;
  private Connection connection;

  SqliteDatabase(String options) {
    this.options = options;
  }

  @Override
  public void open(Path directory) throws IOException {
    try {
      connection = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("db") + options);
    } catch (SQLException e) {
      throw new IOException(e);
    }
    update("create table if not exists t (k primary key, v)");
  }

  @Override
  public long get(String key) {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("select v from t where k = '" + key + "'")) {
      return rows.next() ? rows.getLong(1) : 0;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void putAtomically(Map<String, Long> rows) {
    StringJoiner values = new StringJoiner(",");
    rows.forEach((key, value) -> values.add("('" + key + "', " + value + ")"));
    update("replace into t values " + values);
  }

  private void update(String sql) {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() throws IOException {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (SQLException e) {
      throw new IOException(e);
    }
  }
}
