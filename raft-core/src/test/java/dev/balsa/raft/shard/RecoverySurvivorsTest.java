// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A survivor that a recovery includes takes the new state by itself, so it raises no alarm. */
@Tag("slow")
class RecoverySurvivorsTest {
  private static final Set<Long> ALL = Set.of(1L, 2L, 3L, 4L, 5L);
  private final Hosts hosts = new Hosts().begin();

  @ParameterizedTest
  @ValueSource(longs = {Shards.CATALOG_GROUP, 8})
  void theRecoveredGroupIsNeverCritical(long group) {
    hosts.admit(5);
    hosts.await(hosts.on(1).delete(Hosts.SHARD));
    if (group == Shards.CATALOG_GROUP) {
      hosts.await(hosts.on(1).setCatalogVoters(ALL));
    } else {
      hosts.await(hosts.on(1).create(group, ALL));
    }
    hosts.run(2_000);
    hosts.crash(3);
    hosts.crash(4);
    hosts.crash(5);
    hosts.run(8_000);
    hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(group, 0))));

    for (long end = hosts.trueTime() + 3_000; hosts.trueTime() < end; hosts.step()) {
      assertThat(hosts.problems())
          .filteredOn(problem -> problem.kind().severity() == ProblemKind.Severity.CRITICAL)
          .map(Problem::toString)
          .isEmpty();
    }
    var survivor = hosts.running.get(2L).find(group).orElseThrow().status();
    assertThat(survivor.membership().voters().toArray()).containsExactly(1, 2);
  }
}
