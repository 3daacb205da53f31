// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.check.Durability;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.disk.ObservedLogEngine;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.tool.TallyService;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A restore writes to the log of a shard that has not run since its host started. */
class StoppedGroupWriteTest {
  private static final long SHARD = 2;

  @Test
  void theWriteBecomesWhatTheLogHasPromised() throws IOException {
    TallyService service = new TallyService(true, false);
    var release =
        new Release<>(
            1,
            Codec.LONG,
            service::machine,
            (random, shard) -> 1L,
            service::query,
            service::describeState);
    var world = new Deployment<>(SeededRandom.ofSeed(1), Set.of(), release, release, null);
    SimulatedDisk disk = world.member(1).disk();
    try (LogEngine wal =
        disk.open(world.bootstrap(), files -> files, (task, nanos) -> task.run())) {
      SnapshotMetadata empty = SnapshotMetadata.bootstrap(Membership.NONE);
      wal.bootstrap(SHARD, empty);
      ObservedLogEngine storage = new ObservedLogEngine(wal, world.groups(), disk);
      Observed replica = new Observed(1);
      replica.onStarted(new MemberLog(empty));
      storage.logs().put(SHARD, replica);

      SnapshotMetadata backup = new SnapshotMetadata(new EntryId(9, 500), Membership.NONE);
      Persist reset = new Persist(backup, List.of(), new HardState(9, 0, 500), null, true);
      storage.write(List.of(new GroupWrite(SHARD, reset)));

      assertThat(Durability.lost(replica, MemberLog.of(wal.recover(SHARD), List.of()))).isNull();
      assertThat(Durability.lost(replica, new MemberLog(empty))).startsWith("HardState[term=9");
    } finally {
      world.directory.close();
    }
  }
}
