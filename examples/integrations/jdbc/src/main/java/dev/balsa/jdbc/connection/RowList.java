// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import dev.balsa.raft.query.QueryGuard;
import java.io.Serializable;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one statement, in pieces. One growth of an {@link ArrayList} could need more heap
 * than a query's guard keeps in reserve. Not thread-safe.
 */
@NullMarked
public final class RowList<T> extends AbstractList<T> implements RandomAccess, Serializable {
  private static final long serialVersionUID = 1;

  /** Keeps a piece below half of G1's smallest region. */
  private static final int PIECE_ROWS = 1 << 16;

  private final ArrayList<List<T>> pieces = new ArrayList<>(1);
  private int size;

  /** Maps the first rows. With a guard, it throws if the query must stop. */
  public static <T> List<T> read(
      ResultSet source, int limit, @Nullable QueryGuard guard, CurrentRow<T> row)
      throws SQLException {
    List<T> rows = new ArrayList<>();
    while (rows.size() < limit && source.next()) {
      if (guard != null) {
        guard.onRow();
        rows = rows.size() == PIECE_ROWS ? new RowList<>(rows) : rows;
      }
      rows.add(row.read());
    }
    return rows;
  }

  /** Reads the row that the source is on. */
  public interface CurrentRow<T> {
    T read() throws SQLException;
  }

  private RowList(List<T> firstPiece) {
    pieces.add(firstPiece);
    size = firstPiece.size();
  }

  @Override
  public boolean add(T row) {
    if (size % PIECE_ROWS == 0) {
      pieces.add(new ArrayList<>(PIECE_ROWS));
    }
    return pieces.get(size++ / PIECE_ROWS).add(row);
  }

  @Override
  public T get(int index) {
    return pieces.get(index / PIECE_ROWS).get(index % PIECE_ROWS);
  }

  @Override
  public int size() {
    return size;
  }
}
