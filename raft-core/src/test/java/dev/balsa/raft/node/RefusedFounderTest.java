// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.contract.MemoryLogEngine;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogIdentity;
import org.junit.jupiter.api.Test;

/** A directory that a peer has refused helps to found a group only beside empty logs. */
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
}
