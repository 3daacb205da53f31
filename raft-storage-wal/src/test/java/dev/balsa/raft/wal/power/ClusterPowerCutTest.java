// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.power;

import static dev.balsa.raft.wal.power.PoweredCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.wal.power.PoweredCluster.Machine;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts whose disks have stored the end of their last write, and not an earlier sector. */
@Tag("slow")
class ClusterPowerCutTest {
  private static final String IN_DOUBT = "x".repeat(1500);

  private PoweredCluster cluster;

  private CompletableFuture<Integer> propose(String command) {
    return cluster.member(1).node.propose(Tally.command(command));
  }

  private void command() {
    var _ = propose(IN_DOUBT);
  }

  /** Their records are too long for the trailer's copy. */
  private void manyCommands() {
    for (int i = 0; i < 200; i++) {
      var _ = propose("one of many " + i);
    }
  }

  private void change(MembershipChange change) {
    var _ = cluster.member(1).node.changeMembership(change);
  }

  private Runnable write(String kind) {
    return switch (kind) {
      case "command" -> this::command;
      case "many" -> this::manyCommands;
      default -> () -> change(MembershipChange.none().setPriority(1, 1));
    };
  }

  private static RepairStatus repair(Machine member) {
    assertThat(member.host.repairs()).hasSize(1);
    return member.host.repairs().get(0);
  }

  private List<String> state() {
    return cluster.leader().state.commands();
  }

