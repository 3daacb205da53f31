// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Member 1 is removed at index 1 and added again at index 2. */
class RemovalsTest extends PlayedCore {
  private static final Route TO_ONE = new Route(new MemberId(2, 0), new MemberId(1, 100));
  private static final Membership REMOVAL =
      Membership.bootstrap(List.of(Member.of(2, "b"))).at(new EntryId(1, 1));
  private static final Membership READMISSION =
      Membership.bootstrap(List.of(Member.of(1, "a").bound(100), Member.of(2, "b")))
          .at(new EntryId(1, 2));

  private void commitBoth() {
    for (Membership each : List.of(REMOVAL, READMISSION)) {
      Entry entry = Entry.of(each.id(), EntryType.CONFIGURATION, MembershipCodec.encode(each));
      member.onWriting(new Persist(null, List.of(entry), null, null, true));
      member.onWritten();
      trace(new TraceEvent.Appended(entry));
    }
    trace(new TraceEvent.Persisted(1, 2, HardState.EMPTY, 0));
    trace(new TraceEvent.Committed(2));
    checkers.committed().onTurn(member, view);
  }

  private void hearAppend(long prev, long commit) {
    hear(new AppendEntries(TO_ONE, 1, new EntryId(1, prev), List.of(), commit));
    drop();
  }

  private void reportRemoval() {
    checkers.onRemoved(member, view, REMOVAL);
  }

  @Test
  void removalByAnUncommittedConfiguration() {
    breaks(Property.REMOVAL, this::reportRemoval);
  }

  @Test
  void removalAfterAProbeAtTheReadmission() {
    commitBoth();
    hearAppend(1, 1);
    reportRemoval();
    hearAppend(2, 1);
    breaks(Property.REMOVAL, this::reportRemoval);
  }

  @Test
  void removalWhileItsLeaderHasCommittedTheReadmission() {
    commitBoth();
    hearAppend(1, 2);
    reportRemoval();
    trace(new TraceEvent.RoleChanged(0, 0, RoleType.FOLLOWER, 2));
    breaks(Property.REMOVAL, this::reportRemoval);
  }
}
