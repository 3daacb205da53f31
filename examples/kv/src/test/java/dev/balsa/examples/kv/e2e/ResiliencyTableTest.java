// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.docs.Manual;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Each failure in {@code examples/kv/docs/operations.md} is traced to tests that exist. */
class ResiliencyTableTest {
  @Test
  void eachFailureHasItsTests() throws IOException {
    Set<String> tests = Project.tests();
    List<Manual.Row> traced = Manual.rows("maelstrom/traceability/failures.md");
    assertThat(traced)
        .hasSizeGreaterThan(10)
        .map(row -> row.cell(0))
        .containsExactlyElementsOf(
            Manual.rows("examples/kv/docs/operations.md", "Failures").stream()
                .map(row -> row.cell(0))
                .toList());
    for (Manual.Row row : traced) {
      assertThat(row.code(1)).as(row.cell(0)).isNotEmpty().isSubsetOf(tests);
    }
  }
}
