// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.LogIdentity;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A directory that a peer has refused founds a group only beside empty logs, and is repaired. */
class RefusedFounderTest {
  @Test
  void aHostThatHasNotStartedTheGroupDoesNotCountAsAnEmptyFounder() {
    OperatedCluster hosts = new OperatedCluster(1, true);
    TestCluster cluster = hosts.cluster;
    MemoryLogEngine real = hosts.stop(3);
    hosts.stop(1);
    hosts.stop(2);
    hosts.start(3, new MemoryLogEngine(new LogIdentity(78, new MemberId(3, 33), 1)));
    cluster.network.cut(3, 1);
    hosts.start(1, hosts.emptyDisk(1));
    cluster.tickUntil(() -> hosts.member(1).fatal != null);
    hosts.stop(1);
    hosts.stop(3);
    cluster.network.healAll();

    hosts.start(3, real);
    cluster.tickUntilDone(hosts.member(3).host.stopGroup(1));
    hosts.restart(1);
    hosts.start(2, hosts.emptyDisk(2));
    cluster.tick(200);

    assertThat(hosts.member(1).status().last().index()).isZero();
    assertThat(hosts.member(2).status().last().index()).isZero();
  }

  @Test
  void aGroupThatCampaignedBeforeItsDirectoryBecameAReplacementIsRepaired() throws IOException {
    TestCluster cluster = new TestCluster(3, 1, options -> options.repair(true).preVote(false));
    cluster.tick(80);
    TestMember emptied = cluster.member(3);
    cluster.crash(3);
    cluster.cutOff(3);
    emptied.disk = TestCluster.disk(3, 33);
    cluster.start(3);
    cluster.tickUntil(() -> emptied.status().hardState().term() > 1);
    cluster.crash(3);
    // A peer refused it while only another group was running.
    emptied.disk.store(DirectoryState.NEW.replacing(List.of(2L)));
    cluster.network.healAll();
    cluster.start(3);
    cluster.tick(200);

    Membership membership = cluster.leader().status().membership();
    assertThat(membership.binds(new MemberId(3, 33))).isTrue();
    assertThat(membership.isVoter(3)).isTrue();
  }
}
