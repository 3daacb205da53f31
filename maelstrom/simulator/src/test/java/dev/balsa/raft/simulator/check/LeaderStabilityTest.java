// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;
import org.junit.jupiter.api.Test;

class LeaderStabilityTest extends PlayedCore {
  private static final Route FROM_THREE = new Route(new MemberId(3, 0), TO_TWO.from());
  private static final Route TO_THREE = new Route(TO_TWO.from(), FROM_THREE.from());

  private void follow() {
    trace(new TraceEvent.RoleChanged(0, 0, RoleType.FOLLOWER, 2));
    hearLeader();
  }

  private void hearLeader() {
    hear(new Heartbeat(FROM_TWO, 0, EntryId.ZERO, 0, true));
    say(new HeartbeatResponse(TO_TWO, 0, 0, false));
  }

  private void support(boolean isTransfer) {
    hear(new RequestVote(FROM_THREE, 1, true, EntryId.ZERO, EntryId.ZERO, isTransfer));
    say(new RequestVoteResponse(TO_THREE, 1, true, true, EntryId.ZERO));
  }

  @Test
  void supportForAnotherWhileTheLeaderIsHeard() {
    follow();
    tick(ELECTION_TICKS);
    support(false);
    hearLeader();
    tick(ELECTION_TICKS - 1);
    support(true);
    breaks(Property.LEADER_STABILITY, () -> support(false));
  }

  @Test
  void aCandidacyWhileTheLeaderIsHeard() {
    follow();
    tick(ELECTION_TICKS);
    become(RoleType.PRE_CANDIDATE, 0);
    follow();
    tick(ELECTION_TICKS - 1);
    breaks(Property.LEADER_STABILITY, () -> become(RoleType.PRE_CANDIDATE, 0));
  }

  @Test
  void anHeirThatAsksFirst() {
    follow();
    hear(new TimeoutNow(FROM_TWO, 0));
    become(RoleType.CANDIDATE, 1);
    hear(new TimeoutNow(FROM_TWO, 1));
    breaks(Property.LEADER_STABILITY, () -> become(RoleType.PRE_CANDIDATE, 1));
  }

  @Test
  void aLeaderDeposedByWhoIsNoMember() {
    lead();
    // So the term has a candidate.
    checkers.terms().onReceived(member, view, new TimeoutNow(FROM_TWO, 1));
    checkers
        .terms()
        .onRoleChanged(member, view, new TraceEvent.RoleChanged(2, 1, RoleType.CANDIDATE, 0));
    Route fromOutside = new Route(new MemberId(4, 0), TO_TWO.from());
    hear(new AppendEntriesResponse(fromOutside, 2, true, 0, EntryId.ZERO));
    breaks(Property.LEADER_STABILITY, () -> become(RoleType.FOLLOWER, 2));
  }
}
