// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.planted;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * {@code maelstrom/traceability/security.md} says what is true; {@code -Dscenarios.rewrite=true}
 * makes it so.
 */
class SecurityTableTest {
  private static final int PROMISES = 24;

  private final ScenarioTable table =
      new ScenarioTable(ScenarioTags.root().resolve("maelstrom/traceability/security.md"), "S");
  private final Map<String, TreeSet<String>> classesByTag = ScenarioTags.classesByTag();

  SecurityTableTest() throws IOException {}

  @Test
  void everyPromiseHasItsRow() {
    List<String> ids = IntStream.rangeClosed(1, PROMISES).mapToObj(n -> "S" + n).toList();
    assertThat(table.rows()).extracting(ScenarioTable.Row::id).containsExactlyElementsOf(ids);
  }

  @Test
  void theTableNamesTheTestsThatThereAre() throws IOException {
    table.requireTrue(classesByTag, List.of());
  }

  @Test
  void everyPromiseHasATestOrIsOpen() {
    for (ScenarioTable.Row row : table.rows()) {
      assertThat(classesByTag.containsKey(row.id())).isEqualTo(!row.hasNoTest());
    }
  }
}
