// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fault of one directory or group leaves the other shards serving. */
@Tag("slow")
class ContainedFaultsTest {
  private static final long SINGLE = 8;
  private final Hosts hosts = new Hosts();

  private void create(long shard, Long... on) {
    hosts.await(hosts.on(1).create(shard, Set.of(on)));
    hosts.run(1_000);
    add(on[0], shard, 20);
  }

  private long add(long host, long shard, long amount) {
    long total = hosts.await(hosts.on(host).client(shard).propose(new Leases.Add(amount))).value();
    hosts.run(300);
    return total;
  }

  private List<Limit> limits(long host, long shard) {
    ReplicaCondition condition = hosts.running.get(host).find(shard).orElseThrow().condition();
    return Stream.of(Limit.values()).filter(condition::has).toList();
  }

  /** Restarts the host on this directory, and returns the one that it had. */
  private MemoryLogEngine mount(long host, MemoryLogEngine disk) {
    hosts.crash(host);
    MemoryLogEngine before = hosts.disks.put(host, disk.reopen());
    hosts.start(host);
    return before;
  }

  private void restartWithFinding(long host) throws IOException {
    hosts.crash(host);
    MemoryLogEngine disk = hosts.disks.get(host);
    disk.store(
        disk.directoryState().refused(HandshakeRefusal.OLDER_COPY, "a finding").needingProof(true));
    hosts.start(host);
  }

  private void assertHealthy(long host) {
    hosts.run(20_000);
    assertThat(hosts.running.get(host).repairs()).isEmpty();
    assertThat(hosts.disks.get(host).directoryState().withdrawnGroups()).isEmpty();
    assertThat(hosts.await(hosts.on(host).list())).isNotEmpty();
  }

