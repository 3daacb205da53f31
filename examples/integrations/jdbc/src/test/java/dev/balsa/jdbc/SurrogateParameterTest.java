// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Level 8 changes nothing for a SQL parameter: SQLite rejects the command, and H2 stores it. */
class SurrogateParameterTest {
  private static final String HALF_AN_EMOJI = "a\uD83D";

  @ParameterizedTest
  @CsvSource({"sqlite,7", "sqlite,8", "h2,7", "h2,8"})
  void anUnpairedSurrogateHaltsNoReplicaAndLeavesThemEqual(
      String kind, int level, @TempDir Path directory) throws IOException {
    String schema = "CREATE TABLE t (v VARCHAR(10) PRIMARY KEY)";
    try (var group = new ReplicaPair<>(kind, directory, level, source -> source, schema)) {
      byte[] insert = group.log.write("INSERT INTO t VALUES (?)", HALF_AN_EMOJI);
      String first = group.append(insert).get(0);
      group.restartOne();
      String second = group.append(insert).get(0);
      List<String> rows = group.rows("SELECT v FROM t");
      if (kind.equals("sqlite")) {
        assertThat(first).startsWith("DECLINED: invalid-parameter").isEqualTo(second);
        assertThat(rows).isEmpty();
      } else {
        assertThat(second).startsWith("CONSTRAINT_VIOLATED");
        assertThat(rows).containsExactly(HALF_AN_EMOJI);
      }
    }
  }
}
