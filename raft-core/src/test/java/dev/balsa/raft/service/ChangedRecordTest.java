// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.Deployment.IDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.service.Deployment.Release;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Releases of one command in a running group. Only simple names are stored. */
@SuppressWarnings("SameNameButDifferent") // each release declares the same names
class ChangedRecordTest {
  interface First {
    sealed interface Command {}

    record Pay(String from, String to) implements Command {}
  }

  interface Swapped {
    sealed interface Command {}

    record Pay(String to, String from) implements Command {}
  }

  interface Longer {
    sealed interface Command {}

    record Pay(String from, String to, Optional<String> note) implements Command {}
  }

  interface Marked {
    sealed interface Command {}

    record Pay(String from, String to, @Since(2) Optional<String> note) implements Command {}

    @Since(2)
    record Refund() implements Command {}
  }

  interface Unmarked {
    sealed interface Command {}

    record Pay(String payer, String to) implements Command {}

    record Refund() implements Command {}
  }

  private static final Release FIRST = Release.of(First.Command.class);
  private static final Release SWAPPED = Release.of(Swapped.Command.class);
  private static final Release MARKED = Release.of(Marked.Command.class).version(2);
  private static final Release UNMARKED = Release.of(Unmarked.Command.class);
  private static final First.Pay PAY = new First.Pay("ann", "bob");

  @Test
  void aChangedBinaryDoesNotStartWhetherTheShapesAreInItsLogOrItsSnapshot() {
    Deployment group = Deployment.of(FIRST);
    group.propose(3, PAY);
    assertThatThrownBy(() -> group.deploy(3, SWAPPED))
        .hasMessageContainingAll("Pay(String to, String from)", "Pay(String from, String to)");
    group.deploy(3, FIRST);
    assertThat(group.machines.get(3L).applied).containsExactly(PAY);
    group.await(group.nodes.get(3L).takeSnapshot());
    assertThatThrownBy(() -> group.deploy(3, Release.of(Longer.Command.class)))
        .hasMessageContainingAll("Pay(", "without @Since");
  }

  @Test
  void aWipedMemberStopsBeforeTheCommandsThatPrecedeTheShapes() {
    Codec<First.Command> derived = Codec.of(First.Command.class);
    Deployment group =
        Deployment.of(new Release(Codec.of(derived::write, derived::read), 1, false, List.of()));
    group.propose(1, PAY);
    IDS.forEach(id -> group.deploy(id, FIRST));
    group.crash(3);
    group.disks.put(3L, TestCluster.disk(3, 301));
    group.start(3, Release.of(Longer.Command.class));
    var call = group.client(3).propose(new Longer.Pay("ann", "bob", Optional.empty()));
    group.runUntil(() -> group.nodes.get(3L).state() == NodeState.FAILED);
    assertThat(group.failureOf(group.nodes.get(3L).terminated()))
        .hasStackTraceContaining("has gained a component");
    assertThat(group.failureOf(call)).isInstanceOf(RefusedException.class);
    assertThat(group.nodes.get(3L).status().appliedIndex()).isZero();
    group.propose(1, PAY);
    assertThat(group.machines.get(1L).applied).containsExactly(PAY, PAY);
  }

  @Test
  void aGroupCreatedDuringACanaryStopsOnlyTheCanary() {
    for (long canary : IDS) {
      Deployment group = new Deployment();
      IDS.forEach(id -> group.start(id, id == canary ? Release.of(Longer.Command.class) : FIRST));
      var call = group.client(canary).propose(new Longer.Pay("ann", "bob", Optional.empty()));
      assertThat(group.failureOf(call)).isNotNull();
      group.run(4_000);
      group.propose(canary % 3 + 1, PAY);
      assertThat(group.nodes.get(canary).state()).isEqualTo(NodeState.FAILED);
      assertThat(group.machines.get(canary).applied).isEmpty();
    }
  }

  @Test
  void aGroupCreatedDuringADeployRecordsWhatAllMembersRead() {
    Deployment group = new Deployment();
    IDS.forEach(id -> group.start(id, id == 1 ? FIRST : UNMARKED));
    assertThat(group.failureOf(group.client(3).propose(new Unmarked.Refund())))
        .hasMessageContaining("Command.Refund");
    group.propose(1, PAY);
  }

  @Test
  void aNewSubtypeIsRefusedUntilAllMembersHaveIt() {
    Deployment group = Deployment.of(FIRST);
    group.crash(3);
    group.start(3, UNMARKED);
    // It has applied nothing yet, so it does not know the shapes.
    assertThat(group.failureOf(group.client(3).propose(new Unmarked.Refund())))
        .hasMessageContainingAll("VERSION_TOO_LOW", "Command.Refund");
    group.propose(3, new Unmarked.Pay("ann", "bob"));
    assertThat(group.onEach(RaftNode::state)).containsOnly(NodeState.RUNNING);

    group.deploy(1, UNMARKED);
    group.deploy(2, UNMARKED);
    group.propose(3, new Unmarked.Refund());
    assertThatThrownBy(() -> group.deploy(1, FIRST)).hasMessageContaining("Command lacks Refund");
  }

