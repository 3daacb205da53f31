// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.FirstElection;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a {@link RawNode} enforces by default, so that no host has to. */
class HostGuardTest {
  private static final Membership FOUNDERS =
      Membership.bootstrap(List.of(Member.of(1, "a"), Member.of(2, "b"), Member.of(3, "c")));
  private static final List<byte[]> COMMAND = List.of(new byte[1]);

  private final List<MemoryLog> logs =
      Stream.generate(() -> new MemoryLog(FOUNDERS)).limit(3).toList();
  private final List<RawNode> nodes =
      LongStream.of(1, 2, 3)
          .mapToObj(id -> new RawNode(config(id), logs.get((int) id - 1).recover(), 0))
          .toList();
  private final RawNode first = nodes.get(0);
  private final RawNode second = nodes.get(1);
  private final Queue<Message> network = new ArrayDeque<>();
  private final List<Message> delivered = new ArrayList<>();
  private final List<ReadState> reads = new ArrayList<>();
  private long down;

  private static RaftConfig config(long id) {
    return RaftConfig.builder(new MemberId(id, 100 + id)).build();
  }

  private void pass(int ticks) {
    for (int i = 0; i < ticks; i++) {
      nodes.forEach(RawNode::tick);
      nodes.forEach(this::handleReadies);
      while (!network.isEmpty()) {
        Message message = network.remove();
        if (message.from() != down && message.to() != down && message.to() <= nodes.size()) {
          delivered.add(message);
          RawNode node = nodes.get((int) message.to() - 1);
          node.step(message);
          handleReadies(node);
        }
      }
    }
  }

  private void handleReadies(RawNode node) {
    while (node.hasReady()) {
      Ready ready = node.ready();
      logs.get(nodes.indexOf(node)).write(ready.persist());
      network.addAll(ready.messages());
      network.addAll(ready.messagesAfterPersist());
      node.onPersisted(ready.number());
      ready.committed().forEach(entry -> node.onApplied(entry.index()));
      reads.addAll(ready.reads());
    }
  }

  private void elect(RawNode node) {
    node.campaign();
    pass(5);
    assertThat(node.status().role()).isEqualTo(RoleType.LEADER);
  }

