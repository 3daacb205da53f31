// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The checkers that go by a core's trace: each is shown one that comes close, then one too far. */
class CoreRulesTest {
  private static final Membership THREE =
      Membership.bootstrap(List.of(Member.of(1, "a"), Member.of(2, "b"), Member.of(3, "c")));
  private static final int ENTRY_BYTES = Entry.OVERHEAD_BYTES + 500;
  private static final Route TO_TWO = new Route(new MemberId(1, 0), new MemberId(2, 0));
  private static final Route FROM_TWO = new Route(TO_TWO.to(), TO_TWO.from());

  private final Checkers checkers =
      new Checkers(
          NodeOptions.builder()
              .inboxCapacity(4)
              .maxBytesPerAppend(2 * ENTRY_BYTES)
              .maxUncommittedBytes(2 * ENTRY_BYTES)
              .entryCacheBytes(ENTRY_BYTES)
              .build());
  private final Observed member = new Observed(1);
  private final NodeView view = new NodeView();

  @BeforeEach
  void start() {
    checkers.configurations().begin(THREE);
    trace(
        new TraceEvent.Started(
            TO_TWO.from(),
            HardState.EMPTY,
            0,
            SnapshotMetadata.bootstrap(THREE),
            1,
            0,
            List.of(),
            THREE));
  }

  private void trace(TraceEvent event) {
    checkers.onTrace(member, view, event);
  }

  private void hear(Message message) {
    trace(new TraceEvent.Received(message));
  }

  private void say(Message message) {
    trace(new TraceEvent.Sent(message, false));
  }

  private void become(RoleType role, long term) {
    trace(new TraceEvent.RoleChanged(term, 0, role, 0));
  }

  private void stand(long term, long preVoteTerm) {
    become(RoleType.PRE_CANDIDATE, term - 1);
    hear(new RequestVoteResponse(FROM_TWO, preVoteTerm, true, true, EntryId.ZERO));
    become(RoleType.CANDIDATE, term);
  }

  private void lead() {
    stand(1, 1);
    become(RoleType.LEADER, 1);
  }

  private Entry append(long term) {
    Entry entry =
        Entry.of(new EntryId(term, view.lastIndex() + 1), EntryType.NORMAL, new byte[500]);
    trace(new TraceEvent.Appended(entry));
    return entry;
  }

  /** Nothing is wrong so far, and this step breaks that. */
  private void breaks(Property property, Runnable step) {
    assertThat(checkers.verdict().violation()).isNull();
    step.run();
    assertThat(checkers.verdict().violation())
        .extracting(Verdict.Violation::property)
        .isEqualTo(property);
  }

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
    support(new EntryId(1, 2));
    support(new EntryId(2, 1));
    breaks(Property.CANDIDACY, () -> support(new EntryId(1, 1)));
  }

  private void support(EntryId last) {
    hear(new RequestVote(FROM_TWO, 3, true, last, EntryId.ZERO, false));
    say(new RequestVoteResponse(TO_TWO, 3, true, true, EntryId.ZERO));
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
