// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.CapturedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.SimpleJdbcInsert;

/** A SimpleJdbcInsert asks for table metadata once, and ignores the refusal. */
@ParameterizedClass
@ValueSource(strings = {"sqlite", "h2"})
class KeptInsertTest {
  private static final String NAMES = "SELECT name FROM t ORDER BY name";

  @Parameter String kind;
  @TempDir Path directory;

  /** One member has asked before the raise, and the other has restarted after it. */
  private ReplicaPair<SimpleJdbcInsert> raised(Function<SimpleJdbcInsert, SimpleJdbcInsert> options)
      throws IOException {
    ReplicaPair<SimpleJdbcInsert> group =
        new ReplicaPair<>(
            kind,
            directory,
            5,
            source -> options.apply(new SimpleJdbcInsert(source).withTableName("t")),
            "CREATE TABLE t (id INTEGER, name VARCHAR)");
    try (CapturedLog output = new CapturedLog()) {
      assertThat(insert(group, "ann"))
          .isEqualTo(
              "DECLINED: refused-sql: Balsa's connection does not support DatabaseMetaData.getTables, because the catalog can differ between members; name the tables and columns in the code");
      assertThat(output.text()).contains("raise-level", "withoutTableColumnMetaDataAccess()");
    }
    group.append(Replica.Log.level(6));
    group.restartOne();
    return group;
  }

  private static String insert(ReplicaPair<SimpleJdbcInsert> group, String name) {
    return group.run(insert -> insert.execute(Map.of("name", name)));
  }

  @Test
  void withNamedColumnsItInserts() throws IOException {
    try (var group = raised(insert -> insert.usingColumns("name"))) {
      assertThat(insert(group, "bob")).isEqualTo("1");
      assertThat(insert(group, "cat")).isEqualTo("1");
      assertThat(group.rows(NAMES)).containsExactly("bob", "cat");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withoutNamedColumnsItIsRejected(boolean hasKey) throws IOException {
    try (var group = raised(insert -> hasKey ? insert.usingGeneratedKeyColumns("id") : insert)) {
      assertThat(insert(group, "bob")).contains("refused-sql", "usingColumns");
      assertThat(insert(group, "cat")).contains("refused-sql", "usingColumns");
      assertThat(group.rows(NAMES)).isEmpty();
    }
  }
}
