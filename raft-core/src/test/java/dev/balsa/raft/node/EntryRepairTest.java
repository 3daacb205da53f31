// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.RepairRequest;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.StorageFinding;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts whose logs have entries with corrupt data. */
class EntryRepairTest {
  private RepairCluster members = RepairCluster.of(3);
  private TestCluster cluster = members.cluster;

  private void use(RepairCluster other) {
    members = other;
    cluster = other.cluster;
  }

  @Test
  void membersWithDifferentCorruptEntriesRepairEachOtherWithoutALeader() {
    long last = members.write(5);
    members.crashAll();
    cluster.all().forEach(member -> member.disk.corrupt(1, last - member.id));
    members.startAll();
    members.awaitHealthy();
    for (TestMember member : cluster.all()) {
      assertThat(member.host.metrics().entriesRepaired.value()).isOne();
      assertThat(member.host.metrics().repairsCompleted.value()).isOne();
      assertThat(member.installed).isEmpty();
      assertThat(member.repairs)
          .extracting(RepairStatus::phase)
          .startsWith(Phase.REPAIRING)
          .endsWith(Phase.REPAIRED);
    }
  }

  @Test
  void anEntryThatNoReachableMemberHasIsNamedAndNothingAfterItIsApplied() {
    long last = members.write(5);
    members.crashAll();
    for (long id = 1; id <= 2; id++) {
      cluster.member(id).disk.corrupt(1, last - 2);
      cluster.member(id).disk.corrupt(1, last - 1);
      cluster.start(id);
    }
    RepairStatus blocked = members.awaitBlocked(cluster.member(1));
    assertThat(blocked.missing()).containsExactly(new IndexRange(last - 2, last - 1));
    assertThat(blocked.peersAsked()).containsExactly(2L, 3L);
    assertThat(blocked)
        .hasToString(
            "group 1: corrupt entries at index 5-6; members without an intact copy: [2];"
                + " members that do not answer: [3]");
    assertThat(cluster.leaderOrNull()).isNull();
    assertThat(cluster.member(1).machine().commands()).containsExactly("c0", "c1");

    cluster.start(3);
    members.awaitHealthy();
  }

  @Test
  void anUncommittedCorruptEntryIsOverwrittenByTheNextLeader() {
    long last = members.write(2);
    TestMember old = cluster.leader();
    cluster.cutOff(old.id);
    assertThat(old.node().propose(Tally.command("lost"))).isNotDone();
    cluster.settle();
    cluster.crash(old.id);
    old.disk.corrupt(1, last + 1);
    cluster.network.healAll();
    cluster.start(old.id);
    assertThat(old.node().repairs()).hasSize(1);
    members.awaitHealthy();
    assertThat(old.host.metrics().entriesRepaired.value()).isZero();
  }

  @Test
  void theLeadersSnapshotReplacesAnEntryThatAllPeersHaveCompacted() {
    long last = members.write(5);
    TestMember corrupt = cluster.follower();
    members.snapshot(cluster.leader());
    members.snapshot(cluster.other(cluster.leader(), corrupt));
    corrupt.disk.corrupt(1, last - 1);
    members.restart(corrupt);
    members.awaitHealthy();
    assertThat(corrupt.installed).hasSize(1);
  }

  @Test
  void aPeersSnapshotReplacesAnEntryWhenNoMemberCanBeElected() {
    long compacted = members.write(5);
    TestMember longest = cluster.leader();
    TestMember behind = cluster.follower();
    members.snapshot(behind);
    cluster.crash(behind.id);
    members.write(2);
    cluster.crash(cluster.other(longest).id);
    cluster.crash(longest.id);
    longest.disk.corrupt(1, compacted - 1);
    cluster.start(longest.id);
    cluster.start(behind.id);
    members.awaitHealthy();
    assertThat(longest.installed).extracting(SnapshotMetadata::index).containsExactly(compacted);
  }

  @Test
  void theScrubFindsACorruptConfigurationInASleepingGroup() {
    use(new RepairCluster(3, 2, options -> options.entryCacheBytes(0)));
    members.write(1);
    cluster.tickUntil(() -> SleepingCluster.isAllAsleep(cluster));
    TestMember corrupt = cluster.follower();
    corrupt.disk.corrupt(2, corrupt.nodes.get(2L).status().membership().id().index());
    cluster.tickUntil(() -> corrupt.host.metrics().entriesRepaired.value() == 1);
    assertThat(corrupt.disk.corruptEntries(2)).isEmpty();
    cluster.tickUntil(() -> SleepingCluster.isAllAsleep(cluster));
  }

