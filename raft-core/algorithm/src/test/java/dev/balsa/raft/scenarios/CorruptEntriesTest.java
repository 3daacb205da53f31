// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RepairRequest;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.state.StateSink;
import dev.balsa.raft.testkit.TestNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A member that knows the terms and indexes of all its entries, but not the data of some. */
class CorruptEntriesTest {
  private final TestNode node = TestNode.member(1, 3).hardState(2, 0, 0).terms(1, 1, 2, 2).start();

  private void corrupt(boolean wantsSnapshot, EntryId... entries) {
    node.raw().setCorruptEntries(List.of(entries), wantsSnapshot);
    node.settle();
  }

  private static SnapshotMetadata snapshot(long term, long index) {
    return new SnapshotMetadata(id(term, index), TestNode.voters(1, 2, 3));
  }

  private RepairResponse offer(long from, long term, SnapshotMetadata snapshot) {
    return new RepairResponse(node.peer(from).route(), term, List.of(), snapshot);
  }

  private void completeFetch() {
    node.completeSnapshotFetch(
        new TestNode.SnapshotFile(node.snapshotFetch().snapshot(), List.of("restored")));
  }

  private long acknowledgement() {
    node.takeSent(Message.class);
    node.receive(node.peer(2).appends(2, id(2, 4), 0));
    return node.takeOnly(AppendEntriesResponse.class).index();
  }

  @Test
  void acknowledgesOnlyWhatPrecedesTheEntryUntilItIsRepaired() {
    corrupt(false, id(2, 3), id(2, 4));
    assertThat(acknowledgement()).isEqualTo(2);
    corrupt(false, id(2, 4));
    assertThat(acknowledgement()).isEqualTo(3);
    corrupt(false);
    assertThat(acknowledgement()).isEqualTo(4);
  }

  @Test
  void votesByItsWholeLogAndDoesNotCampaign() {
    corrupt(false, id(2, 3));
    assertThat(node.campaign().tick(50).role()).isEqualTo(RoleType.FOLLOWER);
    node.receive(node.peer(2).asksForVote(3, id(2, 3)));
    assertThat(node.takeOnly(RequestVoteResponse.class).granted()).isFalse();
    node.receive(node.peer(3).asksForVote(3, id(2, 4)));
    assertThat(node.takeOnly(RequestVoteResponse.class).granted()).isTrue();
  }

  @Test
  void aLeaderStepsDownOnlyForAnEntryThatItHasNotApplied() {
    node.becomeLeader().receive(node.peer(2).accepts(3, 5));
    node.propose("x");
    corrupt(false, id(2, 3));
    assertThat(node.leads()).isTrue();
    corrupt(false, id(2, 3), id(3, 6));
    assertThat(node.role()).isEqualTo(RoleType.FOLLOWER);
    assertThat(node.raw().firstCorruptIndex()).isEqualTo(6);
    assertThat(node.raw().cachedEntries(List.of(id(2, 3), id(2, 6), id(3, 6))))
        .containsExactly(node.disk().entry(6));
  }

  @Test
  void anEntryThatANewLeaderOverwritesIsNoLongerNeeded() {
    corrupt(false, id(2, 4));
    node.receive(node.peer(2).appends(3, id(2, 3), 0, 3));
    assertThat(node.takeOnly(AppendEntriesResponse.class).index()).isEqualTo(4);
    assertThat(node.raw().firstCorruptIndex()).isZero();
  }

  @Test
  void asksTheLeaderForASnapshotOnlyWhenTheHostWantsOne() {
    corrupt(false, id(2, 3));
    node.receive(node.peer(2).beats(2, EntryId.ZERO));
    assertThat(node.takeOnly(HeartbeatResponse.class).snapshotFrom()).isZero();
    corrupt(true, id(2, 3));
    node.receive(node.peer(2).beats(2, EntryId.ZERO));
    assertThat(node.takeOnly(HeartbeatResponse.class).snapshotFrom()).isEqualTo(3);

    node.receive(node.peer(2).offers(2, snapshot(2, 3)));
    completeFetch();
    assertThat(node.commands()).containsExactly("restored");
    assertThat(acknowledgement()).isEqualTo(4);
  }

