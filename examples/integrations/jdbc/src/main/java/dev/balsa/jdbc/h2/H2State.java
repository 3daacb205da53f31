// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.h2;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.TableHashes;
import dev.balsa.raft.digest.CanonicalRows;
import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one snapshot transaction. Their order can change with a restore, so each table is
 * written as the sum of its rows' hashes.
 */
@NullMarked
record H2State(Sql reader, Map<String, List<String>> columnsByTable, TableHashes hashes)
    implements Snapshot, CanonicalRows {
  private static final Set<Integer> BINARY_TYPES =
      Set.of(Types.BINARY, Types.VARBINARY, Types.BLOB, Types.JAVA_OBJECT);

  static H2State of(Sql sql, TableHashes hashes) throws SQLException {
    Sql reader = H2Dump.connect(sql.connection().getMetaData().getURL());
    try {
      reader.execute("SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SNAPSHOT");
      // The first read fixes what the transaction sees of all tables.
      var _ = reader.strings("SELECT owner FROM balsa_state");
      Map<String, List<String>> columns = new TreeMap<>();
      // By name, because * leaves out invisible columns.
      for (List<String> column :
          reader.query(
              "SELECT table_schema, table_name, column_name FROM information_schema.columns WHERE (table_schema, table_name) IN"
                  + " (SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table_schema <> 'INFORMATION_SCHEMA')"
                  + " ORDER BY ordinal_position",
              row -> List.of(row.getString(1), row.getString(2), row.getString(3)))) {
        if (!Dialect.isInternal(column.get(1))) {
          String table = SqlText.quote(column.get(0)) + "." + SqlText.quote(column.get(1));
          columns
              .computeIfAbsent(table, key -> new ArrayList<>())
              .add(SqlText.quote(column.get(2)));
        }
      }
      return new H2State(reader, columns, hashes);
    } catch (SQLException | RuntimeException e) {
      try (reader) {
        throw e;
      }
    }
  }

  @Override
  public void writeTo(OutputStream stream) throws IOException {
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(hashes.observe(stream)));
    for (Map.Entry<String, List<String>> table : columnsByTable.entrySet()) {
      out.writeUTF(table.getKey());
      try (Statement statement = reader.connection().createStatement();
          ResultSet row =
              statement.executeQuery(
                  "SELECT " + String.join(", ", table.getValue()) + " FROM " + table.getKey())) {
        MessageDigest sha256 = Sha256.newDigest();
        BigInteger sum = BigInteger.ZERO;
        while (row.next()) {
          sum = sum.add(hash(row, sha256));
          out.writeByte(0); // lets the stream slow down or end the scan
        }
        out.writeUTF(sum.toString(16));
        hashes.endTable(table.getKey(), out);
      } catch (SQLException e) {
        throw new IOException("cannot read " + table.getKey() + ": " + e.getMessage(), e);
      }
    }
    out.flush();
  }

  private static BigInteger hash(ResultSet row, MessageDigest sha256) throws SQLException {
    ResultSetMetaData columns = row.getMetaData();
    for (int i = 1; i <= columns.getColumnCount(); i++) {
      byte[] value =
          BINARY_TYPES.contains(columns.getColumnType(i))
              ? row.getBytes(i)
              : chars(row.getString(i));
      sha256.update(
          ByteBuffer.allocate(8)
              .putInt(columns.getColumnType(i))
              .putInt(value == null ? -1 : value.length)
              .array());
      if (value != null) {
        sha256.update(value);
      }
    }
    return new BigInteger(1, sha256.digest());
  }

  /** A charset would replace unpaired surrogates. */
  private static byte @Nullable [] chars(@Nullable String text) {
    if (text == null) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.allocate(2 * text.length());
    bytes.asCharBuffer().put(text);
    return bytes.array();
  }

  @Override
  public void release() {
    reader.close();
  }
}