  @Test
  void commandsThatWaitForTheCheckKeepTheirOrder() {
    Deployment group = Deployment.of(FIRST);
    List<First.Pay> sent = IntStream.range(0, 20).mapToObj(i -> new First.Pay("", "" + i)).toList();
    sent.stream().map(group.client(2)::propose).toList().forEach(group::await);
    assertThat(group.machines.get(2L).applied).containsExactlyElementsOf(sent);
  }

  @Test
  void aClientWithOtherRecordsThanItsMemberIsRejected() {
    Deployment group = Deployment.of(FIRST);
    var client = TypedClient.of(Codec.of(Swapped.Command.class), group.nodes.get(1L));
    assertThat(group.failureOf(client.propose(new Swapped.Pay("bob", "ann"))))
        .hasMessageContainingAll("INVALID_COMMAND", "has moved a component");
  }

  @Test
  void markedAdditionsRollBackUntilTheRaiseAndWorkRightAfterIt() {
    Deployment group = Deployment.of(FIRST);
    long index = group.await(group.client(1).proposeOnce("key", PAY)).index();
    IDS.forEach(id -> group.deploy(id, MARKED));
    Marked.Pay plain = new Marked.Pay("ann", "bob", Optional.empty());
    Marked.Pay noted = new Marked.Pay("ann", "bob", Optional.of("rent"));
    group.deploy(1, FIRST);
    group.propose(2, plain);
    assertThat(group.failureOf(group.client(2).propose(noted)))
        .hasMessageContainingAll("VERSION_TOO_LOW", "version 2");
    group.run(500);
    assertThat(group.machines.get(1L).applied).containsExactly(PAY, PAY);

    group.deploy(1, MARKED);
    group.await(group.nodes.get(1L).raiseApplicationVersion(2));
    group.propose(2, new Marked.Refund());
    group.propose(3, noted);
    assertThat(group.await(group.client(3).proposeOnce("key", plain)).index()).isEqualTo(index);
    assertThat(group.machines.get(3L).applied).endsWith(noted);
    assertThatThrownBy(() -> group.deploy(1, FIRST.version(2)))
        .hasMessageContaining("has lost a component");
  }

  /** Hosts 1 and 2 create the group and apply a command while host 3 is down. */
  private static Deployment createdWithoutThird(Release release, Object command) {
    Deployment group = new Deployment();
    IDS.forEach(id -> group.start(id, release, false));
    group.run(5_000);
    group.crash(3);
    group.startGroup(1, release);
    group.startGroup(2, release);
    group.propose(1, command);
    return group;
  }

  @Test
  void aHostThatWasDownWhenTheGroupWasCreatedStopsBeforeItMisreadsACommand() {
    Deployment group = createdWithoutThird(FIRST, PAY);
    group.start(3, SWAPPED);
    var call = group.client(3).propose(new Swapped.Pay("bob", "ann"));
    group.runUntil(() -> group.nodes.get(3L).state() == NodeState.FAILED);
    assertThat(group.failureOf(call)).isNotNull();
    assertThat(group.machines.get(3L).applied).isEmpty();
    assertThat(group.machines.get(1L).applied).containsExactly(PAY);
  }

  @Test
  void aMajorityWithAnAdditionDoesNotLockOutAHostThatWasDown() {
    Deployment group = createdWithoutThird(UNMARKED, new Unmarked.Pay("ann", "bob"));
    group.start(3, FIRST);
    group.propose(3, PAY);
    group.run(3_000);
    assertThat(group.machines.get(3L).applied).containsExactly(PAY, PAY);
    assertThat(group.failureOf(group.client(1).propose(new Unmarked.Refund())))
        .hasMessageContaining("VERSION_TOO_LOW");
  }

  /** Leaves the leader, which it returns, as the only incoming voter. No shapes are recorded. */
  private static long demoteFollowersAndSwapTheirRecords(Deployment group, boolean staysJoint) {
    Codec<First.Command> derived = Codec.of(First.Command.class);
    Release unchecked = new Release(Codec.of(derived::write, derived::read), 1, false, List.of());
    IDS.forEach(id -> group.start(id, unchecked));
    long leader = group.leader();
    group.propose(leader, PAY);
    group.demoteFollowers();
    if (!staysJoint) {
      group.await(
          group.nodes.get(leader).leaveJoint(group.nodes.get(leader).status().membership().id()));
    }
    group.run(1_000);
    IDS.forEach(group::crash);
    IDS.forEach(id -> group.start(id, id == leader ? FIRST : SWAPPED));
    group.run(10_000);
    return leader;
  }

  @Test
  void learnersWithOtherRecordsDoNotOutvoteTheVoters() {
    Deployment group = new Deployment();
    long voter = demoteFollowersAndSwapTheirRecords(group, false);
    assertThat(IDS)
        .filteredOn(id -> group.nodes.get(id).state() != NodeState.FAILED)
        .containsExactly(voter);
  }

  @Test
  void oneHalfOfAJointConfigurationDoesNotStopTheOther() {
    Deployment group = new Deployment();
    demoteFollowersAndSwapTheirRecords(group, true);
    assertThat(group.onEach(RaftNode::state)).containsOnly(NodeState.RUNNING);
  }
}
