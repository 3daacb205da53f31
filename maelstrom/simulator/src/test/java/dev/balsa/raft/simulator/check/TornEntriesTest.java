// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member has three entries of term 1, and the second is torn. */
class TornEntriesTest extends PlayedCore {
  private static final EntryId KEPT = new EntryId(1, 1);
  private static final EntryId TORN = new EntryId(1, 2);

  private final List<EntryId> corrupt = new ArrayList<>(List.of(TORN));
  private final List<EntryId> torn = new ArrayList<>(List.of(TORN));
  private List<Entry> log;

  @BeforeEach
  void tear() {
    stand(1, 1);
    become(RoleType.FOLLOWER, 1);
    log = List.of(append(1), append(1), append(1));
    trace(new TraceEvent.Persisted(0, 3, HardState.EMPTY, 0));
    view.readMarksFrom(() -> corrupt, () -> torn);
  }

  private void campaign(long... otherVoters) {
    for (boolean preVote : new boolean[] {true, false}) {
      become(preVote ? RoleType.PRE_CANDIDATE : RoleType.CANDIDATE, preVote ? 1 : 2);
      for (long voter : otherVoters) {
        Route route = new Route(new MemberId(voter, 0), TO_TWO.from());
        hear(new RequestVoteResponse(route, 2, preVote, true, EntryId.ZERO));
      }
    }
    member.onWriting(new Persist(null, List.of(), new HardState(2, 1, 0), null, true));
    member.onWritten();
  }

  private void drop(long from) {
    trace(new TraceEvent.Truncated(from));
  }

  private void win() {
    become(RoleType.LEADER, 2);
  }

  private void grant(boolean needsAllVotes) {
    hear(
        new RequestVote(
            FROM_TWO,
            2,
            true,
            KEPT,
            EntryId.ZERO,
            false,
            needsAllVotes ? view.lastId() : EntryId.ZERO));
    say(new RequestVoteResponse(TO_TWO, 2, true, true, EntryId.ZERO));
  }

  private static Membership voters(long count) {
    return Membership.bootstrap(
        LongStream.rangeClosed(1, count).mapToObj(id -> Member.of(id, "m" + id)).toList());
  }

  @Test
  void allVotersMayDropIt() {
    campaign(2, 3);
    drop(2);
    win();
    assertThat(checkers.verdict().violation()).isNull();
  }

  @Test
  void aQuorumMayNot() {
    campaign(2);
    drop(2);
    breaks(Property.ELECTION_SAFETY, this::win);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theVotersOfBothConfigurationsAreNeeded(boolean suffixAddsVoter) {
    trace(new TraceEvent.Configured(voters(suffixAddsVoter ? 4 : 3).at(log.get(2).id())));
    campaign(2, 3);
    drop(2);
    trace(new TraceEvent.Configured(voters(suffixAddsVoter ? 3 : 4)));
    breaks(Property.ELECTION_SAFETY, this::win);
  }

  @Test
  void anIntactEntryIsNotDroppedWithIt() {
    campaign(2, 3);
    drop(1);
    breaks(Property.ELECTION_SAFETY, this::win);
  }

  @Test
  void aCommittedEntryIsNotDropped() {
    Observed peer = new Observed(2);
    MemberLog stored = new MemberLog(SnapshotMetadata.bootstrap(THREE));
    stored.write(new Persist(null, log, null, null, true));
    peer.onStarted(stored);
    NodeView peerView = new NodeView();
    peerView.on(new TraceEvent.Persisted(0, 3, HardState.EMPTY, 0));
    peerView.on(new TraceEvent.Committed(2));
    checkers.committed().onTurn(peer, peerView);
    campaign(2, 3);
    drop(2);
    breaks(Property.LEADER_COMPLETENESS, this::win);
  }

  @Test
  void aLeaderDoesNotKeepIt() {
    campaign(2, 3);
    breaks(Property.CANDIDACY, this::win);
  }

  @Test
  void itIsNotAcknowledged() {
    say(new AppendEntriesResponse(TO_TWO, 1, false, 1, EntryId.ZERO));
    breaks(
        Property.DURABILITY,
        () -> say(new AppendEntriesResponse(TO_TWO, 1, false, 2, EntryId.ZERO)));
  }

  @Test
  void onlyACandidateThatNeedsAllVotesMayLackIt() {
    grant(true);
    breaks(Property.CANDIDACY, () -> grant(false));
  }

  @Test
  void aCopyThatWasDurableBlocksTheDrop() {
    torn.clear();
    breaks(Property.CANDIDACY, () -> grant(true));
  }

  @Test
  void anEarlierCorruptEntryBlocksTheDrop() {
    corrupt.add(0, KEPT);
    breaks(Property.CANDIDACY, () -> grant(true));
  }

  @Test
  void aKnownCommitBlocksTheDrop() {
    RequestVote request =
        new RequestVote(TO_TWO, 2, true, KEPT, EntryId.ZERO, false, view.lastId());
    say(request);
    trace(new TraceEvent.Committed(2));
    breaks(Property.CANDIDACY, () -> say(request));
  }
}
