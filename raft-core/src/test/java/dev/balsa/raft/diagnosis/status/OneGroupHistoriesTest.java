// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestMember;
import dev.balsa.raft.node.impl.RunningNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Voters that a recovery of one group has left out return, with or without later writes. */
class OneGroupHistoriesTest {
  private OneGroupSite site = new OneGroupSite(3);

  private void leadOn(long id) {
    site.cluster.tickUntilDone(site.cluster.leader().node().transferLeadership(id));
    site.cluster.tick(20);
    assertThat(site.cluster.leader().id).isEqualTo(id);
  }

  /** The leader loses its followers, and appends commands that it cannot commit. */
  private void appendAlone(long leader, int count) {
    leadOn(leader);
    // Until a command has run, only a few enter the log at a time.
    site.cluster.tickUntilDone(site.cluster.member(leader).node().propose(Tally.command("first")));
    site.kill(LongStream.rangeClosed(1, 3).filter(id -> id != leader).toArray());
    TestMember alone = site.cluster.member(leader);
    long before = alone.status().last().index();
    for (int i = 0; i < count; i++) {
      var _ = alone.node().propose(Tally.command("unacknowledged"));
    }
    site.cluster.tick(2);
    assertThat(alone.status().last().index()).isEqualTo(before + count);
  }

  private void recoverOnHostOne() {
    site.kill(2, 3);
    site.cluster.tick(70);
    site.recover();
    site.write(2);
  }

  /** Returns what hosts 2 and 3 have applied before host 1 returns. */
  private List<String> abandonRecovery(int writes) {
    recoverOnHostOne();
    site.kill(1);
    site.start(2, 3);
    site.write(writes);
    List<String> old = List.copyOf(site.cluster.leader().machine().commands());
    site.start(1);
    return old;
  }

  private Problem choice(Long... hosts) {
    Problem problem = site.problems().get(0);
    assertThat(problem.kind()).isEqualTo(ProblemKind.TWO_HISTORIES);
    assertThat(problem.isCritical()).isTrue();
    assertThat(problem.hosts()).containsExactly(hosts);
    assertThat(problem.next()).returns(Action.CHOOSE_HISTORY, Step::action).returns("", Step::loss);
    assertThat(problem.alternatives()).allMatch(step -> step.loss().contains("are lost"));
    return problem;
  }

  private void assertAllHave(List<String> commands) {
    assertThat(site.problems()).isEmpty();
    assertThat(site.cluster.leader().status().membership().voters().size()).isEqualTo(3);
    site.running().forEach(each -> assertThat(each.machine().commands()).startsWith(of(commands)));
  }

  private static String[] of(List<String> commands) {
    return commands.toArray(String[]::new);
  }

  @Test
  void membersWithLaterWritesKeepThemThroughRestarts() {
    List<String> old = abandonRecovery(1);
    for (long id = 1; id <= 3; id++) {
      choice(2L, 3L);
      site.restart(id);
    }
    assertThat(choice(2L, 3L).alternatives())
        .map(Step::action)
        .containsExactly(Action.REINSTATE_LOGS, Action.REPLACE, Action.REPLACE);
    assertThat(site.cluster.member(2).machine().commands()).isEqualTo(old);
    assertThat(RunningNode.of(site.cluster.member(2).node()).problems()).contains("two-histories");
    assertThat(site.cluster.member(2).disk.snapshots().keptIntact()).hasSize(1);

    int before = site.acknowledged.size();
    site.write(2);
    assertThat(site.acknowledged).as("the recovered group serves").hasSize(before + 2);
  }

  @Test
  void goingBackServesTheOldWrites() throws IOException {
    List<String> old = abandonRecovery(30);
    site.reinstate(choice(2L, 3L).alternatives().get(0).hosts());
    site.write(1);
    assertAllHave(old);
  }

