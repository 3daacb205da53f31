// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.node.RecoveryPlan;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the advice for a shard, or the catalog, of which no replica has an entry intact. */
class CorruptShardDrillsTest {
  private static final long SHARD = 8;
  private static final List<Long> ALL = List.of(1L, 2L, 3L, 4L);

  private final Hosts hosts = new Hosts();

  /** Returns the index of the command. */
  private long add(long amount) {
    return hosts.await(hosts.on(1).client(SHARD).propose(new Leases.Add(amount))).index();
  }

  private void createShard() {
    hosts.begin();
    hosts.await(hosts.on(1).create(SHARD, Set.of(1L, 2L, 3L)));
    add(1);
    hosts.run(1_000);
  }

  private void restartAllWithCorrupt(long group, long index, List<Long> on) {
    List.copyOf(hosts.running.keySet()).forEach(hosts::crash);
    on.forEach(host -> hosts.disks.get(host).corrupt(group, index));
    ALL.forEach(hosts::start);
    hosts.run(12_000);
  }

  private RecoveryPlan followAdvice(long group) {
    Problem problem = hosts.problems().get(0);
    assertThat(problem.kind()).isEqualTo(ProblemKind.REPAIR_BLOCKED);
    assertThat(problem.next())
        .returns(Step.Action.RECOVER, Step::action)
        .returns(List.of(group), Step::groups);
    RecoveryPlan plan = hosts.await(hosts.on(4).planRecovery(group, 0));
    hosts.await(hosts.on(4).recover(plan));
    hosts.run(8_000);
    assertThat(hosts.problems()).isEmpty();
    return plan;
  }

  private void assertTotal(long total) {
    for (long host = 1; host <= 3; host++) {
      var sum = hosts.on(host).client(SHARD).propose(new Leases.Add(0));
      assertThat(hosts.await(sum).value()).isEqualTo(total);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, 9", "true, 9", "true, 4"}) // level 4 does not record where a recovery ends
  void aShardKeepsTheEntriesBeforeTheCorruptOne(boolean isOnAllThree, int level) {
    hosts.featureLevel = level;
    createShard();
    if (!isOnAllThree) {
      hosts.crash(3);
      hosts.run(4_000);
    }
    add(10);
    long corrupt = add(100);
    add(1_000);
    hosts.run(1_000);
    restartAllWithCorrupt(SHARD, corrupt, ALL.subList(0, isOnAllThree ? 3 : 2));

    assertThat(followAdvice(SHARD).warnings().get(0))
        .startsWith("entry " + corrupt + " is corrupt");
    assertTotal(11);
    assertThat(hosts.running.get(1L).find(SHARD).orElseThrow().status().membership().featureLevel())
        .isEqualTo(level);
  }

  @Test
  void theCatalogIsRecoveredAndTheShardsKeepTheirState() {
    createShard();
    hosts.await(hosts.on(1).create(9, Set.of(1L)));
    hosts.run(1_000);
    long last = hosts.on(1).catalog().status().last().index();
    restartAllWithCorrupt(Shards.CATALOG_GROUP, last, ALL);

    assertThat(followAdvice(Shards.CATALOG_GROUP).sourceReplica().last().index())
        .isEqualTo(last - 1);
    assertTotal(1);
  }
}
