// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.dissertation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.membership.Changer;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.testkit.TestNode;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lease reads in the core. A lease lasts 300 ns, and a successor waits 500 ns. */
class LeaseTest {
  private static final LeaseReads SETTINGS = new LeaseReads(300, 0.25);
  private static final Membership FIVE =
      TestNode.boundVoters(1, 2, 3, 4, 5).withFeatureLevel(2).withLeaseReads(SETTINGS);

  private final TestNode node = TestNode.member(1, 5).membership(FIVE).start();

  private void clock(long nanos) {
    node.raw().observeClock(nanos);
    node.settle();
  }

  private void acknowledge(long... peers) {
    for (long peer : peers) {
      node.receive(node.peer(peer).accepts(node.term(), node.status().last().index()));
    }
  }

  private void answer(long round, long... peers) {
    for (long peer : peers) {
      node.receive(node.peer(peer).answersBeat(node.term(), round));
    }
  }

  /** Members 2 and 3 elect this one at that time, and acknowledge its log. */
  private void elect(long nanos) {
    long term = node.term() + 1;
    node.campaign();
    node.receive(node.peer(2).preVotes(term, true), node.peer(3).preVotes(term, true));
    node.receive(node.peer(2).votes(term, true), node.peer(3).votes(term, true));
    clock(nanos);
    acknowledge(2, 3);
  }

  private void leaseUntil800() {
    elect(0);
    clock(500);
    node.tick(1);
    answer(1, 2, 3);
  }

  private boolean hasCommitted() {
    return node.commit() == node.status().last().index();
  }

  @ParameterizedTest
  @ValueSource(longs = {0, -200, Long.MAX_VALUE - 200, Long.MAX_VALUE - 600})
  @Tag("R-43")
  void aNewLeaderWaitsForTheLeaseAndTheDriftWhereverItsClockStarts(long start) {
    elect(start);
    clock(start + 499);
    node.tick(1);
    assertThat(node.commit()).isZero();
    assertThat(node.takeSent(Heartbeat.class)).isNotEmpty().allMatch(beat -> beat.round() == 0);

    clock(start + 500);
    node.tick(1);
    answer(1, 2, 3);
    assertThat(node.commit()).isEqualTo(1);
    assertThat(node.raw().readLease().isValidAt(start + 500)).isTrue();
    assertThat(node.raw().readLease().isValidAt(start + 799)).isTrue();
    assertThat(node.raw().readLease().isValidAt(start + 800)).isFalse();
  }

  @Test
  void aLeaderThatWaitsForAnOldLeaseAsksFollowersToRetryTheirReads() {
    elect(0);
    node.receive(node.peer(4).asksForRead(1, 1)).tick(1);
    assertThat(node.takeOnly(ReadIndexResponse.class).refusal().reason())
        .isEqualTo(Refusal.Reason.NO_COMMIT_IN_TERM);
  }

