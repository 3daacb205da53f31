// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.sql.Date;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.NullMarked;

/**
 * JDBC's date types with local fields at a fixed offset. The JDK's follow the JVM's zone, so that
 * {@code getDate(1).toLocalDate()} of a date in UTC would be a day early in America.
 */
@NullMarked
@SuppressWarnings("JavaUtilDate") // JDBC's types
public final class SqlTimes {
  private SqlTimes() {}

  public static Timestamp timestamp(OffsetDateTime value) {
    ZoneOffset offset = value.getOffset();
    Timestamp timestamp =
        new Timestamp(value.toInstant().toEpochMilli()) {
          private static final long serialVersionUID = 1;

          @Override
          public LocalDateTime toLocalDateTime() {
            return LocalDateTime.ofInstant(toInstant(), offset);
          }

          @Override
          public String toString() {
            LocalDateTime local = toLocalDateTime();
            String time = DateTimeFormatter.ISO_LOCAL_TIME.format(local);
            return local.toLocalDate() + " " + time + (getNanos() == 0 ? ".0" : "");
          }
        };
    timestamp.setNanos(value.getNano());
    return timestamp;
  }

  public static Date date(long millis, ZoneOffset offset) {
    return new Date(millis) {
      private static final long serialVersionUID = 1;

      @Override
      public LocalDate toLocalDate() {
        return LocalDate.ofInstant(Instant.ofEpochMilli(getTime()), offset);
      }

      @Override
      public String toString() {
        return toLocalDate().toString();
      }
    };
  }

  public static Time time(long millis, ZoneOffset offset) {
    return new Time(millis) {
      private static final long serialVersionUID = 1;

      @Override
      public LocalTime toLocalTime() {
        return LocalTime.ofInstant(Instant.ofEpochMilli(getTime()), offset)
            .truncatedTo(ChronoUnit.SECONDS);
      }

      @Override
      public String toString() {
        return DateTimeFormatter.ISO_LOCAL_TIME.format(toLocalTime());
      }
    };
  }
}
