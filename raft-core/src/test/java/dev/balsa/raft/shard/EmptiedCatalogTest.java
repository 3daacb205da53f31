// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.node.TestCluster;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The hosts that lose their disks hold all replicas of a shard, and the catalog's quorum. */
class EmptiedCatalogTest {
  private final Hosts hosts = new Hosts();

  @Test
  void statusNamesTheCatalogFirstAndTheLostShardAfterItsRecovery() {
    hosts.requiresAllFounders = true;
    hosts.begin();
    hosts.await(hosts.on(1).setCatalogVoters(Set.of(1L, 3L, 4L)));
    hosts.await(hosts.on(1).resize(SHARD, Set.of(1L, 4L)));
    hosts.propose(1, new Leases.Add(5));
    hosts.run(5_000);
    for (long id : List.of(1L, 4L)) {
      hosts.crash(id);
      hosts.disks.put(id, TestCluster.disk(id, 999 + id));
    }
    hosts.startAll();

    assertThat(hosts.problems())
        .singleElement()
        .returns(ProblemKind.EMPTIED_HOSTS, Problem::kind)
        .returns(List.of(Shards.CATALOG_GROUP), Problem::groups)
        .returns(List.of(1L, 4L), Problem::hosts)
        .returns(Step.Action.MOUNT_DATA, problem -> problem.next().action())
        .returns(Step.Action.RECOVER, problem -> problem.alternatives().get(0).action());

    var survivor = hosts.on(3);
    hosts.await(survivor.recover(hosts.await(survivor.planRecovery(Shards.CATALOG_GROUP, 0))));
    hosts.run(10_000);

    assertThat(hosts.problems())
        .filteredOn(problem -> problem.kind().severity() == ProblemKind.Severity.CRITICAL)
        .singleElement()
        .returns(ProblemKind.SHARD_LOST, Problem::kind)
        .returns(List.of(SHARD), Problem::groups);
  }
}