  @Test
  void aLeaderRepairsAnEntryThatItReadsForAFollower() {
    use(new RepairCluster(3, 1, options -> options.scrubBytesPerSecond(0).entryCacheBytes(0)));
    members.write(1);
    TestMember behind = cluster.follower();
    cluster.crash(behind.id);
    long last = members.write(5);
    TestMember leader = cluster.leader();
    leader.disk.corrupt(1, last - 1);
    cluster.start(behind.id);
    members.awaitHealthy();
    assertThat(leader.host.metrics().entriesRepaired.value()).isOne();
  }

  @Test
  void aSoleVoterCompactsPastCorruptEntriesThatItHasApplied() {
    use(new RepairCluster(1, 1, options -> options.entryCacheBytes(0)));
    long trailing = members.write(3);
    TestMember sole = cluster.leader();
    members.snapshot(sole);
    long applied = members.write(3) - 1;
    sole.disk.corrupt(1, trailing);
    sole.disk.corrupt(1, applied);
    cluster.tickUntil(() -> sole.host.metrics().repairsCompleted.value() == 1);
    assertThat(sole.status().firstIndex()).isEqualTo(applied + 1);
    members.restart(sole);
    members.awaitHealthy();
  }

  @Test
  void noEntryIsCompactedUntilACorruptSnapshotHasBeenReplaced() {
    use(new RepairCluster(1, 1, options -> options.entryCacheBytes(0)));
    long last = members.write(5);
    TestMember sole = cluster.leader();
    members.snapshot(sole);
    sole.disk.snapshots().corruptAll();
    sole.disk.corrupt(1, last - 1);

    cluster.tickUntil(() -> sole.status().firstIndex() == last);

    assertThat(sole.disk.snapshots().countSetAside()).isOne();
    members.restart(sole);
    members.awaitHealthy();
  }

  @Test
  void aFullDiskKeepsTheEntriesBehindACorruptSnapshot() {
    use(new RepairCluster(1, 1, options -> options.snapshotEvery(1000)));
    long last = members.write(5);
    TestMember sole = cluster.leader();
    members.snapshot(sole);
    sole.disk.snapshots().corruptAll();
    sole.disk.snapshots().failCommits(new IOException("No space left on device"));
    sole.disk.report(new StorageFinding(StorageFinding.Kind.CORRUPT_SNAPSHOT, 1, last, "1.snap"));
    members.awaitBlocked(sole);

    sole.disk.fillUp();
    // The host notices a full disk at its next write.
    members.write(1);
    cluster.tick(200);

    assertThat(sole.status().firstIndex()).isOne();
  }

  @Test
  void aSnapshotThatCannotBeReadKeepsTheEntriesAndIsRetriedAfterAPause() {
    use(new RepairCluster(1, 1, options -> options.entryCacheBytes(0)));
    long last = members.write(5);
    TestMember sole = cluster.leader();
    members.snapshot(sole);
    sole.disk.snapshots().failOpens(new AccessDeniedException("1.snap"));
    sole.disk.corrupt(1, last - 1);
    cluster.tickUntil(() -> !sole.node().repairs().isEmpty());
    cluster.tick(10);

    sole.disk.snapshots().failOpens(null);
    cluster.tick(20);

    assertThat(sole.status().firstIndex()).isOne();
    cluster.tickUntil(() -> sole.status().firstIndex() == last);
  }

  @Test
  void aMemberWithoutItsStateSuppliesTheEntriesBeforeACorruptOne() {
    use(new RepairCluster(2, 1, options -> options.entryCacheBytes(0)));
    long last = members.write(5);
    TestMember lost = cluster.member(1);
    members.snapshot(lost);
    members.crashAll();
    lost.disk.snapshots().corruptAll();
    lost.disk.corrupt(1, last - 1);
    cluster.member(2).disk.corrupt(1, last - 2);
    cluster.start(1);
    members.awaitBlocked(lost);
    assertThat(lost.status().firstIndex()).isOne();

    cluster.start(2);

    members.awaitHealthy();
  }

  @Test
  void anEntryThatIsStillInMemoryIsWrittenAgain() {
    use(RepairCluster.of(1));
    long last = members.write(3);
    TestMember sole = cluster.leader();
    sole.disk.corrupt(1, last);
    cluster.tickUntil(() -> sole.host.metrics().entriesRepaired.value() == 1);
    assertThat(sole.taken).isEmpty();
  }