  @Test
  void aLogWithACorruptEntryIsRefusedExceptByAHostThatRepairs() {
    RecoveredLog log =
        new RecoveredLog(
            HardState.EMPTY,
            SnapshotMetadata.bootstrap(FOUNDERS),
            1,
            7,
            List.of(new EntryId(1, 1)),
            List.of(),
            7);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> new RawNode(config(1), log, 0))
        .withMessageContainingAll("index 7", "under a new id", "repair off");
    assertThat(new HostedNode(config(1), log, 0).status().last().index()).isEqualTo(7);
  }

  @Test
  void theFirstElectionNeedsAllFoundersUnlessTheHostChoosesAMajority() {
    down = 3;
    pass(100);
    assertThat(nodes).allMatch(node -> node.status().leader() == 0);

    nodes.forEach(node -> node.setFirstElection(FirstElection.MAJORITY));
    pass(100);
    assertThat(first.status().leader()).isNotZero();
  }

  @Test
  void aDuplicateOfAnOldAnswerDoesNotAnswerAReadWithTheSameId() {
    RequestId id = new RequestId(0, 0);
    assertThat(second.readIndex(id).reason()).isEqualTo(Refusal.Reason.NO_LEADER);
    elect(first);
    assertThat(second.readIndex(id)).isNull();
    pass(1);
    long written = first.propose(COMMAND).first().index();
    pass(1);
    reads.clear();

    assertThat(second.readIndex(id)).isNull();
    assertThat(delivered.stream().filter(ReadIndexResponse.class::isInstance))
        .singleElement()
        .satisfies(second::step);
    pass(1);

    assertThat(reads).containsExactly(new ReadState(id, written, null));
  }

  @Test
  void twoUnansweredReadsCannotShareAnId() {
    elect(first);
    RequestId id = new RequestId(1, 1);
    assertThat(second.readIndex(id)).isNull();

    assertThatIllegalArgumentException().isThrownBy(() -> second.readIndex(id));
    assertThatIllegalArgumentException().isThrownBy(() -> second.copy().readIndex(id));
  }

  @Test
  void aForwardNeedsAnIdThatWasNeverSent() {
    RequestId id = new RequestId(1, 5);
    assertThat(second.forward(id, COMMAND).reason()).isEqualTo(Refusal.Reason.NO_LEADER);
    elect(first);
    assertThat(second.forward(id, COMMAND)).isNull();

    for (RequestId used : List.of(id, new RequestId(1, 4), new RequestId(2, 6))) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> second.copy().forward(used, COMMAND))
          .withMessageContainingAll("boot epoch 1", "higher sequence");
    }
    assertThat(second.forward(new RequestId(1, 6), COMMAND)).isNull();
  }

  @Test
  void aCommandAboveOneMebibyteIsNeitherAppendedNorForwarded() {
    elect(first);
    List<byte[]> tooLarge = List.of(new byte[(1 << 20) + 1]);

    assertThat(
            List.of(
                first.propose(tooLarge).refusal(), second.forward(new RequestId(1, 1), tooLarge)))
        .allSatisfy(
            refusal -> {
              assertThat(refusal.reason()).isEqualTo(Refusal.Reason.TOO_LARGE);
              assertThat(refusal.detail()).contains("1048577 bytes", "maxCommandBytes=1048576");
            });
    assertThat(second.forward(new RequestId(1, 1), List.of(new byte[1 << 20]))).isNull();
  }

  @Test
  void commandsThatExceedOneMessageTogetherAreNotForwarded() {
    elect(first);
    byte[] third = new byte[400_000];

    Refusal refusal = second.forward(new RequestId(1, 1), List.of(third, third, third));

    assertThat(refusal.reason()).isEqualTo(Refusal.Reason.TOO_LARGE);
    assertThat(refusal.detail()).contains("forward them in several calls");
    assertThat(second.forward(new RequestId(1, 1), List.of(third, third))).isNull();
  }

  @Test
  void aCompactionIsSynced() {
    elect(first);
    long applied = first.status().appliedIndex();

    first.compact(first.snapshotMetadata(applied), applied + 1);

    Persist write = first.ready().persist();
    assertThat(write.compaction().firstIndex()).isEqualTo(applied + 1);
    assertThat(write.mustSync()).isTrue();
  }

  @Test
  void aChangeAfterWhichNoQuorumAnswersIsRefused() {
    elect(first);
    down = 3;
    pass(11);

    assertLacksQuorum(first, MembershipChange.none().remove(2));
    assertLacksQuorum(first, MembershipChange.none().addVoter(Member.of(4, "d")));
    assertThat(second.proposeMembership(MembershipChange.none().remove(3)).refusal().reason())
        .isEqualTo(Refusal.Reason.NOT_LEADER);
    assertThat(first.proposeMembership(MembershipChange.none().remove(9)).refusal().detail())
        .doesNotContain("quorum");

    assertThat(first.proposeMembership(MembershipChange.none().remove(3)).isAccepted()).isTrue();
    pass(2);
    assertThat(
            first
                .proposeMembership(MembershipChange.none().addLearner(Member.of(4, "d")))
                .isAccepted())
        .isTrue();
  }

  @Test
  void aNewLeaderDoesNotCountAVoterThatHasNeverAnswered() {
    elect(first);
    down = 3;
    first.transferLeadership(2);
    pass(2);

    assertLacksQuorum(second, MembershipChange.none().remove(1));
  }

  private static void assertLacksQuorum(RawNode leader, MembershipChange change) {
    Refusal refusal = leader.proposeMembership(change).refusal();
    assertThat(refusal.reason()).isEqualTo(Refusal.Reason.TIMED_OUT);
    assertThat(refusal.detail()).contains("no quorum of the voters after this change");
  }
}
