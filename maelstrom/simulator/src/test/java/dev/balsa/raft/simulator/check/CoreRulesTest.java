// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Terms, candidacies, reads and resources. */
class CoreRulesTest extends PlayedCore {
  @Test
  void aTermBegunWithAnOldPreVote() {
    stand(1, 1);
    breaks(Property.BOUNDED_TERMS, () -> stand(2, 1));
  }

  @Test
  void preVotesOutlastAVoteForAnother() {
    become(RoleType.PRE_CANDIDATE, 0);
    hear(new RequestVoteResponse(FROM_TWO, 1, true, true, EntryId.ZERO));
    trace(new TraceEvent.RoleChanged(0, 3, RoleType.PRE_CANDIDATE, 0));
    become(RoleType.CANDIDATE, 1);
    breaks(Property.BOUNDED_TERMS, () -> become(RoleType.CANDIDATE, 2));
  }

  @Test
  void aLeadersWordIsGoodForOneTerm() {
    hear(new TimeoutNow(FROM_TWO, 0));
    become(RoleType.CANDIDATE, 1);
    breaks(Property.BOUNDED_TERMS, () -> become(RoleType.CANDIDATE, 2));
  }

  @Test
  void aTermInWhichNobodyHasStood() {
    stand(1, 1);
    become(RoleType.FOLLOWER, 1);
    breaks(Property.BOUNDED_TERMS, () -> become(RoleType.FOLLOWER, 2));
  }

  @Test
  void aCandidateThatKnowsOfItsRemoval() {
    Membership without = Membership.bootstrap(List.of(Member.of(2, "b"))).at(append(1).id());
    trace(new TraceEvent.Configured(without));
    become(RoleType.PRE_CANDIDATE, 0);
    become(RoleType.FOLLOWER, 0);
    trace(new TraceEvent.Committed(1));
    breaks(Property.CANDIDACY, () -> become(RoleType.PRE_CANDIDATE, 0));
  }

  @Test
  void supportForALogThatIsBehind() {
    append(1);
    append(1);
    append(2);
    trace(new TraceEvent.Truncated(3));
    answer(new EntryId(1, 2), true);
    answer(new EntryId(2, 1), true);
    breaks(Property.CANDIDACY, () -> answer(new EntryId(1, 1), true));
  }

  private void answer(EntryId last, boolean granted) {
    hear(new RequestVote(FROM_TWO, 3, true, last, EntryId.ZERO, false));
    say(new RequestVoteResponse(TO_TWO, 3, true, granted, EntryId.ZERO));
  }

  @Test
  void aRefusalWithoutAReason() {
    append(1);
    answer(EntryId.ZERO, false);
    breaks(Property.CANDIDACY, () -> answer(new EntryId(1, 1), false));
  }

  @Test
  void aCandidateWhoseDiskHasStalled() {
    trace(new TraceEvent.HandedOut(1, true, 0, HardState.EMPTY));
    tick(2 * ELECTION_TICKS);
    become(RoleType.PRE_CANDIDATE, 0);
    become(RoleType.FOLLOWER, 0);
    tick(1);
    breaks(Property.CANDIDACY, () -> become(RoleType.PRE_CANDIDATE, 0));
  }

  @Test
  void aLeaderWhoseDiskHasStalled() {
    Heartbeat heartbeat = new Heartbeat(TO_TWO, 1, EntryId.ZERO, 0, true);
    lead();
    trace(new TraceEvent.HandedOut(1, true, 0, HardState.EMPTY));
    tick(3 * ELECTION_TICKS);
    say(heartbeat);
    trace(new TraceEvent.TransferAsked(2, null));
    tick(ELECTION_TICKS);
    say(heartbeat);
    tick(1);
    breaks(Property.CANDIDACY, () -> say(heartbeat));
  }

  @Test
  void aLeaderOfATermThatIsNotOnItsDisk() {
    lead();
    stand(2, 2);
    breaks(Property.DURABILITY, () -> become(RoleType.LEADER, 2));
  }

  @Test
  void anEmptyEntryThatOpensNoTerm() {
    appendNoOp(1);
    appendNoOp(2);
    breaks(Property.BOUNDED_RESOURCES, () -> appendNoOp(2));
  }

  private void appendNoOp(long term) {
    EntryId id = new EntryId(term, view.lastIndex() + 1);
    trace(new TraceEvent.Appended(Entry.of(id, EntryType.NO_OP, new byte[0])));
  }

  @Test
  void aHandOverToWhoIsBehind() {
    lead();
    append(1);
    hear(new AppendEntriesResponse(FROM_TWO, 1, false, 1, EntryId.ZERO));
    say(new TimeoutNow(TO_TWO, 1));
    append(1);
    breaks(Property.CANDIDACY, () -> say(new TimeoutNow(TO_TWO, 1)));
  }

  @Test
  void aReadConfirmedByAnEarlierRound() {
    lead();
    read(1, 1);
    breaks(Property.READ_CONFIRMATION, () -> read(2, 1));
  }

  private void read(long round, long answeredRound) {
    RequestId request = new RequestId(1, round);
    trace(new TraceEvent.ReadAsked(request, null));
    say(new Heartbeat(TO_TWO, 1, EntryId.ZERO, round, true));
    hear(new HeartbeatResponse(FROM_TWO, 1, answeredRound, false, 0));
    trace(new TraceEvent.ReadEnded(new ReadState(request, 0, null)));
  }

  @Test
  void tooMuchThatIsNotCommitted() {
    lead();
    append(1);
    append(1);
    view.on(new TraceEvent.Committed(1));
    append(1);
    breaks(Property.BOUNDED_RESOURCES, () -> append(1));
  }

  @Test
  void tooMuchInOneAppend() {
    List<Entry> entries = List.of(append(1), append(1), append(1));
    say(new AppendEntries(TO_TWO, 1, EntryId.ZERO, entries.subList(0, 2), 0));
    breaks(
        Property.BOUNDED_RESOURCES,
        () -> say(new AppendEntries(TO_TWO, 1, EntryId.ZERO, entries, 0)));
  }

  @Test
  void tooMuchInMemoryThatIsOnTheDisk() {
    append(1);
    append(1);
    trace(new TraceEvent.Persisted(1, 0, HardState.EMPTY, 2 * ENTRY_BYTES));
    breaks(
        Property.BOUNDED_RESOURCES,
        () -> trace(new TraceEvent.Persisted(2, 2, HardState.EMPTY, 2 * ENTRY_BYTES)));
  }

  @Test
  void tooManyWhoWait() {
    checkers.resources().onWaiting(member, 4);
    breaks(Property.BOUNDED_RESOURCES, () -> checkers.resources().onWaiting(member, 5));
  }

  @Test
  void tooManyOpenFiles() {
    checkers.resources().onOpenFiles(member, 9, () -> 3);
    breaks(Property.BOUNDED_RESOURCES, () -> checkers.resources().onOpenFiles(member, 9, () -> 2));
  }
}