  @Test
  void whatTheLogEngineRepairsByItselfIsReported() {
    TestMember member = cluster.leader();
    member.disk.report(new StorageFinding(StorageFinding.Kind.REPAIRED_LOCALLY, 0, 0, "1.wal"));
    cluster.tickUntil(() -> !member.repairs.isEmpty());
    assertThat(member.repairs)
        .containsExactly(
            RepairStatus.of(
                RepairStatus.ALL_GROUPS, RepairStatus.Kind.LOG_FILE, Phase.REPAIRED, "1.wal"));
    assertThat(member.host.metrics().corruptionsFound.value()).isOne();
  }

  @Test
  void aSoleVoterDoesNotStartWithoutAnEntryThatItNeeds() {
    use(RepairCluster.of(1));
    long last = members.write(3);
    cluster.member(1).disk.corrupt(1, last);
    assertThatThrownBy(() -> members.restart(cluster.member(1)))
        .hasCauseInstanceOf(CorruptDataException.class)
        .hasMessageContainingAll("group 1", "corrupt entry at index " + last, "restore a backup");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplacementThatReplaysTheStartOfTheLogIsNoSoleVoter(boolean hasConfiguration)
      throws IOException {
    use(new RepairCluster(1, 1, options -> options.maxBytesPerAppend(1)));
    cluster.beginWithoutFoundingId();
    members.write(0);
    cluster.tickUntilDone(cluster.leader().node().raiseFeatureLevel());
    long alone = members.write(2);
    for (long id = 2; id <= 3; id++) {
      cluster.join(id);
      MembershipChange add = MembershipChange.none().addVoter(Member.of(id, "m" + id));
      cluster.tickUntilDone(cluster.leader().node().changeMembership(add));
      cluster.tick(40);
    }
    TestMember founder = cluster.member(1);
    cluster.crash(1);
    founder.disk = TestCluster.disk(1, 9_000);
    founder.disk.store(DirectoryState.NEW.replacing(List.of(1L)));
    long[] reached = {hasConfiguration ? alone : 1};
    cluster.network.intercept(
        (message, delivery) -> {
          if (!(message instanceof AppendEntries append
              && append.route().to().id() == 1
              && append.entries().stream().anyMatch(entry -> entry.index() > reached[0]))) {
            delivery.run();
          }
        });
    cluster.start(1);
    cluster.tickUntil(() -> founder.status().last().index() == reached[0]);
    cluster.tick(2);
    assertThat(founder.status().membership().members()).hasSize(hasConfiguration ? 1 : 0);
    founder.disk.corrupt(1, reached[0]);
    members.restart(founder);
    cluster.tick(5);
    reached[0] = Long.MAX_VALUE;
    members.awaitHealthy();
  }

  @Test
  void aSoleVoterStopsWhenItReadsACorruptEntryThatItNeeds() {
    use(RepairCluster.of(1));
    long last = members.write(3);
    TestMember sole = cluster.leader();
    members.restart(sole);
    sole.disk.corrupt(1, last);
    cluster.tickUntil(() -> sole.fatal != null);
    assertThat(sole.fatal).hasStackTraceContaining("corrupt entry at index " + last);
    assertThat(sole.machine().commands()).containsExactly("c0", "c1");
  }

  @Test
  void entriesAreServedOnlyToMembersAndOnlyInTheRequestedTerm() {
    long last = members.write(2);
    TestMember asking = cluster.leader();
    TestMember asked = cluster.follower();
    EntryId held = asked.status().last();
    List<RepairResponse> answers = new ArrayList<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (message instanceof RepairResponse answer) {
            answers.add(answer);
          }
          delivery.run();
        });
    List<EntryId> wanted = List.of(new EntryId(held.term() + 1, last - 1), held);
    for (MemberId from : List.of(new MemberId(asking.id, 7), asking.status().self())) {
      asking.transport.send(
          1, new RepairRequest(new Route(from, asked.status().self()), 1, wanted));
      asking.transport.flush();
      cluster.settle();
    }
    assertThat(answers).hasSize(1);
    assertThat(answers.get(0).entries()).extracting(Entry::id).containsExactly(held);
  }

  @Test
  void theScrubKeepsToItsRate() {
    use(new RepairCluster(1, 1, options -> options.scrubBytesPerSecond(50_000)));
    TestMember sole = cluster.leader();
    sole.disk.scrubWithoutEnd();
    cluster.tickUntil(() -> sole.host.metrics().bytesScrubbed.value() > 0);
    long before = sole.host.metrics().bytesScrubbed.value();
    cluster.tick((int) Duration.ofSeconds(4).dividedBy(NodeOptions.DEFAULTS.tick()));
    assertThat(sole.host.metrics().bytesScrubbed.value() - before).isEqualTo(200_000);
  }
}
