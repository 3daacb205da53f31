// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.spi.TransientStorageException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicaRestartTest {
  private final Hosts hosts = new Hosts().begin();

  /** Makes a follower fail alone on a command that adds 5, and returns its host. */
  private long breakFollower() {
    long leader = hosts.leader();
    long follower = leader % 3 + 1;
    hosts.await(hosts.on(follower).replica(SHARD)).machine().isBroken = true;
    hosts.propose(leader, new Leases.Add(5));
    hosts.runUntil(() -> hosts.on(follower).localProblems().containsKey(SHARD));
    return follower;
  }

  @Test
  void failedReplicaIsRestartedOnRequest() {
    long failed = breakFollower();
    hosts.await(hosts.on(failed).restartReplica(SHARD));
    assertThat(hosts.on(failed).localProblems()).isEmpty();
    hosts.assertPlaced(5, List.of(1L, 2L, 3L));
  }

  @Test
  void failedReplicaIsReplacedOnRequest() {
    long failed = breakFollower();
    hosts.await(hosts.on(failed).replaceReplica(SHARD));
    hosts.assertPlaced(5, List.of(1L, 2L, 3L));
  }

  @Test
  void catalogNamesAReplicaThatHaltsUnderThePreset() {
    hosts.options = builder -> builder.strict(true);
    Hosts.FIRST.stream().sorted().forEach(id -> hosts.deploy(id, 1));
    long halted = breakFollower();

    hosts.run(8_000);
    assertThat(hosts.await(hosts.on(4).info(SHARD)).problem()).contains("host " + halted, "halted");

    hosts.await(hosts.on(halted).replaceReplica(SHARD));
    hosts.assertPlaced(5, List.of(1L, 2L, 3L));
    assertThat(hosts.await(hosts.on(4).info(SHARD)).problem()).isEmpty();
  }

  @Test
  void runningReplicaIsLeftAloneAndAnotherHostRefuses() {
    var node = hosts.node(1);
    hosts.await(hosts.on(1).restartReplica(SHARD));
    assertThat(hosts.node(1)).isSameAs(node);
    assertThat(hosts.failureOf(hosts.on(4).restartReplica(SHARD)))
        .isInstanceOf(ShardException.class)
        .hasMessageContaining("use one of hosts [1, 2, 3]");
  }

  @Test
  void startThatFailsForAPassingCauseIsRetriedWithBackOff() {
    List<Long> attempts = new ArrayList<>();
    hosts.beforeStart =
        id -> {
          attempts.add(hosts.trueTime());
          throw new UncheckedIOException(new TransientStorageException("disk\nfull", null));
        };
    hosts.restart(1);
    hosts.runUntil(() -> attempts.size() == 7);
    assertThat(attempts.get(1) - attempts.get(0)).isLessThan(1_000);
    assertThat(attempts.get(6) - attempts.get(5)).isGreaterThanOrEqualTo(8_000);
    assertThat(hosts.on(1).pendingReplicas()).containsExactly(SHARD);
    assertThat(hosts.on(1).localProblems().get(SHARD)).contains("cannot start", "disk full");
    assertThat(hosts.failureOf(hosts.on(1).restartReplica(SHARD)))
        .hasRootCauseInstanceOf(TransientStorageException.class);

    hosts.beforeStart = id -> {};
    hosts.runUntil(() -> hosts.on(1).pendingReplicas().isEmpty());
    assertThat(hosts.on(1).localProblems()).isEmpty();
  }
}
