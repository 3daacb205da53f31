// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.ShadowTables;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.TableHashes;
import dev.balsa.raft.digest.CanonicalRows;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Streams the rows that one read transaction sees, in an order that does not depend on the pages.
 *
 * @param isComplete whether it includes {@link ShadowTables#lookalikes}, and leaves out the
 *     generated columns that are not stored. One can fail for a row, which hides the rest of its
 *     table
 */
@NullMarked
public record SqliteState(Dialect database, Sql reader, boolean isComplete, TableHashes hashes)
    implements Snapshot, CanonicalRows {
  @Override
  public void writeTo(OutputStream stream) throws IOException {
    DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(hashes.observe(stream), 1 << 16));
    try {
      Set<String> tables = new TreeSet<>(database.tables(reader));
      tables.addAll(
          reader.strings("SELECT name FROM sqlite_master WHERE name = 'sqlite_sequence'"));
      if (isComplete) {
        tables.addAll(ShadowTables.lookalikes(reader));
      }
      for (String table : tables) {
        if (!Dialect.isInternal(table)) {
          writeBytes(table.getBytes(StandardCharsets.UTF_8), out);
          writeTable(table, out);
          hashes.endTable(SqlText.quote(table), out);
        }
      }
    } catch (SQLException e) {
      IOException fault = database.faultIn(e);
      throw fault != null ? fault : new IOException("cannot read the rows: " + e.getMessage(), e);
    }
    out.flush();
  }

  private void writeTable(String table, DataOutputStream out) throws IOException, SQLException {
    try {
      writeRows(select(table), out);
    } catch (SQLException e) {
      if (!Sqlite.isContentError(e)) {
        throw e;
      }
      // A virtual table that cannot be read. If it fails on one member alone, that member is odd.
      out.writeByte('x');
    }
  }

  /** In the order of the table's own B-tree, so that SQLite need not sort. */
  private String select(String table) throws SQLException {
    String from = " FROM " + SqlText.quote(table);
    if (table.equals("sqlite_sequence")) {
      return "SELECT name, seq" + from + " ORDER BY name";
    }
    List<String> key =
        reader.query(
            "SELECT c.name, c.coll, c.desc FROM pragma_table_list(?1) t, pragma_index_list(?1) i, pragma_index_xinfo(i.name) c"
                + " WHERE t.wr AND i.origin = 'pk' AND c.key ORDER BY c.seqno",
            row ->
                SqlText.quote(row.getString(1))
                    + " COLLATE "
                    + SqlText.quote(row.getString(2))
                    + (row.getBoolean(3) ? " DESC" : ""),
            table);
    String columns = columns(table);
    if (!key.isEmpty()) {
      return "SELECT " + columns + from + " ORDER BY " + String.join(", ", key);
    }
    String rowid = rowidName(reader, table);
    return rowid == null
        ? "SELECT " + columns + from + " NOT INDEXED"
        : "SELECT " + rowid + ", " + columns + from + " ORDER BY 1";
  }

  private String columns(String table) throws SQLException {
    if (!isComplete) {
      return "*";
    }
    return String.join(
        ", ",
        reader.query(
            "SELECT name FROM pragma_table_xinfo(?) WHERE hidden IN (0, 3) ORDER BY cid",
            row -> SqlText.quote(row.getString(1)),
            table));
  }

  /** Null if columns hide all three names of the rowid. */
  static @Nullable String rowidName(Sql sql, String table) throws SQLException {
    List<String> columns = sql.strings("SELECT lower(name) FROM pragma_table_xinfo(?)", table);
    return Stream.of("_rowid_", "rowid", "oid")
        .filter(name -> !columns.contains(name))
        .findFirst()
        .orElse(null);
  }

  private void writeRows(String select, DataOutputStream out) throws IOException, SQLException {
    try (Statement statement = reader.connection().createStatement();
        ResultSet row = statement.executeQuery(select)) {
      int columns = row.getMetaData().getColumnCount();
      while (row.next()) {
        out.writeByte('r');
        for (int i = 1; i <= columns; i++) {
          writeValue(row, i, out);
        }
      }
      out.writeByte('e');
    }
  }

  private static void writeValue(ResultSet row, int column, DataOutputStream out)
      throws IOException, SQLException {
    Object value = row.getObject(column);
    switch (value) {
      case null -> out.writeByte('n');
      case Double real -> {
        out.writeByte('d');
        out.writeDouble(real);
      }
      case Number integer -> {
        out.writeByte('i');
        out.writeLong(integer.longValue());
      }
      default -> {
        out.writeByte(value instanceof String ? 't' : 'b');
        // The stored bytes, since text need not be valid UTF-8.
        writeBytes(
            value instanceof byte[] blob
                ? blob
                : Objects.requireNonNullElse(row.getBytes(column), new byte[0]),
            out);
      }
    }
  }

  private static void writeBytes(byte[] bytes, DataOutputStream out) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  @Override
  public void release() {
    reader.close();
  }
}