  @Test
  void replacingKeepsTheRecoveredWrites() {
    abandonRecovery(30);
    choice(2L, 3L);
    List<String> recovered = List.copyOf(site.cluster.member(1).machine().commands());
    site.follow();
    assertThat(site.taken).map(Step::action).contains(Action.REPLACE);
    assertThat(site.givenUp).hasSize(30);
    assertAllHave(recovered);
  }

  @Test
  void replacingIsRefusedOnceTheRecoveredGroupIsGone() {
    List<String> old = abandonRecovery(1);
    choice(2L, 3L);
    site.kill(1);
    site.cluster.tick(40);
    CompletableFuture<Void> replaced = site.cluster.member(2).node().replaceState();
    site.cluster.tickUntilDone(replaced);
    assertThat(replaced).isCompletedExceptionally();
    site.restart(2);
    site.cluster.tick(10);
    assertThat(site.cluster.member(2).machine().commands()).isEqualTo(old);
  }

  @Test
  void writesAreFoundInALogThatIsShorterThanTheSources() {
    appendAlone(1, 20);
    abandonRecovery(3);
    choice(2L, 3L);
  }

  @Test
  void writesAreFoundAfterTheirHostsHaveRestarted() {
    leadOn(1); // The memory transport connects no two followers.
    recoverOnHostOne();
    site.kill(1);
    site.start(2, 3);
    site.write(1);
    site.kill(2, 3);
    site.start(1, 2, 3);
    choice(2L, 3L);
  }

  @ParameterizedTest
  @CsvSource({"1, true", "2, true", "1, false", "2, false"})
  void writesThatThePlanHasGivenUpDoNotHoldAMemberBack(long leader, boolean sourceRestarts) {
    leadOn(leader);
    if (sourceRestarts) {
      site.kill(1);
    } else {
      isolateHostOne();
    }
    site.write(3);
    site.kill(2, 3);
    site.cluster.network.healAll();
    site.start(1);
    recoverOnHostOne();
    site.start(2, 3);
    site.only(ProblemKind.TOO_FEW_REPLICAS);
  }

  private void isolateHostOne() {
    for (long other = 2; other <= 3; other++) {
      site.cluster.network.cut(1, other);
      site.cluster.network.cut(other, 1);
    }
  }

  @Test
  void aMajorityKeepsWhatItHasAcknowledgedBehindAPartition() {
    leadOn(2);
    isolateHostOne();
    site.cluster.tick(70);
    site.cluster.tickUntilDone(recoveryOnHostOne());
    site.write(1);
    site.cluster.network.healAll();
    choice(2L, 3L);
    site.restart(2);
    site.restart(3);
    choice(2L, 3L);
  }

  private CompletableFuture<?> recoveryOnHostOne() {
    RaftHost host = site.cluster.member(1).host;
    return host.planRecovery(1, 0).thenCompose(host::recover);
  }

  @Test
  void aMemberThatHasMissedTwoRecoveriesKeepsItsLog() {
    abandonRecovery(1);
    site.problems();
    site.kill(2);
    site.cluster.tickUntilDone(site.cluster.member(3).node().replaceState());
    site.cluster.tick(70);
    site.change(MembershipChange.none().promote(3));
    site.kill(3);
    recoverOnHostOne();
    site.start(2, 3);
    choice(2L);
  }

  @Test
  void removedHostsAreReinstatedOrEmptied() {
    appendAlone(1, 20);
    abandonRecovery(3);
    site.kill(2, 3);
    site.cluster.tick(40);
    List.of(2L, 3L).forEach(id -> site.change(MembershipChange.none().remove(id)));
    site.start(2, 3);

    assertThat(site.problems())
        .filteredOn(problem -> problem.kind() == ProblemKind.TWO_HISTORIES)
        .flatMap(Problem::alternatives)
        .allMatch(step -> step.loss().contains("are lost"))
        .allMatch(step -> step.hosts().equals(List.of(2L, 3L)))
        .map(Step::action)
        .containsExactly(Action.REINSTATE_LOGS, Action.EMPTY_HOSTS);
  }

