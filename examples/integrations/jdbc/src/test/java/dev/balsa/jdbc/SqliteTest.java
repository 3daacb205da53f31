// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.contract.ManualCluster;
import dev.balsa.contract.Visit;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.TypedClient;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

@Tag("slow")
class SqliteTest extends JdbcContract {
  SqliteTest() {
    super(SqlDatabase.sqlite(), "state.sqlite-wal");
  }

  @Test
  void theDatabaseInABackupOpensWithoutBalsa() throws Exception {
    Path file = root.resolve("backup.tar");
    try (ManualCluster<Long> cluster = new ManualCluster<>(root, this::machine)) {
      cluster.await(TypedClient.of(Visit.CODEC, cluster.node(1)).proposeOnce("a", ALICE));
      try (GroupImage image = cluster.await(RunningNode.of(cluster.node(2)).capture());
          OutputStream out = Files.newOutputStream(file)) {
        image.writeTo(out);
      }
    }
    Path copy = root.resolve("copy.sqlite");
    Backup.open(file)
        .read(
            part ->
                (name, size, data) -> {
                  assertThat(name).isEqualTo("state.sqlite");
                  Files.copy(data, copy);
                });
    try (var plain = DriverManager.getConnection("jdbc:sqlite:" + copy);
        var statement = plain.createStatement();
        var rows = statement.executeQuery("SELECT count(*) FROM users")) {
      assertThat(rows.next()).isTrue();
      assertThat(rows.getLong(1)).isOne();
    }
  }

  @Test
  void returningChangesAllRowsEvenIfOnlyOneIsRead() throws Exception {
    try (var machine = open("a", "CREATE TABLE t (id BIGINT)", "INSERT INTO t VALUES (1), (1)")) {
      assertThat(machine.queryFirst("UPDATE t SET id = ? RETURNING id", row -> row.getLong(1), 2))
          .contains(2L);
      machine.commit(1);
      assertThat(machine.describeState()).isEqualTo("t|2\nt|2");
    }
  }

  @Test
  void aFailedFlushIsFinal() throws Exception {
    try (var machine = open("a")) {
      Path wal = root.resolve("a/state.sqlite-wal");
      Path away = Files.move(wal, root.resolve("away"));
      assertThat(machine.flush()).isCompletedExceptionally();
      Files.move(away, wal);
      assertThat(machine.flush()).isCompletedExceptionally();
    }
  }

  @Test
  void aFailedBackupIsReported() throws Exception {
    try (var machine = open("a")) {
      var checkpoint = machine.checkpoint(root.resolve("files"));
      Files.writeString(root.resolve("files/state.sqlite"), "no database".repeat(1_000));
      assertThatThrownBy(checkpoint::write).hasMessageContaining("cannot write");
      checkpoint.release();
    }
  }

  @Test
  void aSelectThatMayHaveEndedTheTransactionRefusesLaterWrites() throws Exception {
    for (var code :
        List.of(
            SQLiteErrorCode.SQLITE_IOERR_WRITE,
            SQLiteErrorCode.SQLITE_FULL,
            SQLiteErrorCode.SQLITE_NOMEM)) {
      try (var machine = open(code.name(), "CREATE TABLE t (id BIGINT)")) {
        assertThatThrownBy(() -> machine.query("SELECT missing FROM t", row -> 0))
            .hasMessageContaining("no such column");
        machine.update("INSERT INTO t VALUES (1)");
        RowMapper<Long> failing =
            row -> {
              throw new SQLiteException("injected", code);
            };
        assertThatThrownBy(() -> machine.query("SELECT id FROM t", failing))
            .hasMessageContaining("injected");
        assertThatThrownBy(() -> machine.update("INSERT INTO t VALUES (2)"))
            .hasMessageContaining("an earlier statement failed");
        assertThatThrownBy(() -> machine.commit(1))
            .hasMessageContaining("an earlier statement failed");
      }
    }
  }
}
