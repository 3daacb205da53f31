// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.RecordMapper;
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

  /**
   * Maps columns to the record's components by name, ignoring case, underscores and other columns.
   * A component has a type that a parameter can have, and is an {@code Optional} if its column can
   * be NULL. One with {@link dev.balsa.raft.service.Since} gets its default if its column is
   * missing, until the group has that version. Any other mismatch, or a value that does not fit
   * exactly, fails the query with an {@link IllegalStateException}. The mapper is cached, and safe
   * for any thread.
   *
   * <p>The result is the same in every locale and time zone, and the record need not be public. A
   * date with a time does not fit a {@code LocalDate}, and 2 does not fit a {@code boolean}. {@code
   * LocalDate}, {@code LocalTime} and {@code LocalDateTime} read ISO text or H2's own types, but no
   * numbers.
   *
   * @throws IllegalArgumentException if the record's module does not let {@code dev.balsa.jdbc}
   *     call its constructor
   */
  @SuppressWarnings("unchecked") // each mapper is stored under its own type
  static <R extends Record> RowMapper<R> of(Class<R> type) {
    return (RowMapper<R>) RecordMapper.BY_TYPE.get(type);
  }
}
