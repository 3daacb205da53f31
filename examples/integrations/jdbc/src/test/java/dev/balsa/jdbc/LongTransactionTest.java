// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.balsa.contract.ManualCluster;
import dev.balsa.raft.node.machine.Transactions;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.TypedControl;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions that span batches. A second connection shows what is committed. */
@Tag("slow")
class LongTransactionTest {
  private static final String TABLE = "CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT)";
  private static final String INSERT = "INSERT INTO notes (id) VALUES (?)";

  @TempDir private Path root;
  private final Replica.Log log = new Replica.Log();

  private static final class Notes extends JdbcMachine<String, Long> {
    Notes() {
      super(SqlDatabase.sqlite(), Codec.STRING, Codec.LONG, TABLE);
    }

    Notes(Notes earlier) {
      this();
      runUntil(2, earlier);
    }

    long afterCommit(ManualCluster<Long> cluster) {
      assertDoesNotThrow(this::commitOpenTransaction);
      return committed(cluster);
    }

    @Override
    protected Long apply(String body, long index) {
      update("INSERT INTO notes VALUES (?, ?)", index, body);
      return count();
    }

    long count() {
      return queryFirst("SELECT COUNT(*) FROM notes", row -> row.getLong(1)).orElseThrow();
    }
  }

  private static long committed(Path directory, String table) {
    try (Connection reader =
            DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("state.sqlite"));
        Statement statement = reader.createStatement();
        ResultSet row = statement.executeQuery("SELECT COUNT(*) FROM " + table)) {
      assertThat(row.next()).isTrue();
      return row.getLong(1);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  private static long committed(Replica replica) {
    return committed(replica.context.directory(), "notes");
  }

  private static long committed(ManualCluster<Long> cluster) {
    return committed(cluster.data(1), "notes");
  }

  /** Takes 100 ms on the cluster's clock. */
  private static long write(ManualCluster<Long> cluster, String body) {
    return cluster.await(TypedClient.of(Codec.STRING, cluster.node(1)).propose(body)).value();
  }

  private static void writeAndCommit(ManualCluster<Long> cluster) {
    write(cluster, "first");
    cluster.runUntil(() -> committed(cluster) == 1);
  }

  private Replica open(SqlDatabase database, String... schema) throws IOException {
    Replica replica = new Replica(database, log, root.resolve("a"), true, schema).start();
    replica.batch(replica.settings(true));
    replica.allowLongTransactions();
    return replica;
  }

  private Replica open() throws IOException {
    return open(SqlDatabase.sqlite(), TABLE);
  }

  private static Transactions transactions(Replica replica) {
    return TypedControl.find(replica).orElseThrow().transactions().orElseThrow();
  }

  @Test
  void theHostCommitsWhenIdleAndAtAStop() throws Exception {
    try (ManualCluster<Long> cluster = new ManualCluster<>(root, Notes::new)) {
      writeAndCommit(cluster);
      write(cluster, "b");
      write(cluster, "c");
      assertThat(committed(cluster)).isEqualTo(1);
      int[] ticks = {0};
      cluster.runUntil(() -> ++ticks[0] > 3);
      assertThat(committed(cluster)).isEqualTo(3);

      write(cluster, "d");
      assertThat(committed(cluster)).isEqualTo(3);
      cluster.stop(1);
      assertThat(committed(cluster)).isEqualTo(4);
    }
  }

  @Test
  void aReadSeesAllWritesAndCanCommitThemForAConnectionOfItsOwnAlsoInAnEarlierRelease()
      throws Exception {
    List<Notes> earlier = new ArrayList<>();
    Supplier<Notes> releases =
        () -> {
          earlier.add(new Notes());
          return new Notes(earlier.getLast());
        };
    try (ManualCluster<Long> cluster = new ManualCluster<>(root, releases)) {
      writeAndCommit(cluster);
      write(cluster, "b");
      Notes notes = earlier.getFirst();
      Supplier<List<Long>> counts =
          () -> List.of(notes.count(), committed(cluster), notes.afterCommit(cluster));
      assertThat(cluster.await(cluster.node(1).read(counts))).containsExactly(2L, 1L, 2L);
    }
  }

  @Test
  void underLoadATransactionEndsAfterFiveSecondsOrTwoMebibytes() throws Exception {
    try (ManualCluster<Long> cluster = new ManualCluster<>(root, Notes::new)) {
      writeAndCommit(cluster);
      long written = 1;
      while (committed(cluster) == 1) {
        written = write(cluster, "small");
        assertThat(written).isLessThanOrEqualTo(53);
      }
      assertThat(written).isGreaterThan(45);
      for (int i = 0; i < 12; i++) {
        written = write(cluster, "x".repeat(400_000));
        assertThat(written - committed(cluster)).isLessThanOrEqualTo(5);
      }
    }
  }

  @Test
  void aLostTransactionLeavesTheIndexAndTheKeysOfTheLastCommit() throws Exception {
    byte[] second = log.keyed('b', replica -> replica.update(INSERT, 2));
    long index;
    try (Replica replica = open()) {
      replica.batch(log.keyed('a', r -> r.update(INSERT, 1)));
      transactions(replica).commit();
      index = replica.index;
      replica.batch(second);
      assertThat(transactions(replica).uncommittedBytes()).isPositive();
    }
    try (Replica replica = new Replica(SqlDatabase.sqlite(), log, root.resolve("a"), true, TABLE)) {
      assertThat(replica.start().index).isEqualTo(index);
      assertThat(replica.rows("SELECT id FROM notes")).containsExactly("1");
      assertThat(replica.batch(second, second)).containsExactly("1", "1");
      assertThat(replica.rows("SELECT id FROM notes")).containsExactly("1", "2");
    }
  }

  @Test
  void theWritesOfAFailedBatchAreNeverCommittedWithEarlierOnes() throws Exception {
    try (Replica replica = open()) {
      replica.write(INSERT, 1);
      byte[] failing =
          log.command(
              r -> {
                throw new ArithmeticException("a bug");
              });
      assertThatThrownBy(() -> replica.batch(log.write(INSERT, 2), failing))
          .hasStackTraceContaining("a bug");
      transactions(replica).commit();
      assertThat(committed(replica)).isZero();
    }
  }

  @Test
  void aRejectionKeepsTheEarlierBatchesOfItsTransaction() throws Exception {
    try (Replica replica = open()) {
      replica.write(INSERT, 1);
      replica.write(INSERT, 2);
      assertThat(replica.write(INSERT, 2)).startsWith("CONSTRAINT_VIOLATED");
      replica.write(INSERT, 3);
      assertThat(replica.write("INSERT OR ROLLBACK INTO notes (id) VALUES (1)"))
          .startsWith("CONSTRAINT_VIOLATED");
      transactions(replica).commit();
      assertThat(committed(replica)).isEqualTo(3);
    }
  }

  @Test
  void aFlushACheckpointAndAHashIncludeTheOpenTransaction() throws Exception {
    try (Replica replica = open()) {
      replica.write(INSERT, 1);
      assertThat(committed(replica)).isZero();
      assertThat(replica.flush()).isCompletedWithValue(replica.index);
      assertThat(committed(replica)).isEqualTo(1);
      replica.write(INSERT, 2);
      assertThat(committed(replica.checkpointTo(root.resolve("copy")), "notes")).isEqualTo(2);
      String before = replica.hash();
      replica.write(INSERT, 3);
      assertThat(replica.hash()).isNotEqualTo(before);
    }
  }

  @Test
  void deferredKeysCommitEachBatch() throws Exception {
    String child =
        "CREATE TABLE tags (note INTEGER REFERENCES notes DEFERRABLE INITIALLY deferred)";
    try (Replica replica = open(SqlDatabase.sqlite(), TABLE, child)) {
      replica.write(INSERT, 1);
      assertThat(committed(replica)).isEqualTo(1);
    }
  }

  @Test
  void h2CommitsEachBatch() throws Exception {
    try (Replica replica = open(SqlDatabase.h2(), TABLE.replace("TEXT", "VARCHAR"))) {
      assertThat(replica.write(INSERT, 1)).isEqualTo("1");
      assertThat(transactions(replica).uncommittedBytes()).isZero();
    }
  }
}
