// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts 4 to 6 hold the shard, and restart while the catalog's voters, hosts 1 to 3, are down. */
@NullMarked
@Tag("slow")
class ReturningHostsTest {
  private final Hosts hosts = new Hosts().begin();

  @BeforeEach
  void placeTheShard() {
    hosts.admit(5);
    hosts.admit(6);
    hosts.await(hosts.on(1).resize(SHARD, Set.of(4L, 5L, 6L)));
    hosts.propose(4, new Leases.Add(40));
    hosts.run(2_000);
  }

  private void crash(long... ids) {
    LongStream.of(ids).forEach(hosts::crash);
    hosts.run(4_000);
  }

  private void start(long... ids) {
    LongStream.of(ids).forEach(hosts::start);
    hosts.run(6_000);
  }

  /** The handle that the program got from {@code onStart}. */
  private RaftNode<Applied<Long>> node(long host) {
    return hosts.started.get(host).node();
  }

  private boolean isConfirmed(long host) {
    return !node(host).condition().has(Limit.UNCONFIRMED);
  }

  private boolean leads(long host) {
    return node(host).status().role() == RoleType.LEADER;
  }

  private void recover(long host, long group) {
    hosts.await(hosts.on(host).recover(hosts.await(hosts.on(host).planRecovery(group, 0))));
    hosts.run(4_000);
  }

  private void assertTakesNoCall(long host) {
    Shards<Leases.Command, Long, Leases> shards = hosts.on(host);
    RaftNode<Applied<Long>> node = node(host);
    long last = node.status().last().index();
    Duration wait = Duration.ofMinutes(1);
    List<CompletableFuture<?>> calls =
        List.of(
            shards.client(SHARD).propose(new Leases.Add(5)),
            shards.read(SHARD, leases -> leases.total),
            shards.readWhen(SHARD, leases -> leases.total, total -> true, wait),
            TypedClient.of(Leases.COMMANDS, node).propose(new Leases.Add(5)),
            node.readIndex(),
            node.read(() -> 0),
            node.readLocally(() -> 0),
            node.readAtLeast(1, () -> 0),
            node.readWhen(() -> 0, any -> true, wait));
    for (int i = 0; i < calls.size(); i++) {
      assertThat(RaftException.from(hosts.failureOf(calls.get(i))))
          .as("call %s on host %s", i, host)
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("may have been moved or recovered");
    }
    // It repeats the refused opening of its session until it gives up.
    assertThat(hosts.failureOf(shards.client(SHARD).execute(new Leases.Add(5))))
        .isInstanceOf(RefusedException.class);
    assertThat(node.readyTerm()).isZero();
    assertThat(node.status().last().index()).isEqualTo(last);
  }

  @Test
  void theOldMajorityOfARecoveredShardElectsALeaderButTakesNoCall() {
    crash(4, 5);
    recover(6, SHARD);
    assertThat(hosts.propose(6, new Leases.Add(60))).isEqualTo(100);
    crash(1, 2, 3, 6);
    List<Long> ready = new ArrayList<>();
    hosts.listener =
        new NodeListener() {
          @Override
          public void onLeaderReady(long group, long term) {
            ready.add(group);
          }
        };
    start(4, 5);

    assertThat(leads(4) || leads(5)).isTrue();
    assertTakesNoCall(4);
    assertTakesNoCall(5);
    assertThat(ready).isEmpty();
    assertThat(Diagnosis.notices(hosts.reports()))
        .anyMatch(notice -> notice.startsWith("shard 7: no calls are taken on hosts 4"));

    hosts.startAll();
    assertThat(hosts.propose(6, new Leases.Add(1))).isEqualTo(101);
    hosts.assertRefused(hosts.on(4).replica(SHARD), ShardException.Reason.NOT_HERE, "[6]");
  }

