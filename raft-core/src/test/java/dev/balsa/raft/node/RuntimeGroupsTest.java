// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.node.host.DeletionRefusedException;
import dev.balsa.raft.trace.TraceEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Groups that are added, stopped and deleted while their hosts run. */
@SuppressWarnings("FutureReturnValueIgnored") // The effects are asserted instead.
class RuntimeGroupsTest {
  private static final Members ALL = Members.of("1=m1", "2=m2", "3=m3");

  private TestCluster cluster = new TestCluster(3, 1, options -> options.loops(2));

  private <T> T await(CompletableFuture<T> future) {
    cluster.settle();
    cluster.tickUntilDone(future);
    return future.join();
  }

  private Throwable failureOf(CompletableFuture<?> future) {
    return await(future.handle((result, cause) -> cause));
  }

  private RaftNode<Integer> start(TestMember member, long group) {
    Tally machine = new Tally();
    member.machines.put(group, machine);
    member.nodes.put(group, await(member.host.groupAsync(group, machine, ALL)));
    return member.nodes.get(group);
  }

  private TestMember leaderOf(long group) {
    Supplier<Optional<TestMember>> found =
        () ->
            cluster.all().stream()
                .filter(member -> member.nodes.get(group).readyTerm() != 0)
                .findFirst();
    cluster.tickUntil(() -> found.get().isPresent());
    return found.get().orElseThrow();
  }

  /** Group 2 on all hosts; returns its leader. */
  private TestMember create() {
    cluster.leader();
    cluster.all().forEach(member -> start(member, 2));
    return leaderOf(2);
  }

  private int propose(TestMember member, long group) {
    return await(member.nodes.get(group).propose(new byte[] {1}));
  }

  @Test
  void aGroupIsCreatedStoppedAndDeletedWithoutAffectingAnother() {
    TestMember leader = create();
    long term = cluster.leader().status().hardState().term();
    assertThat(propose(leader, 2)).isEqualTo(1);
    assertThat(leader.host.runningGroups()).containsExactly(1L, 2L);

    RaftNode<Integer> old = leader.nodes.get(2L);
    await(leader.host.stopGroup(2));
    assertThat(old.state()).isEqualTo(NodeState.STOPPED);
    assertThat(old.terminated()).isCompleted();
    assertThat(failureOf(old.propose(new byte[1]))).hasMessageContaining("STOPPED");
    assertThat(cluster.all()).as("leadership was transferred").anyMatch(member -> member.leads(2));
    assertThat(leader.host.find(2)).isEmpty();
    assertThat(leader.host.storedGroups()).containsExactly(1L, 2L);

    start(leader, 2);
    assertThat(propose(leader, 2)).isEqualTo(2);
    assertThat(leader.host.find(2).orElseThrow().group()).isEqualTo(2);

    for (TestMember member : cluster.all()) {
      await(member.host.forceDeleteGroup(2));
      assertThat(member.host.storedGroups()).containsExactly(1L);
      assertThat(member.host.deletedGroups()).containsExactly(2L);
    }
    assertThat(propose(leader, 1)).isEqualTo(1);
    assertThat(leader.status().hardState().term()).isEqualTo(term);
  }

  @Test
  void aNodeStopsItsOwnGroupAndNoLaterInstance() {
    TestMember member = create();
    RaftNode<Integer> old = member.nodes.get(2L);

    await(old.stopGroup());
    assertThat(old.state()).isEqualTo(NodeState.STOPPED);
    assertThat(member.host.runningGroups()).containsExactly(1L);
    assertThat(propose(member, 1)).isEqualTo(1);

    start(member, 2);
    await(old.stopGroup());
    assertThat(propose(member, 2)).isEqualTo(1);
  }

  @Test
  void aMemberIsNotDeletedUnlessForced() {
    TestMember member = cluster.other(create());
    assertThat(failureOf(member.host.deleteGroup(2)))
        .hasMessageContaining("still a member of group 2");
    assertThat(propose(member, 2)).isEqualTo(1);
    await(member.host.stopGroup(2));
    assertThat(failureOf(member.host.deleteGroup(2))).hasMessageContaining("forceDeleteGroup");
    assertThat(member.host.storedGroups()).contains(2L);
  }

