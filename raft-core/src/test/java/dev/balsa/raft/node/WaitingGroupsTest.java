// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.MembershipChange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A group that cannot go on either finds a way or says so. */
class WaitingGroupsTest {
  private static final Members ALL = Members.of("1=m1", "2=m2", "3=m3");

  private final RepairCluster repair = new RepairCluster(3, 1, options -> options.preVote(false));
  private final TestCluster cluster = repair.cluster;
  private final TestMember one = cluster.member(1);

  private static long gauge(TestMember member, String name) {
    return SleepingCluster.gauge(member, name);
  }

  private <T> T await(CompletableFuture<T> future) {
    cluster.tickUntilDone(future);
    return future.join();
  }

  private RaftNode<Integer> found(TestMember member) {
    return await(member.host.groupAsync(8, new Tally(), ALL));
  }

  private RaftNode<Integer> join(long id) {
    return await(cluster.member(id).host.joinAsync(8, new Tally(), ALL));
  }

  private void repairWithJoin(long id) {
    TestMember member = cluster.member(id);
    cluster.crash(id);
    member.disk = TestCluster.disk(id, id * 100 + 1);
    member.contacts = ALL;
    cluster.start(id);
    cluster.tickUntil(
        () ->
            member.status().membership().binds(member.host.self())
                && member.status().membership().isVoter(id));
    repair.awaitHealthy();
  }

  @Test
  void hostsThatWereRepairedWithJoinHelpToFoundANewGroup() {
    repair.write(1);
    repairWithJoin(3);
    repairWithJoin(2);
    List<RaftNode<Integer>> nodes = List.of(found(one), join(2), join(3));

    cluster.tickUntil(() -> nodes.stream().allMatch(node -> node.status().membership().isBound()));
    assertThat(await(nodes.get(2).propose(new byte[1]))).isOne();
    cluster.crash(1);
    cluster.tickUntil(() -> nodes.get(1).readyTerm() + nodes.get(2).readyTerm() > 0);
    assertThat(await(nodes.get(1).propose(new byte[1]))).isEqualTo(2);
  }

  @Test
  void aHostThatLacksTheGroupReportsThatItHasNoHistory() {
    repair.write(1);
    repairWithJoin(2);
    RaftNode<Integer> founder = found(one);
    join(2);

    cluster.tickUntil(() -> founder.readyTerm() > 0);
    assertThat(await(founder.propose(new byte[1]))).isOne();
  }

  @Test
  void aRepairedHostDoesNotHelpToFoundAGroupThatAStoppedReplicaHolds() {
    repair.write(1);
    RaftNode<Integer> survivor = found(cluster.member(3));
    found(cluster.member(2));
    cluster.tickUntil(() -> survivor.status().hardState().commit() > 0);
    await(survivor.propose(new byte[1]));
    await(survivor.stopGroup());
    repairWithJoin(2);
    RaftNode<Integer> late = found(one);
    join(2);

    try (CapturedLog log = new CapturedLog()) {
      cluster.tick(150);
      assertThat(late.status().last().index()).isZero();
      assertThat(log.text().lines())
          .anyMatch(line -> line.matches(".*member 1: group 8 .* for its first leader.*"))
          .anyMatch(line -> line.matches(".*member 2: group 8 .* to be admitted.*"));
    }
    assertThat(gauge(one, "groups_without_leader")).isOne();
    assertThat(gauge(cluster.member(2), "groups_awaiting_admission")).isOne();
    assertThat(gauge(cluster.member(3), "groups_stopped")).isOne();
  }

  @Test
  void aRepairedHostThatIsInNoGroupHelpsToFoundNone() {
    repair.write(1);
    repairWithJoin(2);
    await(cluster.member(2).node().stopGroup());
    RaftNode<Integer> founder = found(one);
    join(2);

    cluster.tick(150);
    assertThat(founder.status().last().index()).isZero();
  }

  @Test
  void aRepairedHostDoesNotVoteInATermThatItsLostDirectoryMayHaveVotedIn() {
    repair.write(1);
    repairWithJoin(2);
    RaftNode<Integer> founder = found(one);
    cluster.tickUntil(() -> founder.status().hardState().term() > 2);
    List<Runnable> requests = new ArrayList<>();
    cluster.network.intercept(
        (message, deliver) -> {
          if (message instanceof RequestVote && message.to() == 2) {
            requests.add(deliver);
          }
          deliver.run();
        });
    RaftNode<Integer> joiner = join(2);
    cluster.tickUntil(() -> joiner.status().hardState().term() > 0);
    long term = founder.status().hardState().term();

    requests.get(requests.size() - 1).run();
    cluster.tickUntil(() -> founder.readyTerm() > 0);
    assertThat(founder.readyTerm()).isGreaterThan(term);
  }

  @Test
  void aLostQuorumIsLoggedAtDoublingIntervals() {
    repair.write(1);
    cluster.crash(2);
    cluster.crash(3);

    try (CapturedLog log = new CapturedLog()) {
      cluster.tick(450);
      assertThat(log.text().lines())
          .filteredOn(line -> line.contains("has waited"))
          .hasSize(3)
          .allMatch(line -> line.contains("for a leader") && line.contains("unreachable: [2, 3]"));
    }
  }

  @Test
  void aFailedReplicaShowsOnItsHostAndOnTheLeader() {
    repair.write(1);
    TestMember leader = cluster.leader();
    TestMember member = cluster.follower();
    cluster.all().forEach(this::found);
    for (int i = 0; i < 100; i++) {
      cluster.tick(1);
      assertThat(i < 50 ? 0 : gauge(leader, "groups_missing_members")).isZero();
    }
    member.machine().poison = "x";
    await(leader.node().propose(Tally.command("x")));

    cluster.tickUntil(() -> gauge(leader, "groups_missing_members") == 1);
    assertThat(gauge(member, "groups_failed")).isOne();
    await(member.node().stopGroup());
    assertThat(gauge(member, "groups_failed")).isZero();
  }

  @Test
  void restoringRemovalAndAFullDiskHaveGauges() {
    repair.write(1);
    TestMember leader = cluster.leader();
    TestMember member = cluster.follower();
    leader.held.add("snapshot");
    await(member.node().restoreFromLeader());
    cluster.tick(5);
    assertThat(gauge(member, "groups_restoring")).isOne();
    leader.held.clear();
    cluster.tickUntil(() -> gauge(member, "groups_restoring") == 0);

    await(leader.node().changeMembership(MembershipChange.none().remove(member.id)));
    cluster.tickUntil(() -> gauge(member, "groups_removed") == 1);
    assertThat(gauge(member, "groups_awaiting_admission")).isZero();

    assertThat(gauge(leader, "groups_storage_full")).isZero();
    leader.disk.fillUp();
    CompletableFuture<?> unused = leader.node().propose(new byte[1]);
    cluster.tickUntil(() -> gauge(leader, "groups_storage_full") == 1);
  }
}