  @Test
  void theOldDiskOfAMovedShardTakesNoCallAndFiresNoDeadline() {
    hosts.await(hosts.on(1).resize(SHARD, Set.of(4L)));
    hosts.propose(4, new Leases.Grant(20_000));
    hosts.backUp(4);
    hosts.await(hosts.on(1).move(SHARD, 4, 1));
    assertThat(hosts.propose(1, new Leases.Add(60))).isEqualTo(100);
    hosts.restore();
    start(4);
    hosts.run(30_000);

    assertThat(leads(4)).isTrue();
    assertTakesNoCall(4);
    assertThat(hosts.started.get(4L).machine().fired).isEmpty();

    hosts.startAll();
    assertThat(hosts.propose(1, new Leases.Add(1))).isEqualTo(101);
  }

  @Test
  void aShardWhoseHostsHaveAllRestartedWaitsForTheCatalog() {
    crash(1, 2, 3, 4, 5, 6);
    start(4, 5, 6);
    assertTakesNoCall(4);

    LongStream.of(1, 2).forEach(hosts::start);
    hosts.runUntil(() -> hosts.on(1).catalog().status().leader() != 0);
    assertThat(isConfirmed(5)).isFalse();
    var first = hosts.on(5).client(SHARD).propose(new Leases.Add(1));
    var second = hosts.on(5).client(SHARD).propose(new Leases.Add(2));

    assertThat(hosts.await(first).value()).isEqualTo(41);
    assertThat(hosts.await(second).value()).isEqualTo(43);
    assertThat(hosts.leader()).isIn(4L, 5L, 6L);
  }

  @Test
  void anOverdueDeadlineFiresOnceTheCatalogHasConfirmedTheLeader() {
    hosts.propose(4, new Leases.Grant(10_000));
    crash(1, 2, 3, 4, 5, 6);
    start(4, 5, 6);
    hosts.run(20_000);
    Leases machine = hosts.started.get(4L).machine();
    assertThat(machine.fired).isEmpty();

    hosts.startAll();
    assertThat(machine.fired).hasSize(1);
  }

  @Test
  void aShardServesThroughRollingRestartsWithoutTheCatalog() {
    crash(1, 2, 3);
    long total = 40;
    for (long host : List.of(4L, 5L, 6L, 6L, 5L, 4L)) {
      crash(host);
      hosts.start(host);
      hosts.runUntil(() -> node(host).host() == hosts.running.get(host));

      assertThat(hosts.propose(host, new Leases.Add(1))).isEqualTo(++total);
    }
  }

  @Test
  void anUnconfirmedLeaderTransfersLeadershipToAConfirmedReplica() {
    crash(1, 2, 3, 4, 5);
    LongStream.of(4, 5).forEach(host -> cut(host, 6));
    start(4, 5);
    assertThat(leads(4) || leads(5)).isTrue();
    assertThat(isConfirmed(4) || isConfirmed(5)).isFalse();

    hosts.network.healAll();
    assertThat(hosts.leader()).isEqualTo(6);
    assertThat(hosts.propose(4, new Leases.Add(1))).isEqualTo(41);
    assertThat(hosts.propose(5, new Leases.Add(1))).isEqualTo(42);
  }

  private void cut(long one, long other) {
    hosts.network.cut(one, other);
    hosts.network.cut(other, one);
  }

  @Test
  void anUnconfirmedShardCanBeBackedUp() throws IOException {
    long index = node(4).status().appliedIndex();
    crash(1, 2, 3, 4, 5, 6);
    start(4, 5, 6);

    try (GroupImage image = hosts.await(hosts.on(4).capture(SHARD))) {
      assertThat(image.part().index()).isGreaterThanOrEqualTo(index);
    }
    assertThat(isConfirmed(4)).isFalse();
  }

  @Test
  void theCatalogAndAnUnconfirmedShardCanBeRecovered() {
    crash(1, 2, 3, 4, 5, 6);
    start(4);
    assertThat(isConfirmed(4)).isFalse();

    recover(4, Shards.CATALOG_GROUP);
    recover(4, SHARD);
    assertThat(hosts.propose(4, new Leases.Add(1))).isEqualTo(41);
  }
}