  private void assertReturnUnasked(long... ids) {
    site.start(ids);
    site.only(ProblemKind.TOO_FEW_REPLICAS);
    site.follow();
    assertThat(site.givenUp).isEmpty();
  }

  private void compactLogs() {
    site.running().forEach(each -> site.cluster.tickUntilDone(each.node().takeSnapshot()));
    site.cluster.tick(20);
  }

  @Test
  void writesAreFoundInACompactedLog() {
    site = new OneGroupSite(3, options -> options.trailingEntries(0));
    recoverOnHostOne();
    site.kill(1);
    site.start(2, 3);
    site.write(1);
    site.restart(2);
    site.restart(3);
    site.write(0);
    compactLogs();
    site.start(1);
    choice(2L, 3L);
  }

  @Test
  void aMajorityThatHasOnlyElectedLeadersTakesTheRecoveredState() {
    abandonRecovery(0);
    assertReturnUnasked();
  }

  @Test
  void aMemberThatHasOnlyCaughtUpWithTheSourceTakesTheRecoveredState() {
    leadOn(1);
    site.kill(3);
    site.write(3);
    abandonRecovery(0);
    assertReturnUnasked();
  }

  @Test
  void aMemberThatWasDownDuringTwoRecoveriesTakesTheRecoveredState() {
    recoverOnHostOne();
    site.start(3);
    site.cluster.tick(70);
    site.change(MembershipChange.none().promote(3));
    recoverOnHostOne();
    assertReturnUnasked(2, 3);
  }

  @Test
  void aLeaderThatWasCutOffWithOnlyUnacknowledgedEntriesTakesTheRecoveredState() {
    appendAlone(2, 20);
    isolateHostOne();
    site.start(1);
    site.cluster.tick(70);
    site.cluster.tickUntilDone(recoveryOnHostOne());
    site.cluster.network.healAll();
    assertReturnUnasked(3);
  }

  @Test
  void aMemberThatHasReturnedTakesLaterSnapshots() {
    site = new OneGroupSite(3, options -> options.trailingEntries(0));
    recoverOnHostOne();
    assertReturnUnasked(2, 3);
    leadOn(1);
    site.kill(3);
    site.write(3);
    compactLogs();
    site.start(3);
    site.cluster.tick(70);
    assertAllHave(site.acknowledged);
  }

  @Test
  void aVoterThatTookPartLosesWhatThePlanHasShown() {
    site = new OneGroupSite(5);
    leadOn(2);
    site.kill(1);
    site.write(3);
    site.kill(2, 4, 5);
    site.start(1);
    site.cluster.tick(70);
    RaftHost host = site.cluster.member(1).host;
    site.cluster.tickUntilDone(host.planRecovery(1, 1).thenCompose(host::recover));
    site.cluster.tick(70);
    assertThat(site.cluster.member(3).machine().commands()).containsExactly("w1", "w2", "w3");
  }

  @Test
  void entriesOfAnEarlierTermThanTheSourcesWereNeverAcknowledged() {
    site = new OneGroupSite(5);
    leadOn(2);
    site.kill(1, 4, 5);
    for (int i = 0; i < 20; i++) {
      var _ = site.cluster.member(2).node().propose(Tally.command("unacknowledged"));
    }
    site.cluster.tick(2);
    site.kill(2, 3);
    site.start(1, 4, 5);
    site.write(1);
    site.kill(4, 5);
    recoverOnHostOne();
    assertReturnUnasked(2, 3, 4, 5);
  }

  @Test
  void anEmptiedMemberTakesTheStateAfterTwoRecoveries() {
    recoverOnHostOne();
    site.start(3);
    site.cluster.tick(70);
    site.change(MembershipChange.none().promote(3));
    recoverOnHostOne();
    site.empty(2);
    assertReturnUnasked(3);
  }

  @Test
  void aFormerLeaderWithOnlyUnacknowledgedEntriesTakesTheRecoveredState() {
    appendAlone(2, 20);
    site.kill(2);
    site.start(1);
    recoverOnHostOne();
    assertReturnUnasked(2, 3);
  }
}
