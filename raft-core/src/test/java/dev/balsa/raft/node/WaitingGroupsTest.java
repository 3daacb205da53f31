// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.health.ApplyProgress;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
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
    repairWithJoin(id, id * 100 + 1);
  }

  private void repairWithJoin(long id, long incarnation) {
    TestMember member = cluster.member(id);
    cluster.crash(id);
    member.disk = TestCluster.disk(id, incarnation);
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

  /** Member 4 shares only group 8 with the others, so a repaired host does not know it. */
  private RaftNode<Integer> foundWithFour(long id) {
    Members founders = Members.of("1=m1", "2=m2", "4=m4");
    return await(cluster.member(id).host.groupAsync(8, new Tally(), founders));
  }

  @Test
  void aRepairedHostDoesNotHelpToFoundAGroupThatAnUnknownFounderHolds() {
    repair.write(1);
    MajorityFounding.allow(cluster.join(4).host, 8);
    MajorityFounding.allow(cluster.member(2).host, 8);
    RaftNode<Integer> survivor = foundWithFour(4);
    foundWithFour(2);
    cluster.tickUntil(() -> survivor.status().hardState().commit() > 0);
    await(survivor.propose(new byte[1]));
    cluster.crash(4);
    repairWithJoin(2);
    RaftNode<Integer> late = foundWithFour(1);
    join(2);

    cluster.tick(200);
    assertThat(late.status().last().index()).isZero();
  }

  @Test
  void aRepairedHostDoesNotVoteInATermThatAnUnknownFounderHasReached() {
    repair.write(1);
    repairWithJoin(2);
    Members pair = Members.of("1=m1", "4=m4");
    await(one.host.groupAsync(9, new Tally(), pair));
    RaftNode<Integer> shared = await(cluster.join(4).host.groupAsync(9, new Tally(), pair));
    cluster.tickUntil(() -> shared.status().membership().isBound());
    cluster.network.intercept(
        (message, deliver) -> {
          boolean isElection =
              message instanceof RequestVote || message instanceof RequestVoteResponse;
          if (message.from() != 4 || !isElection) {
            deliver.run();
          }
        });
    RaftNode<Integer> unknown = foundWithFour(4);
    cluster.tickUntil(() -> unknown.status().hardState().term() == 10);
    RaftNode<Integer> founder = foundWithFour(1);
    join(2);

    cluster.tickUntil(() -> founder.status().last().index() > 0);
    assertThat(founder.status().last().term()).isGreaterThan(10);
  }

  @Test
  void reportsOfHostsThatDoNotKnowTheFoundersAreNotEnough() {
    repair.write(1);
    repairWithJoin(2);
    join(2);
    // A delayed request of a founder that has lost its directory since.
    Route route = new Route(cluster.member(3).host.self(), new MemberId(2, 0));
    cluster
        .member(3)
        .transport
        .send(8, new RequestVote(route, 1, false, EntryId.ZERO, EntryId.ZERO, false));
    cluster.member(3).transport.flush();
    cluster.tick(5);
    RaftNode<Integer> founder = foundWithFour(1);

    cluster.tick(200);
    assertThat(founder.status().last().index()).isZero();
  }

  @Test
  void aReportForAnEarlierDirectoryDoesNotCount() {
    repair.write(1);
    repairWithJoin(2);
    List<Runnable> reports = new ArrayList<>();
    cluster.network.intercept(
        (message, deliver) -> {
          if (message instanceof Replacement && message.from() == 3 && message.to() == 1) {
            reports.add(deliver);
          } else {
            deliver.run();
          }
        });
    RaftNode<Integer> founder = found(one);
    join(2);
    cluster.tickUntil(() -> !reports.isEmpty());
    List<Runnable> outdated = List.copyOf(reports);
    repairWithJoin(2, 202);
    join(2);
    cluster.tick(60);

    outdated.forEach(Runnable::run);
    cluster.tick(100);
    assertThat(founder.status().last().index()).isZero();
    reports.get(reports.size() - 1).run();
    cluster.tickUntil(() -> founder.readyTerm() > 0);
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
  void aNewMemberReportsItsProgressWithASnapshot() {
    RepairCluster compacted = RepairCluster.of(3);
    compacted.write(20);
    TestCluster three = compacted.cluster;
    TestMember leader = three.leader();
    three.all().forEach(compacted::snapshot);
    leader.transport.stallFetches();
    TestMember joiner = three.join(4);

    try (CapturedLog log = new CapturedLog()) {
      Member learner = Member.of(4, "m4");
      three.tickUntilDone(
          leader.node().changeMembership(MembershipChange.none().addLearner(learner)));
      three.tick(120);
      String progress = joiner.node().snapshotProgress().orElseThrow();
      assertThat(progress).matches("fetching the snapshot at index \\d+");
      assertThat(log.text()).contains(progress).doesNotContain("has waited");
    }

    List<String> seen = new ArrayList<>();
    Set<Long> advances = new HashSet<>();
    Runnable record =
        () -> {
          joiner.node().snapshotProgress().ifPresent(seen::add);
          advances.add(RunningNode.of(joiner.node()).snapshotAdvances());
        };
    joiner.transport.afterEachChunk(record);
    List<ApplyProgress> activity =
        new ArrayList<>(List.of(RunningNode.of(joiner.node()).applyProgress()));
    joiner.machine().afterRead =
        () -> {
          record.run();
          activity.add(RunningNode.of(joiner.node()).applyProgress());
        };
    three.crash(leader.id);
    three.tickUntil(() -> joiner.machine().restores > 0);
    String allBytes = " the snapshot at index \\d+: ([1-9]\\d*) of \\1 bytes";
    assertThat(seen.get(seen.size() - 2)).matches("fetching" + allBytes);
    assertThat(seen.get(seen.size() - 1)).matches("loading" + allBytes);
    assertThat(advances).hasSameSizeAs(Set.copyOf(seen));
    assertThat(activity.get(0)).isIn(ApplyProgress.PAUSED, ApplyProgress.STOPPED);
    assertThat(activity.get(1)).isIn(ApplyProgress.ADVANCING, ApplyProgress.CATCHING_UP);
    assertThat(joiner.node().snapshotProgress()).isEmpty();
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
    var _ = leader.node().propose(new byte[1]);
    cluster.tickUntil(() -> gauge(leader, "groups_storage_full") == 1);
  }

  @Test
  void failingSnapshotsHaveAGauge() {
    repair.write(1);
    assertThat(gauge(one, "groups_failing_snapshots")).isZero();
    one.disk.snapshots().failCommits(new IOException("Input/output error"));
    cluster.tickUntilDone(one.node().takeSnapshot());
    cluster.tickUntil(() -> gauge(one, "groups_failing_snapshots") == 1);

    one.disk.snapshots().failCommits(null);
    await(one.node().takeSnapshot());
    cluster.tickUntil(() -> gauge(one, "groups_failing_snapshots") == 0);
  }

  @Test
  void aStalledDiskHasAGauge() {
    repair.write(1);
    TestMember member = cluster.follower();
    assertThat(gauge(member, "groups_disk_stalled")).isZero();
    member.held.add("log");
    repair.write(1);
    cluster.tickUntil(() -> gauge(member, "groups_disk_stalled") == 1);

    member.held.clear();
    cluster.tickUntil(() -> gauge(member, "groups_disk_stalled") == 0);
  }

  @Test
  void stoppedGroupsAreNotCountedIfTheEngineCannotListThem() throws IOException {
    LogEngine disk = TestCluster.disk(9, 900);
    InvocationHandler withoutList =
        (proxy, method, arguments) ->
            method.getName().equals("storedGroups")
                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                : method.invoke(disk, arguments);
    Object engine =
        Proxy.newProxyInstance(
            LogEngine.class.getClassLoader(), new Class<?>[] {LogEngine.class}, withoutList);
    disk.bootstrap(1, SnapshotMetadata.bootstrap(Members.of("9=m9").membership()));
    TestMember member = new TestMember(9, TestCluster.disk(9, 900));
    member.host =
        RaftHost.manualBuilder(() -> 0)
            .storage((LogEngine) engine)
            .transport(cluster.network.transport("m9"))
            .build();

    assertThat(disk.storedGroups()).containsExactly(1L);
    assertThat(gauge(member, "groups_stopped")).isZero();
  }

  @Test
  void anIdleHostReclaimsWhatItsStartOrAnyWriteLeaves() throws IOException {
    LogEngine disk = TestCluster.disk(9, 900);
    AtomicInteger files = new AtomicInteger(5);
    LogEngine.Submission slice = () -> files.decrementAndGet() >= 0;
    InvocationHandler paced =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "hasReclaimWork" -> files.get() > 0;
              case "reclaim" -> files.get() > 0 ? slice : null;
              default -> method.invoke(disk, arguments);
            };
    Object engine =
        Proxy.newProxyInstance(
            LogEngine.class.getClassLoader(), new Class<?>[] {LogEngine.class}, paced);
    one.host =
        RaftHost.manualBuilder(cluster::nanos)
            .foundWithoutOrder(true)
            .storage((LogEngine) engine)
            .transport(cluster.network.transport("m9"))
            .build();
    RaftNode<Integer> node = one.host.group(1, new Tally(), Members.of("9=m9"));
    one.host.start();
    one.turn("log");
    assertThat(files).hasValue(4);

    cluster.tickUntil(() -> node.readyTerm() > 0);
    await(node.propose(new byte[1]));
    files.set(5);
    await(node.propose(new byte[1]));
    cluster.tickUntil(() -> files.get() == 0);
  }

  @Test
  void aContactThatHasLeftTheClusterDoesNotKeepANewGroupWaiting() {
    repair.write(1);
    repairWithJoin(2);
    RaftNode<Integer> founder = found(one);
    await(cluster.member(2).host.joinAsync(8, new Tally(), ALL.and(4, "m4", "")));
    cluster.tickUntil(() -> founder.readyTerm() > 0);
    assertThat(await(founder.propose(new byte[1]))).isOne();
  }

  @Test
  void aRequestToAGroupThatNoHostHasFoundedNamesTheRemedy() {
    CompletableFuture<Integer> result = join(2).propose(new byte[1]);
    cluster.tickUntilDone(result);
    assertThatThrownBy(result::join).hasMessageContaining("group(id, machine, members)");
  }
}
