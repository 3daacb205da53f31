// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A readable log is set aside only with proof that its groups have gone on without it. */
class LogProofTest {
  private OperatedCluster hosts = new OperatedCluster(1, true);
  private TestCluster cluster = hosts.cluster;

  /** Starts the member with the finding that its directory is out of date. */
  private void startWithFinding(long id, MemoryLogEngine disk) throws IOException {
    disk.store(
        disk.directoryState().refused(HandshakeRefusal.OLDER_COPY, "a finding").needingProof(true));
    hosts.start(id, disk);
  }

  private void assertKept(long id, String why) throws IOException {
    cluster.tick(100);
    TestMember member = hosts.member(id);
    assertThat(member.fatal).isNull();
    assertThat(member.disk.directoryState().needsProof()).isTrue();
    assertThat(member.host.repairs())
        .singleElement()
        .satisfies(
            repair -> {
              assertThat(repair.phase()).isEqualTo(RepairStatus.Phase.BLOCKED);
              assertThat(repair.description()).contains("a finding", "keeps its files", why);
            });
    var read = member.node().readLocally(() -> 0);
    cluster.tickUntilDone(read);
    assertThat(read).isCompletedExceptionally();
  }

  private void assertProven(long id) throws IOException {
    TestMember member = hosts.member(id);
    cluster.tickUntil(() -> member.fatal != null);
    assertThat(((PeerRefusalException) member.fatal.getCause()).isRepairedByRestart()).isTrue();
    assertThat(member.disk.directoryState().needsProof()).isFalse();
  }

  @Test
  void withoutALeaderTheLogIsKeptAndTheMemberDoesNotVote() throws IOException {
    hosts.stopAll();
    startWithFinding(1, hosts.member(1).disk);
    hosts.restart(2);
    assertKept(1, "no member with a leader has answered");
    assertThat(cluster.leaderOrNull()).isNull();
    hosts.restart(3);
    assertProven(1);
  }

  @Test
  void membersThatTheLogDoesNotNameGiveTheProof() throws IOException {
    MemoryLogEngine disk = hosts.stop(1);
    replaceTheOtherMembers();
    startWithFinding(1, disk);
    assertProven(1);
  }

  @Test
  void newerMembersThatLackACommittedEntryAreNoProof() throws IOException {
    hosts.stopAll();
    MemoryLogEngine two = hosts.member(2).disk.copy();
    MemoryLogEngine three = hosts.member(3).disk.copy();
    cluster.all().forEach(member -> hosts.restart(member.id));
    for (int i = 0; i < 3; i++) {
      hosts.write("real");
    }
    hosts.stopAll();
    hosts.start(2, two);
    hosts.start(3, three);
    replaceTheOtherMembers();
    startWithFinding(1, hosts.member(1).disk);
    cluster.tick(100);
    assertKept(1, "lacks the committed entry");
  }

  private void replaceTheOtherMembers() {
    cluster.tick(40);
    for (long id = 4; id <= 5; id++) {
      cluster.join(id);
      change(MembershipChange.none().addLearner(Member.of(id, "m" + id)));
    }
    change(MembershipChange.none().promote(4).promote(5));
    for (long id = 2; id <= 3; id++) {
      change(MembershipChange.none().remove(id));
      hosts.stop(id);
      cluster.tick(60);
    }
    assertThat(cluster.leader().status().membership().voters().toArray()).containsExactly(1, 4, 5);
  }

  private void change(MembershipChange change) {
    var done = cluster.leader().node().changeMembership(change);
    cluster.tickUntilDone(done);
    done.join();
    cluster.tick(20);
  }