  @Test
  void aDeletionDoesNotRecoverGroupsThatRunOrHaveFailed() {
    TestMember member = create();
    int recoveries = member.disk.recoveries();
    member.machines.get(2L).poison = "x";
    failureOf(member.nodes.get(2L).propose(Tally.command("x")));
    assertThat(failureOf(member.host.deleteGroup(2)))
        .isInstanceOfSatisfying(
            DeletionRefusedException.class,
            e -> assertThat(e.reason()).isEqualTo(DeletionRefusedException.Reason.STILL_A_MEMBER))
        .hasMessageContaining("still a member");
    await(member.host.forceDeleteGroup(2));
    assertThat(member.disk.recoveries()).isEqualTo(recoveries);
  }

  @Test
  void aDeletedIdIsRefusedAlsoAfterARestart() {
    TestMember member = create();
    await(member.host.forceDeleteGroup(2));
    assertThat(failureOf(member.host.joinAsync(2, new Tally(), ALL)))
        .isInstanceOf(GroupDeletedException.class)
        .hasMessageContaining("group 2 was deleted on this host");
    cluster.crash(member.id);
    RaftHost host =
        RaftHost.manualBuilder(() -> 0)
            .storage(member.disk)
            .transport(new SilentTransport(Long.MAX_VALUE))
            .build();
    assertThatThrownBy(() -> host.group(2, new Tally(), ALL))
        .isInstanceOf(GroupDeletedException.class);
    assertThatThrownBy(() -> host.join(2, new Tally(), ALL))
        .isInstanceOf(GroupDeletedException.class);
  }

  @Test
  void aRemovedReplicaIsDeletedAndReadmittedAsALearner() {
    TestMember leader = create();
    TestMember member = cluster.other(leader);
    RaftNode<Integer> leading = leader.nodes.get(2L);
    propose(member, 2);
    await(leading.changeMembership(MembershipChange.none().remove(member.id)));
    cluster.tickUntil(() -> member.removedFrom.contains(2L));
    await(member.host.stopGroup(2));
    await(member.host.deleteGroup(2));

    member.nodes.put(2L, await(member.host.rejoinAsync(2, new Tally(), ALL)));
    Member again = Member.of(member.id, "m" + member.id).bound(member.host.self().incarnation());
    await(leading.changeMembership(MembershipChange.none().addLearner(again)));
    cluster.tick(40);
    assertThat(propose(member, 2)).isEqualTo(2);
    assertThat(member.nodes.get(2L).status().membership().learners().contains(member.id)).isTrue();
    assertThat(member.host.deletedGroups()).isEmpty();
  }

  @Test
  void aReadmittedReplicaElectsNoLeaderThatLacksWhatItAcknowledged() {
    TestMember leader = create();
    TestMember forgetful = cluster.other(leader);
    TestMember behind = cluster.other(leader, forgetful);
    cluster.tick(3);
    cluster.cutOff(behind.id);
    propose(leader, 2);
    cluster.network.healAll();
    cluster.cutOff(leader.id);
    await(forgetful.host.forceDeleteGroup(2));
    forgetful.nodes.put(2L, await(forgetful.host.rejoinAsync(2, new Tally(), ALL)));
    cluster.tick(100);
    assertThat(behind.leads(2)).isFalse();

    cluster.network.healAll();
    cluster.tick(60);
    assertThat(propose(behind, 2)).isEqualTo(2);
  }

  @Test
  void aReadmittedReplicaRemembersItsDeletedLogWhenItRestartsWithPartOfIt() {
    cluster = new TestCluster(3, 1, options -> options.maxBytesPerAppend(1));
    TestMember leader = create();
    TestMember forgetful = cluster.other(leader);
    TestMember behind = cluster.other(leader, forgetful);
    propose(leader, 2);
    cluster.tick(3);
    cluster.cutOff(behind.id);
    propose(leader, 2);
    await(forgetful.host.forceDeleteGroup(2));

    // It gets back only what the third member has too.
    long shared = behind.nodes.get(2L).status().last().index();
    cluster.network.intercept(
        (message, deliver) -> {
          if (!(message instanceof AppendEntries append)
              || append.entries().stream().noneMatch(entry -> entry.index() == shared + 1)) {
            deliver.run();
          }
        });
    forgetful.nodes.put(2L, await(forgetful.host.rejoinAsync(2, new Tally(), ALL)));
    // Its rejection of this entry shows the leader that its log is gone.
    var _ = leader.nodes.get(2L).propose(new byte[] {1});
    cluster.tickUntil(() -> forgetful.nodes.get(2L).status().last().index() > 0);
    cluster.cutOff(leader.id);
    await(forgetful.host.stopGroup(2));
    assertThat(start(forgetful, 2).status().last().index()).isBetween(1L, shared);

    cluster.network.intercept((message, deliver) -> deliver.run());
    cluster.network.healAll();
    cluster.cutOff(leader.id);
    cluster.tick(100);
    assertThat(List.of(behind, forgetful)).noneMatch(member -> member.leads(2));

    cluster.network.healAll();
    cluster.tick(60);
    assertThat(propose(behind, 2)).isEqualTo(4);
  }

