// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.RecoveryPlan.Replica;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecoveryPlanTest {
  private static final Founding FOUNDING = new Founding(7, 1);

  private static List<String> warningsBeside(long commit) {
    List<Replica> replicas =
        List.of(
            new Replica(1, FOUNDING, new EntryId(3, 20), 10, ""),
            new Replica(2, FOUNDING, new EntryId(2, 30), commit, ""));
    return new RecoveryPlan(1, 1, FOUNDING, replicas, List.of(), List.of(1L), List.of())
        .warnings().stream().filter(line -> line.startsWith("host 2 has committed")).toList();
  }

  @Test
  void warnsOfAReplicaThatHasCommittedMoreInAnOlderTerm() {
    assertThat(warningsBeside(10)).isEmpty();
    assertThat(warningsBeside(20))
        .singleElement()
        .asString()
        .contains("index 20, the source only up to 10", "may be lost");
    assertThat(warningsBeside(21))
        .singleElement()
        .asString()
        .contains("will be lost", "Recover from host 2");
  }
}
