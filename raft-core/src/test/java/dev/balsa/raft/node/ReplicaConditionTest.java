// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.ReplicaCondition.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReplicaConditionTest {
  private static final Path PAGE = Path.of("../docs/6-internals/replica-condition.md");

  private static String row(Limit limit) {
    ReplicaCondition condition = HEALTHY.with(limit, true);
    return Stream.of(Use.values())
        .map(
            use ->
                condition.permits(use) ? "yes" : condition.refusing(use) == null ? "waits" : "no")
        .collect(Collectors.joining("|", "|`" + limit + "`|", "|"));
  }

  @Test
  void everyRowIsAsTheManualShowsIt() throws IOException {
    List<String> rows =
        Files.readAllLines(PAGE).stream().filter(line -> line.startsWith("|`")).toList();

    assertThat(Stream.of(Limit.values()).map(ReplicaConditionTest::row))
        .containsExactlyElementsOf(rows);
  }

  @Test
  void aHealthyReplicaMayDoEverything() {
    assertThat(Use.values())
        .allMatch(HEALTHY::permits)
        .allMatch(use -> HEALTHY.refusing(use) == null);
  }

  @Test
  void theStrictestAnswerWinsAndTheFirstRefusalIsNamed() {
    ReplicaCondition both = HEALTHY.with(Limit.DISCARDED, true).with(Limit.SUPERSEDED, true);

    assertThat(both.refusing(Use.LOCAL_READ)).isEqualTo(Limit.SUPERSEDED);
    assertThat(both.refusing(Use.SUPPLY_STATE)).isEqualTo(Limit.DISCARDED);
    assertThat(both.with(Limit.HALTED, true).refusing(Use.READY)).isEqualTo(Limit.HALTED);
    assertThat(both.with(Limit.DISCARDED, false).with(Limit.SUPERSEDED, false)).isSameAs(HEALTHY);
  }
}
