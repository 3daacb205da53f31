// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RemovedPeerTest {
  private final SimulatedCluster cluster = new SimulatedCluster(new Random(1));

  @Test
  void onlyAPeerThatIsRemovedAndDownIsNoLongerDialed() {
    cluster.isLossy = false;
    settle();
    var leader = cluster.hosts.get((int) cluster.hosts.get(0).replica.raft.status().leader() - 1);
    long removed = leader.id % 3 + 1;
    long kept = removed % 3 + 1;
    cluster.isolated = removed;
    settle();
    assertThat(leader.dialed).as("down, but a member").contains(removed);

    cluster.isolated = 0;
    var _ = leader.replica.raft.proposeMembership(MembershipChange.none().remove(removed));
    settle();
    assertThat(leader.dialed).as("removed, but running").contains(removed);
    EventLoop listener = new EventLoop(leader.replica, leader.wal.snapshots());
    assertThat(cluster.hosts)
        .filteredOn(host -> listener.mayFetchSnapshot(Replica.GROUP, host.wal.identity().member()))
        .extracting(host -> host.id)
        .containsExactlyInAnyOrder(leader.id, kept);
    assertThat(listener.mayFetchSnapshot(Replica.GROUP, new MemberId(kept, 1)))
        .as("another directory")
        .isFalse();

    cluster.isolated = removed;
    settle();
    assertThat(leader.dialed).containsExactly(kept);
    assertThat(cluster.hosts.get((int) kept - 1).dialed).containsExactly(leader.id);
  }

  private void settle() {
    for (int i = 0; i < 2 * Replica.FORGET_PEER_TICKS * SimulatedCluster.STEPS_PER_TICK; i++) {
      cluster.step();
    }
  }
}
