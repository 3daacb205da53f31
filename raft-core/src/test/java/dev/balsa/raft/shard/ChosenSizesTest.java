// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static dev.balsa.raft.shard.Shards.CATALOG_GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

/** A group that a recovery has shrunk is reported until the operator chooses its size. */
class ChosenSizesTest {
  private final Hosts hosts = new Hosts();

  private void loseHosts(long... ids) {
    for (long id : ids) {
      hosts.crash(id);
    }
    hosts.run(4_000);
  }

  private void recover(long group) {
    hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(group, 0))));
    hosts.run(4_000);
  }

  private void recoverBoth() {
    hosts.begin();
    loseHosts(2, 3);
    recover(CATALOG_GROUP);
    recover(SHARD);
  }

  @Test
  void aResizeSettlesTheSizeUntilARecoveryLowersIt() {
    recoverBoth();
    assertThat(hosts.tooSmall()).containsExactly(CATALOG_GROUP, SHARD);

    hosts.await(hosts.on(1).setCatalogVoters(Set.of(1L)));
    assertThat(hosts.tooSmall()).containsExactly(SHARD);
    hosts.await(hosts.on(1).resize(SHARD, Set.of(1L)));
    hosts.await(hosts.on(1).catalog().takeSnapshot());
    hosts.restart(1);
    hosts.run(4_000);
    hosts.admit(5);
    assertThat(hosts.tooSmall()).isEmpty();

    hosts.await(hosts.on(1).resize(SHARD, Set.of(1L, 4L)));
    assertThat(hosts.tooSmall()).isEmpty();
    loseHosts(4);
    recover(SHARD);
    assertThat(hosts.tooSmall()).containsExactly(SHARD);
  }

  @Test
  void takingAllRemainingHostsIsNoChoice() {
    recoverBoth();
    hosts.await(hosts.on(1).resize(SHARD, Set.of(1L, 4L)));
    assertThat(hosts.tooSmall()).doesNotContain(SHARD);
    hosts.admit(5);
    assertThat(hosts.tooSmall()).contains(SHARD);
  }
}
