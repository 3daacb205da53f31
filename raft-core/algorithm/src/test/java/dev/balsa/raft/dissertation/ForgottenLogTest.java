// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.dissertation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.testkit.TestNode;
import org.junit.jupiter.api.Test;

/** A member that has deleted its log votes as if it still held it. */
class ForgottenLogTest {
  private static final EntryId FORGOTTEN = new EntryId(2, 9);

  @Test
  void itVotesOnlyForALogThatCoversTheForgottenOne() {
    TestNode voter = TestNode.member(1, 3).start();
    voter.raw().setForgottenLog(FORGOTTEN);
    voter.goOnWithCopy();
    voter.raw().step(request(2, new EntryId(2, 8)));
    assertThat(voter.raw().status().hardState().votedFor()).isZero();
    voter.raw().step(request(3, FORGOTTEN));
    assertThat(voter.raw().status().hardState().votedFor()).isEqualTo(3);
  }

  private static RequestVote request(long from, EntryId last) {
    Route route = new Route(TestNode.memberId(from), TestNode.memberId(1));
    return new RequestVote(route, 3, false, last, EntryId.ZERO, false);
  }

  @Test
  void itDoesNotCampaignEvenAsTheOnlyVoterOfAnOldConfiguration() {
    TestNode voter = TestNode.member(1, 1).start();
    voter.raw().setForgottenLog(FORGOTTEN);
    voter.campaign().tick(50);
    assertThat(voter.status().role()).isEqualTo(RoleType.FOLLOWER);
  }
}