  private void assertNoAlarm() {
    for (Machine member : cluster.running()) {
      assertThat(member.host.metrics().corruptionsFound.value()).isZero();
      assertThat(member.files()).noneMatch(name -> name.matches("lost-.*|.*corrupt"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"F", "FFF", "FFN", "NFF", "FF", "FFFNN"})
  void servesEveryAnsweredCommandIfNoMemberHasTheWriteIntact(String layout) {
    cluster = new PoweredCluster(layout.length(), 0);
    cluster.cutDuring(layout, this::command);
    cluster.startAll();
    cluster.awaitService();

    assertThat(state()).isEqualTo(cluster.answered);
    assertNoAlarm();
    for (Machine member : cluster.all()) {
      int torn = layout.charAt((int) member.id - 1) == 'N' ? 0 : 1;
      assertThat(member.host.metrics().tornWritesDropped.value()).isEqualTo(torn);
      assertThat(member.files()).filteredOn(name -> name.endsWith(".torn")).hasSize(torn);
    }
  }

  @ParameterizedTest
  @CsvSource({"many, F", "many, FFF", "many, RFN", "configuration, F", "configuration, FFF"})
  void aCutBeforeTheFirstOfTwoSyncsLeavesNothingInDoubt(String kind, String layout) {
    cluster = new PoweredCluster(layout.length(), 0);
    cluster.cutDuring(layout, write(kind));
    cluster.startAll();
    cluster.awaitService();

    assertThat(state()).isEqualTo(cluster.answered);
    assertNoAlarm();
    assertThat(cluster.member(1).files()).noneMatch(name -> name.endsWith(".torn"));
  }

  @ParameterizedTest
  @CsvSource({"many, RRR", "many, RRN", "many, RR", "configuration, FFF", "configuration, NFF"})
  void anEarlierReleasesTornWriteOnAQuorumKeepsTheLogsUntilARecovery(String kind, String layout) {
    cluster = new PoweredCluster(layout.length(), 0);
    cluster.cutDuring(layout, true, write(kind));
    for (int start = 0; start < 2; start++) {
      cluster.running().forEach(Machine::cut);
      cluster.startAll();
      cluster.tick(40 * TIMEOUT);
      assertThat(cluster.hasLeader()).isFalse();
    }
    assertThat(repair(cluster.member(2)).phase()).isEqualTo(Phase.BLOCKED);
    assertThat(repair(cluster.member(2)).description()).contains("balsa-admin recover");

    RaftHost host = cluster.member(1).host;
    cluster.await(host.planRecovery(1, 0).thenCompose(host::recover));
    cluster.awaitService();
    assertThat(state()).isEqualTo(cluster.answered);
    for (Machine member : cluster.all()) {
      assertThat(member.files()).noneMatch(name -> name.startsWith("lost-"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 8})
  void anIntactQuorumRepairsAnEarlierReleasesTornWrite(int featureLevel) {
    cluster = new PoweredCluster(3, 0, featureLevel);
    cluster.cutDuring("ARA", true, this::manyCommands);
    Machine torn = cluster.member(2);
    torn.start();
    cluster.tick(10 * TIMEOUT);
    assertThat(torn.files()).noneMatch(name -> name.startsWith("lost-"));

    cluster.startAll();
    cluster.tickUntil(() -> torn.node.state() == NodeState.FAILED);
    torn.cut();
    torn.start();
    cluster.awaitService();
    assertThat(state()).hasSize(cluster.answered.size() + 200);
  }

  /** The empty directory cannot show that its predecessor never acknowledged the command. */
  @Test
  void aVoterThatHasLostItsDirectoryBlocksTheDropUntilItHasItBack() {
    cluster = new PoweredCluster(3, 0);
    cluster.cutDuring("FFA", this::command);
    SimulatedFileSystem own = cluster.member(3).disk;
    cluster.member(3).cut(new SimulatedFileSystem());
    cluster.startAll();
    cluster.tick(40 * TIMEOUT);
    assertThat(cluster.hasLeader()).isFalse();

    cluster.member(3).cut(own);
    cluster.startAll();
    cluster.awaitService();
    assertThat(state()).contains(IN_DOUBT);
  }

  @ParameterizedTest
  @ValueSource(strings = {"FFA", "AFF"})
  void oneIntactCopyKeepsTheWrite(String layout) {
    cluster = new PoweredCluster(3, 0);
    cluster.cutDuring(layout, this::command);
    cluster.startAll();
    cluster.awaitService();

    assertThat(state()).hasSize(cluster.answered.size() + 1);
    assertNoAlarm();
  }

  /** Member 2 has acknowledged the write, whose sector then reads as before the write. */
  @ParameterizedTest
  @CsvSource({"command, F", "many, R", "configuration, F"})
  void aMemberThatHadAcknowledgedTheWriteHelpsNoOneToOverwriteIt(String kind, char layout) {
    cluster = new PoweredCluster(3, 0);
    cluster.member(3).cut();
    LastWrite acknowledged = new LastWrite(cluster.member(2).disk, !kind.equals("command"));
    long before = cluster.member(1).node.status().hardState().commit();
    write(kind).run();
    cluster.tick(1);
    long committed = cluster.member(1).node.status().hardState().commit();
    assertThat(committed).isGreaterThan(before);
    List<String> applied = List.copyOf(state());
    cluster.member(1).cut();
    cluster.member(2).cut(acknowledged.storing(layout));

    // A restart must not make it forget its doubt.
    for (int start = 0; start < 2; start++) {
      cluster.member(2).cut();
      cluster.member(3).cut();
      cluster.member(2).start();
      cluster.member(3).start();
      for (int tick = 0; tick < 40 * TIMEOUT; tick++) {
        cluster.tick(1);
        assertThat(cluster.hasLeader()).isFalse();
      }
    }
    assertThat(repair(cluster.member(2)).phase()).isEqualTo(Phase.BLOCKED);
    assertThat(repair(cluster.member(2)).description())
        .containsAnyOf("voters that do not answer: [1]", "start the other members");

    cluster.startAll();
    if (!kind.equals("command")) {
      // The intact quorum confirms that member 2 may replace its log, which takes a restart.
      cluster.tickUntil(() -> cluster.member(2).node.state() == NodeState.FAILED);
      cluster.member(2).cut();
      cluster.startAll();
    }
    cluster.awaitService();
    assertThat(state()).startsWith(applied.toArray(String[]::new));
    assertThat(cluster.leader().node.status().membership().member(1).priority())
        .isEqualTo(kind.equals("configuration") ? 1 : 0);
  }

  @Test
  void aVoterThatStartsLateIsNotAccusedOfRefusing() {
    cluster = new PoweredCluster(3, 0);
    cluster.cutDuring("FFN", this::command);
    cluster.member(1).start();
    cluster.member(2).start();
    cluster.tick(10 * TIMEOUT);
    cluster.startAll();
    cluster.tickUntil(
        () -> {
          assertThat(cluster.member(1).host.repairs().toString()).doesNotContain("refuses");
          return cluster.hasLeader();
        });
  }

  @Test
  void realCorruptionAfterADropRaisesTheAlarm() {
    cluster = new PoweredCluster(3, 0);
    cluster.cutDuring("FFF", this::command);
    cluster.startAll();
    cluster.awaitService();
    assertNoAlarm();
    Machine member = cluster.member(1);
    member.disk.files().stream()
        .filter(path -> path.toString().endsWith(".wal"))
        .forEach(path -> member.disk.zeroSector(path, 0));
    cluster.tickUntil(() -> member.host.metrics().corruptionsFound.value() > 0);
  }

  @Test
  void namesAVoterThatHasAnsweredAndThenGone() {
    cluster = new PoweredCluster(3, 0);
    cluster.cutDuring("FNN", this::command);
    cluster.member(1).start();
    cluster.member(2).start();
    cluster.tick(3 * TIMEOUT);
    cluster.member(2).cut();
    cluster.tick(4 * TIMEOUT);
    assertThat(repair(cluster.member(1)).description()).contains("do not answer: [2, 3]");
    assertThat(repair(cluster.member(1)).problem()).isEqualTo("torn-write");
    assertNoAlarm();
  }

  @ParameterizedTest
  @ValueSource(strings = {"FFFF", "FFNN", "FF"})
  void aLearnerWithoutACopyHoldsNothingUp(String layout) {
    cluster = new PoweredCluster(layout.length() - 1, 1);
    cluster.cutDuring(layout, this::command);
    cluster.startAll();
    cluster.awaitService();
    assertThat(state()).isEqualTo(cluster.answered);
  }

  @ParameterizedTest
  @ValueSource(strings = {"FFFA", "FA"})
  void aLearnerThatStartsLateSuppliesItsCopy(String layout) {
    cluster = new PoweredCluster(layout.length() - 1, 1);
    cluster.cutDuring(layout, this::command);
    cluster.all().subList(0, layout.length() - 1).forEach(Machine::start);
    cluster.tick(28 * TIMEOUT);
    assertThat(cluster.hasLeader()).isFalse();
    assertThat(repair(cluster.member(1)).phase()).isEqualTo(Phase.REPAIRING);
    assertThat(repair(cluster.member(1)).description()).contains("learners [" + layout.length());

    cluster.startAll();
    cluster.awaitService();
    assertThat(state()).contains(IN_DOUBT);
  }

  @Test
  void aSilentLearnerThatHasAppliedTheDroppedEntryStopsAndKeepsItsFiles() {
    cluster = new PoweredCluster(3, 1);
    List<Machine> voters = cluster.all().subList(0, 3);
    List<LastWrite> writes = voters.stream().map(each -> new LastWrite(each.disk)).toList();
    cluster.await(propose(IN_DOUBT));
    cluster.write();
    Machine learner = cluster.member(4);
    learner.cut();
    voters.forEach(each -> each.cut(writes.get((int) each.id - 1).storing('F')));
    cluster.answered.remove(cluster.answered.size() - 1);
    voters.forEach(Machine::start);
    cluster.tick(30 * TIMEOUT);
    cluster.awaitService();
    assertThat(state()).doesNotContain(IN_DOUBT);

    learner.start();
    cluster.tick(10 * TIMEOUT);
    assertThat(
            learner.node.state() == NodeState.FAILED
                || learner.node.condition().has(ReplicaCondition.Limit.WITHDRAWN))
        .isTrue();
    assertThat(learner.state.commands()).contains(IN_DOUBT);
    assertThat(learner.files()).noneMatch(name -> name.startsWith("lost-"));
  }

  @ParameterizedTest
  @CsvSource({"FFFF, false", "FFNN, false", "FFAN, true", "FFNA, true"})
  void inAJointConfigurationTheOldAndTheNewVotersAllCount(String layout, boolean isKept) {
    cluster = new PoweredCluster(3, 1);
    change(MembershipChange.none().promote(4).remove(3).leavingExplicitly());
    cluster.tick(2 * TIMEOUT);
    assertThat(cluster.member(1).node.status().membership().outgoingVoters().size()).isEqualTo(3);
    cluster.cutDuring(layout, this::command);
    long late = layout.charAt(2) == 'A' ? 3 : 4;
    cluster.all().stream().filter(each -> each.id != late).forEach(Machine::start);
    cluster.tick(40 * TIMEOUT);
    assertThat(cluster.hasLeader()).isFalse();

    cluster.startAll();
    cluster.awaitService();
    assertThat(state().contains(IN_DOUBT)).isEqualTo(isKept);
  }

  /** A and B have a command and the joint configuration in their last write, and C the command. */
  @Test
  void oldVotersDropNoCommandThatTheNewVotersHave() {
    cluster = new PoweredCluster(3, 2);
    cluster.network.cut(1, 2);
    cluster.member(1).isDiskHeld = true;
    LastWrite commandOnly = new LastWrite(cluster.member(3).disk);
    command();
    cluster.tick(1);
    cluster.member(3).cut(commandOnly.storing('F'));
    List<LastWrite> both =
        List.of(
            new LastWrite(cluster.member(1).disk, true),
            new LastWrite(cluster.member(2).disk, true));
    var _ =
        cluster
            .member(1)
            .node
            .forceMembershipChange(
                MembershipChange.none().promote(4).promote(5).remove(2).remove(3));
    cluster.tick(1);
    cluster.member(1).isDiskHeld = false;
    cluster.network.healAll();
    cluster.tickUntil(() -> state().contains(IN_DOUBT));
    cluster.tick(1);
    cluster.member(1).cut(both.get(0).storing('F'));
    cluster.member(2).cut(both.get(1).storing('F'));
    cluster.member(4).cut();
    cluster.member(5).cut();

    cluster.all().subList(0, 3).forEach(Machine::start);
    assertThat(cluster.member(2).node.status().membership().isJoint()).isTrue();
    cluster.tick(40 * TIMEOUT);
    assertThat(cluster.hasLeader()).isFalse();

    cluster.startAll();
    assertThat(state()).contains(IN_DOUBT);
  }

  @Test
  void aSecondCutDuringAnyWriteOfTheCureIsSurvived() {
    for (int skipped = 0; skipped < 6; skipped++) {
      cluster = new PoweredCluster(3, 1);
      cluster.cutDuring("FFNF", this::command);
      cluster.startAll();
      List<LastWrite> writes = List.of();
      for (int write = 0; write <= skipped; write++) {
        List<LastWrite> next =
            cluster.all().stream().map(each -> new LastWrite(each.disk)).toList();
        for (int ticks = 0; next.stream().noneMatch(LastWrite::hasBegun); ) {
          if (cluster.turn() == 0) {
            assertThat(ticks++).isLessThan(25 * TIMEOUT);
            cluster.pass();
            if (cluster.hasLeader()) {
              var _ = cluster.leader().node.propose(Tally.command(IN_DOUBT));
            }
          }
        }
        writes = next;
      }
      for (Machine member : cluster.all()) {
        LastWrite write = writes.get((int) member.id - 1);
        if (write.hasBegun()) {
          member.cut(write.storing('F'));
        } else {
          member.cut();
        }
      }
      cluster.startAll();
      cluster.awaitService();
      assertNoAlarm();
    }
  }

  @Test
  void aMemberThatIsStoringACopyGrantsNoDrop() {
    cluster = new PoweredCluster(2, 1);
    cluster.cutDuring("FFA", this::command);
    cluster.member(1).start();
    cluster.member(2).start();
    cluster.tick(28 * TIMEOUT);
    // Only member 2 gets the learner's copy, and its disk takes its time.
    cluster.network.cut(1, 3);
    cluster.network.cut(3, 1);
    cluster.member(2).isDiskHeld = true;
    List<Message> grants = new ArrayList<>();
    cluster.network.intercept(
        (message, deliver) -> {
          if (message instanceof RequestVoteResponse vote && vote.from() == 2 && vote.granted()) {
            grants.add(vote);
          }
          deliver.run();
        });
    cluster.member(3).start();
    cluster.tick(TIMEOUT);
    grants.clear();
    cluster.tick(10 * TIMEOUT);
    assertThat(grants).isEmpty();

    cluster.member(2).isDiskHeld = false;
    cluster.network.healAll();
    cluster.awaitService();
    assertThat(state()).contains(IN_DOUBT);
  }
}
