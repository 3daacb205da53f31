// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.contract.ManualCluster;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TableHashesTest {
  @TempDir private Path root;

  /** Member 2 stores another value in the second of three tables. */
  private static final class Skewed extends JdbcMachine<String, Long> {
    private final long member;

    Skewed(SqlDatabase database, long member) {
      super(
          database,
          Codec.STRING,
          Codec.LONG,
          "CREATE TABLE accounts (id BIGINT PRIMARY KEY)",
          "CREATE TABLE notes (id BIGINT PRIMARY KEY)",
          "CREATE TABLE tags (id BIGINT PRIMARY KEY)");
      this.member = member;
    }

    @Override
    protected Long apply(String command, long index) {
      update("INSERT INTO accounts VALUES (?)", index);
      update("INSERT INTO notes VALUES (?)", member == 2 ? -index : index);
      update("INSERT INTO tags VALUES (?)", index);
      return index;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whileReplicasDifferACheckLogsHashesThatNameTheTable(boolean isH2) throws Exception {
    SqlDatabase database = isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite();
    AtomicLong members = new AtomicLong();
    try (var cluster =
            new ManualCluster<Long>(root, () -> new Skewed(database, members.incrementAndGet()));
        var log = new CapturedLog()) {
      cluster.await(TypedClient.of(Codec.STRING, cluster.node(1)).proposeOnce("key", "add"));
      StateCheck first = cluster.await(cluster.node(1).checkState());
      assertThat(first.oddMembers()).containsExactly(2L);
      assertThat(log.text()).doesNotContain("table hash");

      StateCheck second = cluster.await(cluster.node(1).checkState());
      assertThat(second.replicas().get(0).stateHash())
          .isEqualTo(first.replicas().get(0).stateHash());
      String prefix = "table hash of group 1 at index " + second.index() + ": ";
      Map<String, Long> membersByLine =
          log.text()
              .lines()
              .filter(line -> line.contains(prefix))
              .collect(groupingBy(line -> line.substring(line.indexOf(prefix)), counting()));
      assertThat(membersByLine.values()).containsExactlyInAnyOrder(3L, 3L, 2L, 1L);
      assertThat(membersByLine.keySet())
          .filteredOn(line -> membersByLine.get(line) < 3)
          .allSatisfy(line -> assertThat(line).containsIgnoringCase("\"notes\" "));
    }
  }
}
