// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.contract.ManualCluster;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Verdict;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SqlStateCheckTest {
  private static final String TABLE = "CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT)";
  private static final String COLUMN = "ALTER TABLE notes ADD COLUMN stars INTEGER DEFAULT 3";

  @TempDir private Path root;

  private static final class Notes extends JdbcMachine<String, Long> {
    Notes(String... schema) {
      super(SqlDatabase.sqlite(), Codec.STRING, Codec.LONG, schema);
    }

    @Override
    protected Long apply(String body, long index) {
      update("INSERT INTO notes (id, body) VALUES (?, ?)", index, body);
      return index;
    }
  }

  private static StateCheck writeAndCheck(ManualCluster<Long> cluster, String body) {
    cluster.await(TypedClient.of(Codec.STRING, cluster.node(1)).proposeOnce(body, body));
    return cluster.await(cluster.node(1).checkState());
  }

  @Test
  void aRollingSchemaChangeRaisesNoAlarm() throws Exception {
    try (ManualCluster<Long> cluster = new ManualCluster<>(root, () -> new Notes(TABLE))) {
      assertThat(writeAndCheck(cluster, "before").verdict()).isEqualTo(Verdict.EQUAL);
      for (long id = 3; id >= 1; id--) {
        cluster.stop(id);
        cluster.start(id, new Notes(TABLE, COLUMN));
        assertThat(writeAndCheck(cluster, "after " + id).verdict())
            .isEqualTo(id == 1 ? Verdict.EQUAL : Verdict.INCOMPLETE);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"json_extract(body, '$.kind')", "zeroblob(id << 40)"})
  void aGeneratedColumnThatFailsForARowHidesNoOtherRowAndPreventsNoCheckpoint(String expression)
      throws Exception {
    Replica.Log log = new Replica.Log();
    Replica old = new Replica(SqlDatabase.sqlite(), log, root.resolve("db"), true, TABLE).start();
    old.batch(Replica.Log.level(5), old.settings(true));
    old.write("INSERT INTO notes (id, body) VALUES (1, 'no JSON'), (2, '{}')");
    try (Replica replica =
        old.restart("ALTER TABLE notes ADD COLUMN kind AS (" + expression + ")")) {
      replica.verifyCheckpoint(replica.checkpointTo(root.resolve("checkpoint")));
      String before = replica.hash();
      replica.write("DELETE FROM notes WHERE id = 2");
      assertThat(replica.hash()).isNotEqualTo(before);
    }
  }

  @Test
  void aRowThatWasEditedByHandIsFoundUntilTheReplicaIsReplaced() throws Exception {
    try (ManualCluster<Long> cluster = new ManualCluster<>(root, () -> new Notes(TABLE))) {
      assertThat(writeAndCheck(cluster, "one").verdict()).isEqualTo(Verdict.EQUAL);
      try (Stream<Path> files = Files.list(cluster.data(2));
          Connection editor =
              DriverManager.getConnection("jdbc:sqlite:" + files.sorted().findFirst().get());
          Statement statement = editor.createStatement()) {
        assertThat(statement.executeUpdate("UPDATE notes SET body = 'One'")).isEqualTo(1);
      }
      assertThat(writeAndCheck(cluster, "two").oddMembers()).containsExactly(2L);

      cluster.await(cluster.node(2).replaceState());
      cluster.runUntil(() -> cluster.node(2).metrics().snapshotsInstalled.value() > 0);
      assertThat(cluster.node(1).oddMembers()).containsExactly(2L);
      assertThat(writeAndCheck(cluster, "three").verdict()).isEqualTo(Verdict.EQUAL);
      assertThat(cluster.node(1).oddMembers()).isEmpty();
    }
  }
}
