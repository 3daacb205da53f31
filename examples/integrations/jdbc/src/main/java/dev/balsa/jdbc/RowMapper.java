// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;

/**
 * Turns a row into a value.
 *
 * @param <T> the type of the value
 */
@NullMarked
@FunctionalInterface
public interface RowMapper<T> {
  /**
   * Reads the current row. It must not move the cursor, keep it, or return null. {@code
   * getObject(column, type)} returns every type that a parameter can have; in {@code apply}, {@code
   * onTime} and {@code nextDeadline} only from feature level 4.
   */
  T map(ResultSet row) throws SQLException;
}
