// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestContexts;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.storage.LogWorker;
import org.junit.jupiter.api.Test;

class SnapshotScheduleTest {
  @Test
  void aRetryThatWaitsForTheStoreOutlastsAFullDisk() {
    HostContext context =
        TestContexts.of(
            () -> 0,
            TestCluster.disk(1, 100),
            MemoryNetwork.turnedByHand().transport("a"),
            NodeOptions.DEFAULTS,
            NodeListener.NONE);
    Status status = new TestCluster(1, 1, options -> {}).leader().status();
    SnapshotSchedule schedule =
        new SnapshotSchedule(context, new LogWorker(context).budget(), new EntrySizes(), status, 0);
    schedule.onApplied(10);
    schedule.onBegun();
    schedule.onFailed(10);
    assertThat(schedule.due()).isNull();

    schedule.retry();
    schedule.onStorageFull(true);
    schedule.onStorageFull(false);
    assertThat(schedule.due()).isEqualTo(SnapshotSchedule.Reason.RETRY);

    schedule.onBegun();
    schedule.onLatest(10);
    assertThat(schedule.due()).isNull();
  }
}
