// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link RoundTripTest} covers the types. */
class RecordMapperTest {
  private static final String TABLE = "CREATE TABLE t (id INT, note VARCHAR, on_hand INT)";

  private record Stock(int onHand, Optional<String> note, @Since(2) long shipped) {
    Stock {
      if (onHand < 0) {
        throw RejectedException.of("negative", "");
      }
    }
  }

  private record Narrow(
      @Since(2) boolean b,
      @Since(2) float f,
      @Since(2) double d,
      @Since(2) Optional<LocalDate> t) {}

  @TempDir Path directory;

  @Test
  @Tag("slow")
  void aMisspelledColumnFailsAfterTheRaise() throws Exception {
    Migration add = Migration.sql(2, "ALTER TABLE t ADD COLUMN shiped INT DEFAULT 7");
    var machine = new Scripted(SqlDatabase.sqlite(), List.of(TABLE), add);
    var group = SoleMember.start(directory, machine, options -> {});
    try (var node = group.node()) {
      group.execute("INSERT INTO t (on_hand) VALUES (3)").get();
      assertThat(node.applicationVersion()).isEqualTo(2);
      assertThatThrownBy(
              () ->
                  node.read(() -> machine.query("SELECT * FROM t", RowMapper.of(Stock.class)))
                      .get())
          .hasMessageContaining("cannot read Stock.shipped from the columns");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void oneQueryAndOneReportWorkOnBothSchemas(boolean isH2) throws Exception {
    SqlDatabase database = isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite();
    var first = SoleMember.start(directory, new Scripted(database, List.of(TABLE)), options -> {});
    first.execute("INSERT INTO t (on_hand) VALUES (3)").get();
    first.node().close();
    Migration add = Migration.sql(2, "ALTER TABLE t ADD COLUMN shipped INT DEFAULT 7");
    var group =
        SoleMember.start(directory, new Scripted(database, List.of(TABLE), add), options -> {});
    try (var node = group.node()) {
      String all = "SELECT * FROM t";
      RowMapper<Stock> stock = RowMapper.of(Stock.class);
      for (long shipped : List.of(0L, 7L)) {
        List<Stock> rows = List.of(new Stock(3, Optional.empty(), shipped));
        assertThat(group.read(db -> db.query(all, stock)).get()).isEqualTo(rows);
        assertThat(group.report(db -> db.sqlReport(in -> in.query(all, stock))).get())
            .isEqualTo(rows);
        node.raiseApplicationVersion(2).get();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMismatchNamesTheRecordTheComponentAndTheColumns(boolean isH2) throws IOException {
    SqlDatabase database = isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite();
    try (Replica db = new Replica(database, new Replica.Log(), directory, false, TABLE).start()) {
      assertFails(db, Stock.class, "-1 AS onhand, 'a' AS note", "DECLINED: negative");
      assertFails(
          db,
          Stock.class,
          "id, note FROM t",
          "Stock.onHand from the columns [id, note]: no column");
      assertFails(db, Stock.class, "1 AS on_hand, 2 AS onHand", "[on_hand, onHand]: several");
      assertFails(db, Stock.class, "NULL AS on_hand, 'a' AS note", "NULL; use an Optional");
      for (String value : List.of("2147483648", "1.5", "'many'", "'1e999999999'")) {
        assertFails(db, Stock.class, value + " AS on_hand, 'a' AS note", "exactly to Integer");
      }
      for (String column :
          List.of("2 b", "16777217 f", "1e300 f", "9007199254740993 d", "'2030-01-01 12:00' t")) {
        assertFails(db, Narrow.class, column, "does not convert exactly");
      }
    }
  }

  private static void assertFails(
      Replica db, Class<? extends Record> type, String select, String text) {
    assertThatThrownBy(() -> db.read(it -> it.map("SELECT " + select, RowMapper.of(type))))
        .cause()
        .message()
        .containsIgnoringCase(text);
  }
}
