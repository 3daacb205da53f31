// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RunbookTest {
  private static final List<String> NAMES =
      Stream.of(ProblemKind.values()).map(ProblemKind::toString).toList();

  @Test
  void hasOneSectionForEachProblem() throws IOException {
    assertThat(
            Files.readAllLines(ScenarioTags.root().resolve("docs/4-operate/runbook.md")).stream()
                .filter(line -> line.startsWith("## "))
                .map(line -> line.substring("## ".length())))
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(
                    NAMES.stream(),
                    Stream.of(
                        "Before you begin",
                        "Slow calls",
                        "Replicated time is ahead",
                        "Undo a bad command",
                        "Releases of your service"))
                .toList());
  }

  @Test
  void theMessagesOfAHostUseTheNamesOfTheDiagnosis() {
    assertThat(Stream.of(Runbook.values()).map(Runbook::toString)).isSubsetOf(NAMES);
    assertThat(Runbook.NO_QUORUM.reference()).contains("no-quorum", "balsa-admin status");
  }
}
