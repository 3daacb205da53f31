// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.dialect.Sql;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tables that refer to themselves by a deferred key, for which SQLite can miscount violations. */
class DeferredKeyTest {
  private static final String TREE =
      "CREATE TABLE t (id TEXT PRIMARY KEY, up TEXT REFERENCES t DEFERRABLE INITIALLY DEFERRED)";
  private static final String ROOT = "INSERT INTO t VALUES ('a', 'a'), ('b', 'a')";
  private static final String MISCOUNTED = "UPDATE t SET id = id WHERE id = 'a'";
  private static final String COUNTED = "SQLite counts a deferred key as violated";
  private static final String ROWS = "SELECT quote(id) || quote(up) FROM t ORDER BY 1";

  private final Replica.Log log = new Replica.Log();
  private final List<Replica> replicas = new ArrayList<>();
  @TempDir Path directory;

  @AfterEach
  void close() {
    replicas.forEach(Replica::close);
  }

  private Replica open(String table) throws IOException {
    Path data = directory.resolve("db" + replicas.size());
    Replica replica = new Replica(SqlDatabase.sqlite(), log, data, true, table).start();
    replicas.add(replica);
    replica.batch(replica.settings(true));
    return replica;
  }

  private List<String> apply(Replica replica, List<String> writes, int batchSize) {
    List<String> results = new ArrayList<>();
    for (int from = 0; from < writes.size(); from += batchSize) {
      Stream<String> batch = writes.stream().skip(from).limit(batchSize);
      results.addAll(replica.batch(batch.map(log::write).toArray(byte[][]::new)));
    }
    return results;
  }

  /** In one batch, ffd1af3b lets the orphan cancel the count. In smaller ones it halts. */
  @Test
  void anOldLogWhoseBatchCancelledTheCountAppliesAlikeInAnyBatches() throws Exception {
    List<String> writes =
        List.of(
            ROOT,
            MISCOUNTED,
            "INSERT INTO t VALUES ('c', 'absent')",
            "INSERT INTO t VALUES ('d', NULL)");
    try (Sql plain = openPlain(TREE)) {
      plain.execute("BEGIN; " + String.join("; ", writes) + "; COMMIT");
      assertThat(plain.strings(ROWS)).contains("'c''absent'");
    }
    for (int size = 1; size <= writes.size(); size++) {
      Replica replica = open(TREE);
      List<String> results = apply(replica, writes, size);
      assertThat(results.remove(1)).contains(COUNTED);
      assertThat(results.remove(1)).contains("foreign key t.up to t");
      assertThat(results).containsExactly("2", "1");
      assertThat(replica.rows(ROWS)).containsExactly("'a''a'", "'b''a'", "'d'NULL");
    }
  }

  @Test
  void aTimerThatIsMiscountedTakesEffectInAnyBatches() throws IOException {
    for (int size = 1; size <= 6; size++) {
      Replica replica = open(TREE);
      replica.write(ROOT);
      replica.onTime =
          db -> db.update(MISCOUNTED) + db.update("UPDATE t SET up = NULL WHERE id = 'd'");
      byte[][] entries = {
        Replica.Log.time(StrictContract.NOON),
        log.write("INSERT INTO t VALUES ('c', 'absent')"),
        log.write("INSERT INTO t VALUES ('d', 'b')"),
        Replica.Log.time(StrictContract.NOON + 60_000),
        log.write(MISCOUNTED),
        log.write("INSERT INTO t VALUES ('e', 'd')")
      };
      List<String> results = new ArrayList<>();
      for (int from = 0; from < entries.length; from += size) {
        results.addAll(replica.batch(Arrays.copyOfRange(entries, from, Math.min(6, from + size))));
      }
      assertThat(results.toString()).containsSubsequence("foreign key t.up to t", COUNTED);
      assertThat(replica.rows(ROWS)).containsExactly("'a''a'", "'b''a'", "'d'NULL", "'e''d'");
    }
  }

  @Test
  void aTimerThatLeavesAnOrphanHaltsWhateverFollowsInItsBatch() throws IOException {
    byte[] time = Replica.Log.time(StrictContract.NOON);
    for (byte[][] batch :
        new byte[][][] {{time}, {time, log.write("INSERT INTO t VALUES ('absent', NULL)")}}) {
      Replica replica = open(TREE);
      replica.write(ROOT);
      replica.onTime = db -> db.update("INSERT INTO t VALUES ('c', 'absent')");
      assertThatThrownBy(() -> replica.batch(batch))
          .hasStackTraceContaining(batch.length == 1 ? "FOREIGN KEY" : "foreign key t.up to t");
      assertThat(replica.reopenAfterFailure()).isEqualTo(replica.index);
      assertThat(replica.rows(ROWS)).containsExactly("'a''a'", "'b''a'");
    }
  }

  /** Run more with -Dseeds=N. */
  @Test
  @Tag("slow")
  void drawnSchemasActAsOnPlainSqliteInAnyBatches() throws Exception {
    int miscounts = 0;
    for (int seed = 0; seed < Integer.getInteger("seeds", 20); seed++) {
      Random random = new Random(seed);
      String table = drawTable(random);
      List<String> writes = Stream.generate(() -> drawWrite(random)).limit(40).toList();
      List<String> first = null;
      try (Sql plain = openPlain(table)) {
        List<Boolean> commits = writes.stream().map(write -> commits(plain, write)).toList();
        for (int size : List.of(1, 2 + random.nextInt(5), 40)) {
          Replica replica = open(table);
          List<String> results = apply(replica, writes, size);
          first = first == null ? results : first;
          assertThat(results).as("seed %s", seed).isEqualTo(first);
          assertThat(results).map(result -> result.matches("\\d+")).as(table).isEqualTo(commits);
          assertThat(replica.rows(ROWS)).as(table).isEqualTo(plain.strings(ROWS));
          replica.close();
        }
      }
      miscounts += (int) first.stream().filter(result -> result.contains(COUNTED)).count();
    }
    assertThat(miscounts).isGreaterThan(10);
  }

  private static Sql openPlain(String table) throws SQLException {
    Sql plain = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:?foreign_keys=true"));
    plain.execute(table);
    plain.connection().setAutoCommit(true);
    return plain;
  }

  private static boolean commits(Sql plain, String write) {
    try {
      plain.execute(write);
      return true;
    } catch (SQLException e) {
      return false;
    }
  }

  private static String drawTable(Random random) {
    String[] types = {"INTEGER", "BIGINT", "TEXT", "TEXT COLLATE NOCASE"};
    String[] actions = {"NO ACTION", "NO ACTION", "CASCADE", "SET NULL", "RESTRICT"};
    return "CREATE TABLE t (id %s PRIMARY KEY, up %s REFERENCES t ON UPDATE %s ON DELETE %s DEFERRABLE INITIALLY DEFERRED)%s"
        .formatted(
            pick(random, types),
            pick(random, types),
            pick(random, actions),
            pick(random, actions),
            pick(random, "", " WITHOUT ROWID"));
  }

  private static String drawWrite(Random random) {
    String[] keys = {"1", "2", "3", "'01'", "'a'", "'A'"};
    return pick(
            random,
            "INSERT INTO t VALUES (%1$s, %1$s)",
            "INSERT INTO t VALUES (%s, %s)",
            "REPLACE INTO t VALUES (%s, %s)",
            "UPDATE t SET id = id WHERE id = %s",
            "UPDATE t SET id = %s WHERE id = %s",
            "UPDATE t SET up = %s WHERE id = %s",
            "DELETE FROM t WHERE id = %s")
        .formatted(pick(random, keys), pick(random, keys));
  }

  private static String pick(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
