// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.reconfig.SelfWatch;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Member 3 is removed at index 2 and may have been added again; the test plays its leader. */
class ReadmissionTest {
  private static final Membership WITH = TestNode.boundVoters(1, 2, 3);
  private static final Membership WITHOUT = TestNode.boundVoters(1, 2);
  private static final Route BOUND = new Route(TestNode.memberId(1), TestNode.memberId(3));
  private static final Route UNBOUND = new Route(TestNode.memberId(1), new MemberId(3, 0));
  private static final Entry REMOVAL = configuration(2, WITHOUT);

  private TestNode node = TestNode.member(3, 3).terms(1).start();
  private SelfWatch watch = newWatch();
  private long now;
  private int notifications;

  private SelfWatch newWatch() {
    return new SelfWatch(node.memberId(), 10, node.disk().recovered());
  }

  private static Entry configuration(long index, Membership membership) {
    return Entry.of(id(1, index), EntryType.CONFIGURATION, MembershipCodec.encode(membership));
  }

  private static SnapshotMetadata snapshot(long index, Membership membership) {
    return new SnapshotMetadata(
        id(1, index), MembershipCodec.decode(id(1, index), MembershipCodec.encode(membership)));
  }

  private void receive(Message message) {
    node.receive(message);
    watch.onMessage(message);
    check();
  }

  private void check() {
    notifications += watch.maybeRemove(node.status(), now) ? 1 : 0;
  }

  private void append(long prev, long commit, Entry... entries) {
    EntryId before = prev == 0 ? EntryId.ZERO : id(1, prev);
    receive(new AppendEntries(BOUND, 1, before, List.of(entries), commit));
  }

  private void tenElectionTimeoutsPass() {
    for (int i = 0; i < 100; i++) {
      node.tick(1);
      now++;
      check();
    }
  }

  private void restart() {
    node.crash(0);
    node.restart();
    watch = newWatch();
    notifications = 0;
  }

  private void install(SnapshotMetadata snapshot) {
    receive(new InstallSnapshot(BOUND, 1, snapshot));
    node.completeSnapshotFetch(new TestNode.SnapshotFile(snapshot, List.of())).settle();
    assertThat(node.commit()).isEqualTo(snapshot.index());
    check();
  }

  private void assertNeverRemoved() {
    assertThat(notifications).isZero();
    assertThat(watch.isRemoved()).isFalse();
  }

  private void assertRemovedOnce() {
    assertThat(notifications).isOne();
    assertThat(watch.isRemoved()).isTrue();
  }

  @Test
  void notRemovedWhileTheEntryThatAddsItIsUncommitted() {
    append(3, 2);
    append(1, 2, REMOVAL);
    assertNeverRemoved();
    append(2, 2, configuration(3, WITH));
    append(3, 4, configuration(4, WITHOUT));
    assertRemovedOnce();
  }

  @Test
  void notRemovedWhenCutOffWhileCatchingUp() {
    append(9, 9);
    append(1, 9, REMOVAL);
    tenElectionTimeoutsPass();
    assertNeverRemoved();
  }

  @Test
  void notRemovedByASnapshotFromBeforeItWasAddedAgain() {
    append(1, 1);
    install(snapshot(5, WITHOUT));
    assertNeverRemoved();
    append(5, 6, TestNode.entry(1, 6));
    assertRemovedOnce();
  }

  @Test
  void removedByASnapshotOnceTheLeaderIsSilent() {
    install(snapshot(5, WITHOUT));
    tenElectionTimeoutsPass();
    assertRemovedOnce();
  }

  @Test
  void notRemovedAfterARestartOnceASnapshotThatNamesItWasOffered() {
    append(1, 2, REMOVAL);
    restart();
    receive(new InstallSnapshot(BOUND, 1, snapshot(9, WITH)));
    tenElectionTimeoutsPass();
    assertNeverRemoved();
  }

  @Test
  void notRemovedAfterARestartOnceALaterLeaderHasSentEntries() {
    append(1, 2, REMOVAL);
    restart();
    receive(new AppendEntries(BOUND, 2, id(1, 2), List.of(TestNode.entry(1, 3)), 3));
    tenElectionTimeoutsPass();
    assertNeverRemoved();
  }

  @Test
  void notRemovedAfterARestartOnceACandidateWithALongerLogHasAskedForItsVote() {
    append(1, 2, REMOVAL);
    restart();
    receive(new RequestVote(BOUND, 2, true, id(1, 3), id(1, 2), false));
    tenElectionTimeoutsPass();
    assertNeverRemoved();
  }

  @Test
  void candidateWithAnOlderLogDoesNotHideTheRemoval() {
    append(1, 2, REMOVAL);
    restart();
    receive(new RequestVote(BOUND, 2, true, id(1, 1), id(1, 1), false));
    tenElectionTimeoutsPass();
    assertRemovedOnce();
  }

  @Test
  void removedMemberRunsAgainAsSoonAsTheLeaderProbesIt() {
    append(1, 2, REMOVAL);
    assertRemovedOnce();
    append(9, 8);
    assertThat(watch.isRemoved()).isFalse();
    append(2, 9, TestNode.entry(1, 3));
    assertThat(watch.isRemoved()).isFalse();
  }

  /** A leader also probes a removed member that has missed an append. */
  @Test
  void removedAgainWithoutASecondNotificationIfNothingFollowsTheProbe() {
    append(1, 2, REMOVAL);
    append(3, 3);
    tenElectionTimeoutsPass();
    assertRemovedOnce();
  }

  @Test
  void staysRemovedWhenItsIdIsAddedWithoutItsIncarnation() {
    append(1, 2, REMOVAL);
    receive(new AppendEntries(UNBOUND, 1, id(1, 9), List.of(), 9));
    assertRemovedOnce();
  }

  private void startAsJoiner() {
    node = TestNode.outsider(3).start();
    watch = newWatch();
  }

  @Test
  void joinerIsNotRemovedByAnEarlierAttemptToAddIt() {
    startAsJoiner();
    receive(new AppendEntries(UNBOUND, 1, id(1, 3), List.of(), 2));
    append(0, 2, configuration(1, WITH));
    append(1, 2, REMOVAL);
    tenElectionTimeoutsPass();
    assertNeverRemoved();
  }

  @Test
  void joinerThatIsAddedAndRemovedInOneAppendIsRemoved() {
    startAsJoiner();
    append(0, 2, configuration(1, WITH), REMOVAL);
    assertRemovedOnce();
  }

  @Test
  void joinerIsNotRemovedByConfigurationsFromBeforeItWasAdded() {
    startAsJoiner();
    append(2, 2, configuration(3, WITH));
    append(0, 2, TestNode.entry(1, 1), REMOVAL);
    tenElectionTimeoutsPass();
    assertNeverRemoved();
  }

  @Test
  void malformedConfigurationIsIgnored() {
    startAsJoiner();
    append(0, 1, Entry.of(id(1, 1), EntryType.CONFIGURATION, new byte[] {9}));
    assertNeverRemoved();
  }
}