  private boolean isBound(long host) {
    return hosts.on(1).catalog().status().membership().binds(hosts.running.get(host).self());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void volumesThatWereMissingOnceServeTheirShardsAndRejoinTheOtherGroups(
      boolean sleepsAndCompacts) {
    hosts.options = options -> options.sleepAfterTicks(sleepsAndCompacts ? 10 : 0);
    hosts.begin();
    create(SINGLE, 4L);
    create(9, 3L, 4L);
    MemoryLogEngine three = mount(3, TestCluster.disk(3, 9_003));
    MemoryLogEngine four = mount(4, TestCluster.disk(4, 9_004));
    hosts.runUntil(() -> isBound(3) && isBound(4));
    hosts.run(5_000);
    add(3, Hosts.SHARD, 5);
    if (sleepsAndCompacts) {
      hosts
          .running
          .values()
          .forEach(
              host ->
                  host.storedGroups().stream()
                      .filter(id -> id != SINGLE && id != 9)
                      .forEach(id -> hosts.await(host.find(id).orElseThrow().takeSnapshot())));
    }

    mount(3, three);
    mount(4, four);
    assertHealthy(3);
    assertHealthy(4);
    assertThat(add(4, SINGLE, 1)).isEqualTo(21);
    assertThat(add(4, 9, 1)).isEqualTo(21);
    hosts.restart(3);
    hosts.crash(1);
    assertHealthy(3);
    assertThat(add(3, Hosts.SHARD, 1)).isEqualTo(6);
  }

  @Test
  void anOlderCopyWithASoleReplicaResumesAndIsAcceptedAtLaterStarts() {
    hosts.begin();
    create(SINGLE, 3L);
    MemoryLogEngine backup = hosts.disks.get(3L).copy();
    for (int start = 0; start < 4; start++) {
      hosts.restart(3);
      hosts.run(3_000);
      add(1, Hosts.SHARD, 1);
    }
    create(9, 1L, 2L, 3L);

    mount(3, backup);
    assertHealthy(3);
    assertThat(hosts.running.get(3L).metrics().repairsCompleted.value())
        .as("the directory once, and four groups")
        .isEqualTo(5);
    assertThat(List.of(add(3, Hosts.SHARD, 1), add(3, SINGLE, 1), add(3, 9, 1)))
        .containsExactly(5L, 21L, 21L);
    hosts.restart(3);
    assertHealthy(3);
    assertThat(hosts.running.get(3L).metrics().corruptionsFound.value()).isZero();
  }

  @Test
  void aSoleReplicaThatHasMovedSinceTheBackupDoesNotResume() throws IOException {
    hosts.begin();
    create(SINGLE, 3L);
    MemoryLogEngine backup = hosts.disks.get(3L).copy();
    hosts.await(hosts.on(1).move(SINGLE, 3, 4));
    mount(3, backup);
    restartWithFinding(3);
    for (int i = 0; i < 150; i++) {
      hosts.run(100);
      assertThat(hosts.running.get(3L).find(SINGLE).map(RaftNode::readyTerm).orElse(0L)).isZero();
    }
    assertThat(add(3, Hosts.SHARD, 1)).isOne();
  }

  @Test
  void votersThatHaveAllMovedSinceTheirBackupsElectNoLeader() throws IOException {
    hosts.begin();
    create(9, 3L, 4L);
    MemoryLogEngine three = hosts.disks.get(3L).copy();
    MemoryLogEngine four = hosts.disks.get(4L).copy();
    hosts.await(hosts.on(1).move(9, 3, 1));
    hosts.await(hosts.on(1).move(9, 4, 2));
    add(1, 9, 1);
    mount(3, three);
    mount(4, four);
    restartWithFinding(3);
    restartWithFinding(4);
    for (int i = 0; i < 300; i++) {
      hosts.run(50);
      for (long host : List.of(3L, 4L)) {
        assertThat(hosts.running.get(host).find(9).map(RaftNode::readyTerm).orElse(0L)).isZero();
      }
    }
    assertThat(add(1, 9, 1)).isEqualTo(22);
  }

  @Test
  void restoredVotersDoNotResumeAGroupThatAnotherVoterHasLeft() throws IOException {
    hosts.begin();
    create(9, 2L, 3L, 4L);
    MemoryLogEngine three = hosts.disks.get(3L).copy();
    MemoryLogEngine four = hosts.disks.get(4L).copy();
    hosts.await(hosts.on(1).move(9, 2, 1));
    add(1, 9, 1);
    hosts.runUntil(() -> hosts.running.get(2L).isDeleted(9));
    hosts.crash(1);
    mount(3, three);
    mount(4, four);
    restartWithFinding(3);
    restartWithFinding(4);
    hosts.run(15_000);
    assertThat(hosts.running.get(3L).find(9).orElseThrow().status().leader()).isZero();
    hosts.start(1);
    assertHealthy(3);
    assertThat(add(3, 9, 1)).isEqualTo(22);
  }

  @Test
  void votersResumeAlthoughTheOtherHostsAndTheCatalogAreDown() throws IOException {
    hosts.begin();
    create(9, 3L, 4L);
    hosts.crash(1);
    hosts.crash(2);
    restartWithFinding(3);
    restartWithFinding(4);
    hosts.run(15_000);
    assertThat(limits(3, 9)).containsExactly(Limit.UNCONFIRMED);
    assertThat(limits(4, 9)).containsExactly(Limit.UNCONFIRMED);
    assertThat(hosts.running.get(3L).find(9).orElseThrow().status().leader()).isIn(3L, 4L);
    hosts.startAll();
    assertThat(add(3, 9, 1)).isEqualTo(21);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aGroupWaitsForItsLastVoterWhileTheOthersServe(boolean isLastWithdrawn) throws IOException {
    hosts.begin();
    create(9, 2L, 3L, 4L);
    MemoryLogEngine backup = hosts.disks.get(3L).copy();
    hosts.crash(2);
    hosts.run(4_000);
    add(4, 9, 1);
    hosts.crash(4);
    hosts.start(2);
    mount(3, backup);
    restartWithFinding(3);
    hosts.run(12_000);
    hosts.restart(3);
    hosts.run(8_000);
    assertThat(add(3, Hosts.SHARD, 1)).isOne();
    assertThat(hosts.running.get(3L).repairs())
        .singleElement()
        .asString()
        .contains("group 9", "needs the logs of members [4]");
    assertThat(hosts.failureOf(hosts.running.get(3L).find(9).orElseThrow().readLocally(() -> 0)))
        .isInstanceOf(RefusedException.class);

    assertThat(hosts.on(3).localProblems()).containsOnlyKeys(9L);
    assertThat(hosts.failureOf(hosts.on(3).replica(9))).hasMessageContaining("use one of hosts");

    // Host 4 answers, but cannot be elected yet. The others lack its write, and must not be either.
    hosts.network.intercept(
        (message, delivery) -> {
          if (message.from() != 4 || message instanceof MemberQuery) {
            delivery.run();
          }
        });
    hosts.start(4);
    if (isLastWithdrawn) {
      restartWithFinding(4);
    }
    hosts.run(8_000);
    assertThat(hosts.running.get(2L).find(9).orElseThrow().status().leader()).isZero();
    hosts.network.intercept((message, delivery) -> delivery.run());
    assertHealthy(3);
    assertThat(add(3, 9, 1)).isEqualTo(22);
  }

  @Test
  void aWithdrawnReplicaCanBeTheSourceOfARecovery() throws IOException {
    hosts.begin();
    create(9, 2L, 3L, 4L);
    hosts.crash(4);
    restartWithFinding(2);
    restartWithFinding(3);
    hosts.run(10_000);
    RaftHost operator = hosts.running.get(1L);
    hosts.await(operator.recover(hosts.await(operator.planRecovery(9, 0))));
    assertHealthy(3);
    assertThat(List.of(add(2, 9, 1), add(3, 9, 1))).containsExactly(21L, 22L);
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 4})
  void aContradictedShardIsRecoveredFromEitherSide(long source) {
    hosts.begin();
    create(9, 2L, 3L, 4L);
    hosts.run(10_000);
    Map<Long, MemoryLogEngine> backups = new TreeMap<>();
    List.of(2L, 3L).forEach(id -> backups.put(id, hosts.disks.get(id).copy()));
    add(4, 9, 5);
    add(4, 9, 5);
    add(4, 9, 0);
    List.of(1L, 2L, 3L, 4L).forEach(hosts::crash);
    backups.forEach((id, disk) -> hosts.disks.put(id, disk.reopen()));
    Hosts.FIRST.forEach(hosts::start);
    hosts.run(4_000);
    hosts.start(4);
    hosts.run(10_000);
    assertThat(hosts.running.get(4L).repairs())
        .singleElement()
        .asString()
        .contains("contradicts a committed entry", "recover the group");

    hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(9, source))));
    assertHealthy(4);
    assertThat(add(4, 9, 1)).isEqualTo(source == 4 ? 31 : 21);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 4})
  void aContradictedCatalogReplicaStillStartsItsShardsUntilTheCatalogIsRecovered(long source) {
    hosts.begin();
    create(SINGLE, 4L);
    Map<Long, MemoryLogEngine> backups = new TreeMap<>();
    Hosts.FIRST.forEach(id -> backups.put(id, hosts.disks.get(id).copy()));
    create(9, 4L);
    hosts.crash(4);
    backups.forEach(this::mount);
    hosts.run(4_000);
    hosts.start(4);
    hosts.run(10_000);
    assertThat(limits(4, SINGLE)).containsExactly(Limit.UNCONFIRMED);
    assertThat(hosts.running.get(4L).repairs())
        .singleElement()
        .asString()
        .contains("contradicts a committed entry", "recover the group");

    RaftHost operator = hosts.running.get(1L);
    hosts.await(operator.recover(hosts.await(operator.planRecovery(Shards.CATALOG_GROUP, source))));
    assertHealthy(4);
    assertThat(hosts.await(hosts.on(2).list())).hasSize(source == 4 ? 3 : 2);
    assertThat(add(4, SINGLE, 1)).isEqualTo(21);
  }

  @Test
  void aReplicaWhoseEntriesDifferUnderTheSameIdsFollowsTheRecoveredCatalog() {
    hosts.begin();
    hosts.await(hosts.on(1).setCatalogVoters(Set.of(1L)));
    hosts.backUp(1, 2, 3);
    hosts.restart(1);
    hosts.run(4_000);
    create(SINGLE, 1L);
    // The restored voter leads the same term again, and writes other entries in it.
    hosts.restore();
    Hosts.FIRST.forEach(hosts::start);
    hosts.run(4_000);
    create(9, 1L);
    hosts.startAll();
    assertThat(hosts.running.get(4L).repairs()).singleElement().asString().contains("differs");

    hosts.await(
        hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(Shards.CATALOG_GROUP, 1))));

    assertHealthy(4);
    assertThat(hosts.await(hosts.on(4).list())).map(ShardInfo::id).containsExactly(Hosts.SHARD, 9L);
  }
}