  @Test
  void anotherFoundingIsNoProof() throws IOException {
    hosts.stopAll();
    MemoryLogEngine real = hosts.member(1).disk;
    hosts.start(1, hosts.emptyDisk(1));
    hosts.start(2, hosts.emptyDisk(2));
    hosts.start(3, hosts.emptyDisk(3));
    cluster.tick(40);
    // The same command at the same term and index, so only the founding differs.
    hosts.write("a");
    hosts.write("a");
    startWithFinding(1, real);
    assertKept(1, "belongs to founding");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 10})
  void aQuorumThatWasRestoredFromBackupsIsNoProof(int writesSince) throws IOException {
    hosts.stopAll();
    MemoryLogEngine two = hosts.member(2).disk.copy();
    MemoryLogEngine three = hosts.member(3).disk.copy();
    cluster.all().forEach(member -> hosts.restart(member.id));
    for (int i = 0; i < 3; i++) {
      hosts.write("real");
    }
    long term = cluster.leader().status().hardState().term();
    hosts.stopAll();
    hosts.start(2, two);
    hosts.start(3, three);
    for (int i = 0; i < writesSince; i++) {
      hosts.write("restored");
    }
    assertThat(cluster.leader().status().hardState().term()).isEqualTo(term);
    startWithFinding(1, hosts.member(1).disk);
    assertKept(1, "lacks the committed entry");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaderThatContradictsACommittedEntryFailsTheMember(boolean isSameTerm) {
    hosts.stopAll();
    MemoryLogEngine two = hosts.member(2).disk.copy();
    MemoryLogEngine three = hosts.member(3).disk.copy();
    cluster.all().forEach(member -> hosts.restart(member.id));
    for (int i = 0; i < 3; i++) {
      hosts.write("real");
    }
    hosts.stopAll();
    hosts.start(2, two);
    hosts.start(3, three);
    if (!isSameTerm) {
      hosts.restart(cluster.leader().id);
    }
    for (int i = 0; i < 10; i++) {
      hosts.write("restored");
    }
    try (CapturedLog log = new CapturedLog()) {
      hosts.restart(1);
      cluster.tickUntil(() -> hosts.member(1).node().state() == NodeState.FAILED);
      assertThat(log.text())
          .contains("ERROR", "contradicts a committed entry", "may hold their only copy");
    }
  }

  @Test
  void aGroupWithoutAProofKeepsTheLogInPlaceAndTheOtherResumes() throws IOException {
    hosts = new OperatedCluster(2, true);
    cluster = hosts.cluster;
    cluster.all().forEach(member -> cluster.tickUntilDone(member.host.stopGroup(2)));
    startWithFinding(1, hosts.stop(1));
    cluster.tickUntilDone(hosts.member(1).host.stopGroup(2));
    cluster.tick(100);
    hosts.write("b");
    assertThat(hosts.member(1).fatal).isNull();
    assertThat(hosts.member(1).machine().commands()).containsExactly("a", "b");
    assertThat(hosts.member(1).disk.directoryState().withdrawnGroups()).containsExactly(2L);

    cluster.tickUntilDone(hosts.member(1).host.forceDeleteGroup(2));
    cluster.tick(5);
    assertThat(hosts.member(1).disk.directoryState().withdrawnGroups()).isEmpty();
  }

  @Test
  void belowLevelThreeEveryStoredGroupNeedsAProofAlsoOneThatDoesNotRun() throws IOException {
    hosts = new OperatedCluster(2, 2);
    cluster = hosts.cluster;
    cluster.all().forEach(member -> cluster.tickUntilDone(member.host.stopGroup(2)));
    startWithFinding(1, hosts.stop(1));
    cluster.tickUntilDone(hosts.member(1).host.stopGroup(2));
    assertKept(1, "until group 2 is shown");

    cluster.tickUntilDone(hosts.member(2).host.forceDeleteGroup(2));
    cluster.tickUntilDone(hosts.member(3).host.forceDeleteGroup(2));
    assertKept(1, "call forceDeleteGroup(2) here");
    cluster.tickUntilDone(hosts.member(1).host.forceDeleteGroup(2));
    assertProven(1);
  }

  @Test
  void votersWhoseCommittedEntriesDifferDoNotResume() throws IOException {
    hosts.stopAll();
    MemoryLogEngine two = hosts.member(2).disk.copy();
    MemoryLogEngine three = hosts.member(3).disk.copy();
    cluster.all().forEach(member -> hosts.restart(member.id));
    hosts.write("real");
    hosts.write("real");
    hosts.stopAll();
    hosts.start(2, two);
    hosts.start(3, three);
    for (int i = 0; i < 5; i++) {
      hosts.write("restored");
    }
    for (long id = 1; id <= 3; id++) {
      startWithFinding(id, hosts.stop(id));
    }
    for (long id = 1; id <= 3; id++) {
      assertKept(id, "wal compare");
    }
  }

  @Test
  void aCopyThatNeitherVotedNorAcknowledgedDoesNotOutdateItsOriginal() throws IOException {
    TestMember follower = cluster.follower();
    MemoryLogEngine original = hosts.stop(follower.id);
    MemoryLogEngine copy = original.copy();
    cluster.network.intercept(
        (message, delivery) -> {
          if (message.to() != follower.id) {
            delivery.run();
          }
        });
    for (int start = 0; start < 3; start++) {
      copy = copy.reopen();
      hosts.start(follower.id, copy);
      cluster.tick(30);
    }
    cluster.network.intercept((message, delivery) -> delivery.run());
    hosts.start(follower.id, original);
    hosts.write("b");
    cluster.tick(30);
    assertThat(original.directoryState().refusal()).isNull();
    assertThat(follower.machine().commands()).containsExactly("a", "b");
  }

  @Test
  void aStartThatAcknowledgedIsKnownToAllPeersAndNotOnlyTheLeader() throws IOException {
    TestMember leader = cluster.leader();
    TestMember follower = cluster.follower();
    MemoryLogEngine backup = hosts.stop(follower.id).copy();
    hosts.restart(follower.id);
    cluster.other(leader, follower).transport.connectTo(follower.id);
    hosts.write("b");
    hosts.stop(leader.id);
    hosts.start(follower.id, backup);
    cluster.tick(100);
    assertThat(backup.directoryState().refusal()).isEqualTo(HandshakeRefusal.OLDER_COPY);
    assertThat(cluster.leaderOrNull()).isNull();
  }

  @Test
  void aCompactedLogIsComparedByItsSnapshotsTerm() throws IOException {
    hosts = new OperatedCluster(1, options -> options.repair(true).trailingEntries(0));
    cluster = hosts.cluster;
    MemoryLogEngine two = hosts.member(2).disk.copy();
    MemoryLogEngine three = hosts.member(3).disk.copy();
    hosts.write("real");
    hosts.write("real");
    cluster.tickUntilDone(hosts.member(1).node().takeSnapshot());
    cluster.tick(3);
    hosts.stopAll();
    hosts.start(2, two.reopen());
    hosts.start(3, three.reopen());
    for (int i = 0; i < 5; i++) {
      hosts.write("restored");
    }
    startWithFinding(1, hosts.member(1).disk);
    assertKept(1, "lacks the committed entry");
  }

  @Test
  void aFollowerThatStillTakesTheAskerForItsLeaderProvesNothing() throws IOException {
    TestMember leader = cluster.leader();
    hosts.stop(cluster.follower().id);
    startWithFinding(leader.id, hosts.stop(leader.id));
    assertKept(leader.id, "no member with a leader has answered");
  }
}