  @Test
  void aRestartedFollowerDoesNotRepeatRequestIds() {
    TestMember follower = cluster.other(create());
    List<RequestId> reads = new ArrayList<>();
    cluster.network.intercept(
        (message, deliver) -> {
          if (message instanceof ReadIndex read && read.from() == follower.id) {
            reads.add(read.request());
          }
          deliver.run();
        });
    for (int run = 1; run <= 2; run++) {
      assertThat(propose(follower, 2)).isEqualTo(run);
      await(follower.nodes.get(2L).readIndex());
      await(follower.host.stopGroup(1));
      await(follower.host.stopGroup(2));
      start(follower, 2);
    }
    assertThat(reads).hasSizeGreaterThan(1).doesNotHaveDuplicates();
  }

  @Test
  void callsFromApplyRunInOrderAndBlockingOnesThrow() {
    TestMember member = cluster.leader();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    member.machine().beforeApply =
        () -> {
          assertThatThrownBy(() -> member.host.group(5, new Tally(), ALL))
              .hasMessageContaining("groupAsync");
          calls.add(member.host.groupAsync(5, new Tally(), ALL));
          calls.add(member.host.groupAsync(5, new Tally(), ALL));
          calls.add(member.host.forceDeleteGroup(5));
          calls.add(member.host.groupAsync(5, new Tally(), ALL));
          calls.add(member.host.forceDeleteGroup(5));
        };
    propose(member, 1);
    assertThat(failureOf(calls.get(0))).isNull();
    assertThat(failureOf(calls.get(1))).hasMessageContaining("is here already");
    assertThat(failureOf(calls.get(3))).isInstanceOf(GroupDeletedException.class);
    assertThat(failureOf(calls.get(4))).isNull();
    // This thread runs the agents, although it is in none of them now.
    assertThatThrownBy(() -> member.host.join(6, new Tally(), ALL))
        .hasMessageContaining("deadlock");
  }

  @Test
  void aFailedCreationLeavesNothingAndMayBeRepeated() {
    TestMember member = cluster.leader();
    assertThat(failureOf(member.host.joinAsync(2, new Tally(), Members.none())))
        .hasMessageContaining("group 2");
    member.disk.fillUp();
    member.node().propose(new byte[1]);
    cluster.settle();
    assertThat(failureOf(member.host.groupAsync(2, new Tally(), ALL.and(4, "m4", ""))))
        .hasMessageContaining("STORAGE_FULL");
    assertThat(member.host.storedGroups()).containsExactly(1L);
    assertThat(member.host.runningGroups()).containsExactly(1L);
    assertThat(addressesKnownTo(member)).doesNotContainKey(4L);
    member.disk.makeRoom();
    cluster.tick(20);
    assertThat(propose(create(), 2)).isEqualTo(1);
  }

  @Test
  void aDeletionOvertakesAndDropsWritesThatWaitForDiskSpace() {
    TestMember leader = create();
    TestMember member = cluster.other(leader);
    cluster.tick(5);
    member.disk.refuseAllocations(true);
    propose(leader, 2);
    await(member.host.forceDeleteGroup(2));

    // Messages do not name their group, but only the deleted one has reached this index.
    long dropped = leader.nodes.get(2L).status().last().index();
    assertThat(leader.status().last().index()).isLessThan(dropped);
    List<Long> acknowledged = new ArrayList<>();
    cluster.network.intercept(
        (message, deliver) -> {
          if (message instanceof AppendEntriesResponse answer && answer.from() == member.id) {
            acknowledged.add(answer.index());
          }
          deliver.run();
        });
    member.disk.refuseAllocations(false);
    cluster.tick(10);
    assertThat(acknowledged).doesNotContain(dropped);
    assertThat(propose(member, 1)).isEqualTo(1);
  }

