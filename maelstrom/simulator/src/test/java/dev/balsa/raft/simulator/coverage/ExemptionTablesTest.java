// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual's tables have exactly the reasons that the reports can print. */
class ExemptionTablesTest {
  private static final Path PAGE = Path.of("../traceability/simulator.md");

  /** The cells of the first table under this heading, with links reduced to their text. */
  private static Stream<List<String>> rowsUnder(String heading) throws IOException {
    return Files.readAllLines(PAGE).stream()
        .dropWhile(line -> !line.equals(heading))
        .dropWhile(line -> !line.startsWith("|---"))
        .skip(1)
        .takeWhile(line -> line.startsWith("|"))
        .map(line -> line.replaceAll("\\[(.*?)]\\(.*?\\)", "$1"))
        .map(line -> List.of(line.substring(1).split("\\|")));
  }

  @Test
  void everyExemptionIsListedWithItsTotal() throws IOException {
    assertThat(rowsUnder("### Excused seeds").map(cells -> cells.subList(0, 2)))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Excuse.values())
                .map(each -> List.of(each.reason(), each.total().toString()))
                .toList());
  }

  @Test
  void everyWithheldFaultIsListed() throws IOException {
    assertThat(rowsUnder("### Faults that are withheld").map(cells -> cells.get(0)))
        .doesNotHaveDuplicates()
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Withheld.values()).map(Withheld::reason).toList());
  }
}
