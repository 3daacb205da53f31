// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;

/**
 * The first of three members, whose core's trace is played to the checkers: each is shown one that
 * comes close, then one too far.
 */
abstract class PlayedCore {
  static final Membership THREE =
      Membership.bootstrap(List.of(Member.of(1, "a"), Member.of(2, "b"), Member.of(3, "c")));
  static final int ELECTION_TICKS = NodeOptions.DEFAULTS.electionTicks();
  static final int ENTRY_BYTES = Entry.OVERHEAD_BYTES + 500;
  static final Route TO_TWO = new Route(new MemberId(1, 0), new MemberId(2, 0));
  static final Route FROM_TWO = new Route(TO_TWO.to(), TO_TWO.from());

  final Checkers checkers =
      new Checkers(
          NodeOptions.builder()
              .inboxCapacity(4)
              .maxBytesPerAppend(2 * ENTRY_BYTES)
              .maxUncommittedBytes(2 * ENTRY_BYTES)
              .entryCacheBytes(ENTRY_BYTES)
              .build(),
          new Verdict(),
          true);
  final Observed member = new Observed(1);
  final NodeView view = new NodeView();

  @BeforeEach
  void start() {
    checkers.configurations().begin(THREE);
    member.onStarted(new MemberLog(SnapshotMetadata.bootstrap(THREE)));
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

  void trace(TraceEvent event) {
    checkers.onTrace(member, view, event);
  }

  void hear(Message message) {
    trace(new TraceEvent.Received(message));
  }

  void say(Message message) {
    trace(new TraceEvent.Sent(message, false));
  }

  void become(RoleType role, long term) {
    trace(new TraceEvent.RoleChanged(term, 0, role, 0));
  }

  void stand(long term, long preVoteTerm) {
    become(RoleType.PRE_CANDIDATE, term - 1);
    hear(new RequestVoteResponse(FROM_TWO, preVoteTerm, true, true, EntryId.ZERO));
    become(RoleType.CANDIDATE, term);
    hear(new RequestVoteResponse(FROM_TWO, term, false, true, EntryId.ZERO));
  }

  void lead() {
    stand(1, 1);
    member.onWriting(new Persist(null, List.of(), new HardState(1, 1, 0), null, true));
    member.onWritten();
    become(RoleType.LEADER, 1);
  }

  Entry append(long term) {
    Entry entry =
        Entry.of(new EntryId(term, view.lastIndex() + 1), EntryType.NORMAL, new byte[500]);
    trace(new TraceEvent.Appended(entry));
    return entry;
  }

  /** Nothing is wrong so far, and this step breaks that. */
  void breaks(Property property, Runnable step) {
    assertThat(checkers.verdict().violation()).isNull();
    step.run();
    assertThat(checkers.verdict().violation())
        .extracting(Verdict.Violation::property)
        .isEqualTo(property);
  }

  void tick(int ticks) {
    trace(new TraceEvent.Ticked(ticks));
  }

  /** The core does not believe what it has just heard. */
  void drop() {
    trace(new TraceEvent.Dropped(new PeerViolation(2, PeerViolation.Kind.MALFORMED, "played")));
  }
}
