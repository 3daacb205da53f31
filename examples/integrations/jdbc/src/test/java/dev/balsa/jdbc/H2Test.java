// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class H2Test extends JdbcContract {
  H2Test() {
    super(SqlDatabase.h2(), "state.sql.gz.next");
  }

  @Test
  void refusesSequencesAndIdentityColumns() {
    for (String step : List.of("CREATE SEQUENCE s", "CREATE TABLE t (id BIGINT AUTO_INCREMENT)")) {
      assertThatThrownBy(() -> open("a", step)).hasMessageContaining("use the command's index");
    }
  }

  @Test
  void refusesADumpWithAWrongChecksum() throws Exception {
    open("a").close();
    Path dump = root.resolve("a/state.sql.gz");
    byte[] bytes = Files.readAllBytes(dump);
    bytes[bytes.length - 8]++;
    Files.write(dump, bytes);
    assertThatThrownBy(() -> open("a")).hasMessageContaining("Corrupt GZIP");
  }
}