  @Test
  void aSnapshotThatWaitsForTheDiskIsNotFetchedAgain() {
    corrupt(true, id(2, 3));
    node.holdWrites(true).holdFetches(true).receive(node.peer(2).appends(2, id(2, 4), 0, 2));
    node.receive(node.peer(2).offers(2, snapshot(2, 5)));
    completeFetch();
    node.receive(node.peer(2).offers(2, snapshot(2, 5)));
    assertThat(node.snapshotFetch()).isNull();
  }

  @Test
  void withoutALeaderAPeersSnapshotReplacesTheEntryAndLaterOnesStay() {
    corrupt(true, id(1, 2));
    node.receive(offer(3, 2, snapshot(2, 3)), offer(2, 2, snapshot(2, 4)));
    assertThat(node.snapshotFetch().from().id()).isEqualTo(3);
    completeFetch();
    assertThat(node.commands()).containsExactly("restored");
    assertThat(node.status().last()).isEqualTo(id(2, 4));
    assertThat(node.campaign().role()).isNotEqualTo(RoleType.FOLLOWER);
  }

  @Test
  void aPeersSnapshotOfALaterTermIsInstalledInThatTerm() {
    corrupt(true, id(1, 2));
    node.receive(offer(3, 5, snapshot(4, 9)));
    completeFetch();
    assertThat(node.term()).isEqualTo(5);
    assertThat(node.status().last()).isEqualTo(id(4, 9));
    assertThat(node.commands()).containsExactly("restored");
    assertThat(node.takeSent(AppendEntriesResponse.class)).isEmpty();
  }

  @Test
  void aPeersSnapshotIsIgnoredUnlessItIsWantedAndIncludesTheEntry() {
    corrupt(false, id(2, 3));
    node.receive(offer(3, 2, snapshot(2, 3)));
    corrupt(true, id(2, 3));
    node.receive(offer(3, 2, null), offer(3, 1, snapshot(1, 2)), offer(3, 2, snapshot(3, 9)));
    node.receive(node.peer(2).beats(2, EntryId.ZERO), offer(3, 2, snapshot(2, 3)));
    assertThat(node.snapshotFetch()).isNull();
    assertThat(node.violations()).containsExactly(PeerViolation.Kind.MALFORMED);
  }

  @Test
  void aPeersSnapshotThatContradictsACommittedEntryIsIgnored() {
    TestNode stuck = TestNode.member(1, 3).hardState(2, 0, 0).terms(1, 1, 2).start();
    stuck.holdFetches(true).raw().setCorruptEntries(List.of(id(1, 1)), true);
    stuck.receive(new RequestVoteResponse(stuck.peer(2).route(), 2, true, false, id(2, 3)));
    stuck.receive(offer(3, 2, snapshot(1, 3)));
    assertThat(stuck.commit()).isEqualTo(3);
    assertThat(stuck.snapshotFetch()).isNull();
  }

  @Test
  void aRequestNamesALimitedNumberOfEntries() {
    List<EntryId> many = Collections.nCopies(RepairRequest.MAX_ENTRIES + 1, id(1, 1));
    assertThatThrownBy(() -> new RepairRequest(node.peer(2).route(), 1, many))
        .hasMessageContaining("at most 1024");
  }

  @Test
  void theStateOfARepairMessageIncludesItsContents() {
    Route route = node.peer(2).route();
    Stream<Message> messages =
        Stream.of(
            new RepairRequest(route, 1, List.of(id(1, 1))),
            new RepairRequest(route, 1, List.of(id(1, 2))),
            new RepairResponse(route, 1, List.of(TestNode.entry(1, 1)), null),
            offer(2, 1, null),
            offer(2, 1, snapshot(1, 1)));
    assertThat(messages.map(CorruptEntriesTest::stateOf)).doesNotHaveDuplicates();
  }

  private static List<Long> stateOf(Message message) {
    List<Long> numbers = new ArrayList<>();
    new StateSink(false) {
      @Override
      public void put(long value) {
        numbers.add(value);
      }
    }.put(message);
    return numbers;
  }
}
