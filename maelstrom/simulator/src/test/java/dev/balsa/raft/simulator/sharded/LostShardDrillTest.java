// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.ShardedService.Input;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.tool.TallyService;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts a placement that the workload seldom leaves to the drill {@code shard-from-backup}. */
@Tag("slow")
class LostShardDrillTest {
  private final SeededRandom random = SeededRandom.ofSeed(1);

  @SuppressWarnings("unchecked") // the service rejects nothing, so every output is a Long
  private ShardedRun<Long> newRun() {
    TallyService service = new TallyService(false, false);
    var release =
        new Release<>(
            1,
            Codec.LONG,
            service::machine,
            (source, shard) -> 1L,
            service::query,
            service::describeState);
    var specification =
        new Specification<>(
            (Model<Object, Input<Long>, Object>) (Model<?, ?, ?>) service.model(),
            false,
            (command, now, version) -> new Input<>(Codec.LONG.decode(command), now, version));
    return new ShardedRun<>(random, EnumSet.of(Feature.REPAIR), release, release, specification);
  }

  private static void loseShardAndCatalog(Drills drills) {
    drills.operator.insist(
        ShardEvent.CATALOG_VOTERS, 0, shards -> shards.setCatalogVoters(Set.of(1L, 3L, 4L)));
    drills.loseBackedUpShardOn(List.of(drills.world.member(1), drills.world.member(4)));
  }

  @Test
  void ifTheEmptiedHostsHeldTheCatalogsQuorumItIsRecoveredBeforeTheShardIsRestored() {
    try (ShardedRun<Long> run = newRun()) {
      run.setUp(1);
      run.begin(1_000, (cluster, source) -> null);

      var _ = Drills.drill(LostShardDrillTest::loseShardAndCatalog).begin(run.cluster(), random);

      assertThat(run.cluster().verdict().violation()).isNull();
      assertThat(run.events())
          .containsKeys("problem-emptied-hosts", "problem-shard-lost")
          .containsEntry("restore", 1L);
    }
  }
}