  private Map<Long, String> addressesKnownTo(TestMember member) {
    try {
      return cluster.network.transport("asker").ask("m" + member.id).addresses();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void manyCreationsShareASyncAndDeletionsReleaseTheirShares() {
    TestCluster small = new TestCluster(1, 1, options -> options.inboxCapacity(8));
    TestMember member = small.leader();
    small.tick(5);
    long syncs = member.host.metrics().syncs.value();
    LongStream.range(2, 200)
        .forEach(id -> member.host.groupAsync(id, new Tally(), Members.of("1=m1", "9=m9")));
    small.settle();
    assertThat(member.host.runningGroups()).hasSize(199);
    assertThat(member.host.metrics().syncs.value() - syncs).isEqualTo(1);

    LongStream.range(2, 200).forEach(member.host::forceDeleteGroup);
    small.settle();
    assertThat(member.host.runningGroups()).containsExactly(1L);
    List<CompletableFuture<Integer>> all =
        Stream.generate(() -> member.node().propose(new byte[1])).limit(8).toList();
    small.settle();
    assertThat(all)
        .as("the whole inbox is this group's again")
        .noneMatch(CompletableFuture::isCompletedExceptionally);
  }

  @Test
  void theEntryCacheIsDividedAgainAsGroupsComeAndGo() throws IOException {
    Map<Long, Long> limits = new TreeMap<>();
    TestMember member = new TestMember(1, TestCluster.disk(1, 1));
    member.host =
        RaftHost.manualBuilder(() -> 0)
            .storage(member.disk)
            .transport(new SilentTransport(Long.MAX_VALUE))
            .options(options -> options.entryCacheBytes(1 << 20))
            .trace(
                group ->
                    event -> {
                      if (event instanceof TraceEvent.EntryCacheLimit limit) {
                        limits.put(group, limit.maxBytes());
                      }
                    })
            .build();
    member.host.start();
    for (long id = 1; id <= 20; id++) {
      member.host.groupAsync(id, new Tally(), ALL);
      settle(member);
      assertThat(limits).hasSize((int) id);
      assertThat(limits.values().stream().mapToLong(Long::longValue).sum())
          .isBetween(3L << 18, 1L << 20);
    }
    LongStream.rangeClosed(2, 20).forEach(member.host::stopGroup);
    settle(member);
    assertThat(limits.get(1L)).isEqualTo(1 << 20);
  }

  private static void settle(TestMember member) {
    for (int turn = 0; member.turn() > 0; turn++) {
      assertThat(turn).isLessThan(1_000);
    }
  }

  @Test
  void aLongRestoreDelaysNeitherRequestsNorCreations() {
    TestMember member = create();
    propose(member, 2);
    await(member.nodes.get(2L).takeSnapshot());
    await(member.host.stopGroup(2));
    member.held.add("snapshot");
    Tally machine = new Tally();
    CompletableFuture<RaftNode<Integer>> restoring = member.host.groupAsync(2, machine, null);
    assertThat(propose(member, 1)).isEqualTo(1);
    start(member, 3);
    assertThat(restoring).isNotDone();
    member.held.clear();
    await(restoring);
    assertThat(machine.restores).isEqualTo(1);
  }

  @Test
  void aGroupThatHostsCreateAtDifferentTimesElectsWithinHalfAnElectionTimeout() {
    cluster.leader();
    start(cluster.member(1), 2);
    cluster.tick(4);
    start(cluster.member(3), 2);
    cluster.tick(4);
    assertThat(cluster.member(1).leads(2) || cluster.member(3).leads(2)).isTrue();
  }

  @Test
  void aHostOutlivesItsLastGroupOnceGroupsChangeAtRunTime() {
    TestMember member = create();
    await(member.host.stopGroup(1));
    member.machines.get(2L).poison = "x";
    failureOf(member.nodes.get(2L).propose(Tally.command("x")));
    assertThat(member.failedGroups).containsExactly(2L);
    await(member.host.stopGroup(2));
    start(member, 2);
    assertThat(propose(member, 2)).isEqualTo(2);
    assertThat(member.fatal).isNull();
  }

  @Test
  void callsEndWhenTheHostStops() {
    TestMember member = create();
    List<CompletableFuture<?>> calls =
        List.of(
            member.host.stopGroup(2),
            member.host.groupAsync(2, new Tally(), ALL),
            member.host.groupAsync(3, new Tally(), ALL));
    member.turn();
    member.host.close();
    await(member.host.terminated());
    assertThat(calls).allMatch(CompletableFuture::isDone);
    assertThat(failureOf(member.host.deleteGroup(2))).hasMessageContaining("STOPPED");
  }
}