  @Test
  void aLeaseCountsFromTheFirstSendingOfARoundThatAQuorumAnswers() {
    leaseUntil800();
    clock(600);
    node.tick(1);
    clock(700);
    node.tick(1);
    node.goOnWithCopy();
    answer(1, 4, 5);
    answer(2, 2);
    assertThat(node.raw().readLease()).isEqualTo(new ReadLease(1, 800));

    answer(2, 3);
    assertThat(node.raw().readLease()).isEqualTo(new ReadLease(1, 900));
    assertThat(node.status().last().index()).as("renewals write nothing").isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({"799, 1", "800, 0"})
  void aFollowerIsAnsweredAtOnceWhileTheLeaseLasts(long nanos, int answers) {
    leaseUntil800();
    node.holdReadies(true).receive(node.peer(4).asksForRead(1, 1));
    node.readIndex(1);
    node.raw().observeClock(nanos);
    node.holdReadies(false).settle();
    assertThat(node.takeSent(ReadIndexResponse.class)).hasSize(answers);
    assertThat(node.reads()).as("readIndex always asks a quorum").isEmpty();

    answer(2, 2, 3);
    assertThat(node.takeSent(ReadIndexResponse.class)).hasSize(1 - answers);
  }

  @Test
  void theShorterLengthCountsWhileAChangeIsUncommitted() {
    leaseUntil800();
    change(LeaseReads.ofMillis(1).withMaxClockDrift(0.2));
    assertThat(node.raw().readLease()).isEqualTo(new ReadLease(1, 800));
    assertThat(change(SETTINGS).refusal().reason()).isEqualTo(Refusal.Reason.CHANGE_PENDING);
    acknowledge(2, 3);
    assertThat(node.raw().readLease()).isEqualTo(new ReadLease(2, 1_000_500));

    change(LeaseReads.OFF);
    assertThat(node.raw().readLease()).isNull();
    assertThat(node.raw().needsClock()).isFalse();
    node.sent().clear();
    node.tick(1);
    assertThat(node.takeSent(Heartbeat.class)).isNotEmpty().allMatch(beat -> beat.round() == 1);
  }

  private ProposeResult change(LeaseReads settings) {
    ProposeResult result = node.raw().proposeLeaseReads(settings);
    node.settle();
    return result;
  }

  @Test
  void aLeaseEndsWithTheLeadership() {
    leaseUntil800();
    node.receive(node.peer(2).asksForVoteByTransfer(2, node.status().last()));
    clock(501);
    assertThat(node.raw().readLease()).isNull();
    assertThat(change(SETTINGS).refusal().reason()).isEqualTo(Refusal.Reason.NO_LEADER);
  }

  @Test
  void aLeaderWhoseStateIsLostOffersNoLease() {
    leaseUntil800();
    HostedNode copy = node.raw().copy();
    copy.onStateLost();
    assertThat(copy.readLease()).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("R-42")
  void theWaitEndsWhenTheOldLeaderAnswersInTheNewTerm(boolean votes) {
    node.receive(node.peer(5).appends(1, EntryId.ZERO, 1, 1));
    elect(0);
    acknowledge(4);
    node.receive(
        node.peer(5).preVotes(2, true),
        node.peer(5).asksForPreVote(2, EntryId.ZERO),
        node.peer(5).asksForRead(1, 1));
    clock(1);
    assertThat(hasCommitted()).isFalse();

    node.goOnWithCopy();
    node.receive(votes ? node.peer(5).votes(2, false) : node.peer(5).accepts(2, 2));
    clock(2);
    assertThat(hasCommitted()).isTrue();
  }

  @Test
  void anOldLeaderThatNeverCommittedDoesNotEndTheWait() {
    node.receive(node.peer(5).appends(1, EntryId.ZERO, 0, 1));
    assertWaitsAlthoughAllAnswer();
  }

  @Test
  void aRestartedMemberWaitsInFull() {
    node.receive(
        node.peer(5).appends(1, EntryId.ZERO, 1, 1), node.peer(5).beats(1, new EntryId(1, 1)));
    node.crash(0);
    node.restart();
    assertWaitsAlthoughAllAnswer();
  }

  private void assertWaitsAlthoughAllAnswer() {
    elect(0);
    acknowledge(4, 5);
    clock(499);
    assertThat(hasCommitted()).isFalse();
    assertThat(node.raw().ticksUntilDue()).isEqualTo(1);
    clock(500);
    assertThat(hasCommitted()).isTrue();
  }

  @Test
  void leasesNeedFeatureLevelTwo() {
    TestNode old = TestNode.member(1, 1).start().campaign();
    assertThat(old.raw().copy().proposeLeaseReads(SETTINGS).refusal().detail())
        .contains("need feature level 2", "is at 0", "raise");
  }

  @Test
  void settingsAreStoredAndSurviveAJointChange() {
    byte[] bytes = MembershipCodec.encode(FIVE);
    assertThat(HexFormat.of().formatHex(bytes))
        .startsWith("0140")
        .endsWith("000000000000012c3fd0000000000000");
    assertThat(MembershipCodec.decode(FIVE.id(), bytes)).isEqualTo(FIVE);
    Membership joint =
        Changer.change(FIVE, MembershipChange.none().remove(4).remove(5)).membership();
    assertThat(Changer.leave(joint).membership().leaseReads()).isEqualTo(SETTINGS);
    assertThat(LeaseReads.ofMillis(0)).isEqualTo(LeaseReads.OFF);
  }

  @ParameterizedTest
  @CsvSource({
    "-1, 0.1, -1000.0 ms",
    "11, 0.1, 11000.0 ms",
    "1, 10, Drift=10.0",
    "1, -1, Drift=-1.0",
    "1, NaN, Drift=NaN"
  })
  void settingsOutOfRangeAreNamed(long seconds, double drift, String named) {
    assertThatThrownBy(() -> LeaseReads.ofMillis(1000 * seconds).withMaxClockDrift(drift))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("must be 0 to", named);
  }

  @Test
  void aLeaderFromBeforeLeasesWereOffDoesNotEndTheWait() {
    node.receive(node.peer(5).appends(1, EntryId.ZERO, 1, 1));
    appendSettings(5, new EntryId(1, 2), LeaseReads.OFF);
    appendSettings(4, new EntryId(2, 3), SETTINGS);
    assertWaitsAlthoughAllAnswer();
  }

  private void appendSettings(long leader, EntryId id, LeaseReads settings) {
    Entry entry =
        Entry.of(
            id, EntryType.CONFIGURATION, MembershipCodec.encode(FIVE.withLeaseReads(settings)));
    node.receive(
        new AppendEntries(
            node.peer(leader).route(),
            id.term(),
            node.status().last(),
            List.of(entry),
            id.index() - 1));
  }

  private void depose() {
    node.receive(node.peer(4).asksForVoteByTransfer(node.term() + 1, EntryId.ZERO));
  }

  /** This peer leads the next term, and appends entries of these terms. */
  private void follow(long leader, long... terms) {
    node.receive(
        node.peer(leader).appends(terms[terms.length - 1], node.status().last(), 0, terms));
  }

  private void assertWaitsUntil(long nanos) {
    node.goOnWithCopy();
    clock(nanos - 1);
    assertThat(hasCommitted()).isFalse();
    clock(nanos);
    assertThat(hasCommitted()).isTrue();
  }

  @Test
  void theWaitContinuesOverTermsWhoseLeadersHaveSteppedDown() {
    elect(0);
    depose();
    elect(100);
    follow(2, 4);
    follow(3, 5);
    elect(400);
    assertWaitsUntil(500);
  }

  @Test
  void aLeaderDoesNotWaitForItsOwnLease() {
    leaseUntil800();
    depose();
    elect(501);
    assertThat(hasCommitted()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSilentLeaderInBetweenRestartsTheWait(boolean wasSeen) {
    elect(0);
    if (wasSeen) {
      follow(5, 2);
      follow(2, 3);
    } else {
      follow(2, 2, 3);
    }
    elect(400);
    depose();
    elect(600);
    assertWaitsUntil(900);
  }

  @ParameterizedTest
  @CsvSource({"3, 5, true", "2, 5, false", "3, 4, false"})
  void fromLevelThreeALeaderThatRemovedItselfIsNotWaitedFor(
      int level, long removed, boolean commits) {
    node.receive(node.peer(5).appends(1, EntryId.ZERO, 1, 1));
    Membership next =
        Changer.change(FIVE.withFeatureLevel(level), MembershipChange.none().remove(removed))
            .membership();
    Entry entry =
        Entry.of(new EntryId(1, 2), EntryType.CONFIGURATION, MembershipCodec.encode(next));
    node.receive(
        new AppendEntries(node.peer(5).route(), 1, node.status().last(), List.of(entry), 2));
    elect(0);
    assertThat(hasCommitted()).isEqualTo(commits);
  }

  @Test
  void aLeaseEndsWhenItsLeaderAppendsItsOwnRemoval() {
    leaseUntil800();
    HostedNode copy = node.raw().copy();
    assertThat(copy.proposeMembership(MembershipChange.none().remove(1)).isAccepted()).isTrue();
    assertThat(copy.readLease()).isNull();
  }

  @Test
  @Tag("slow")
  void onlyTheLast256LeadershipsAreRemembered() {
    for (int nanos = 0; nanos < 300; nanos++) {
      depose();
      elect(nanos);
    }
    assertWaitsUntil(300 - 256 + 500);
  }

  @Test
  void aLeaderThatLeftNoEntryIsNotWaitedFor() {
    elect(0);
    node.receive(node.peer(5).beats(2, EntryId.ZERO));
    elect(400);
    assertWaitsUntil(500);
  }

  @Test
  void leadingALaterTermEndsTheLeaseOfAnEarlierOne() {
    elect(0);
    follow(5, 2);
    node.receive(node.peer(5).beats(3, EntryId.ZERO));
    elect(400);
    assertWaitsUntil(500);
  }
}
