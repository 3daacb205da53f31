// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.testkit.TestNode;
import org.junit.jupiter.api.Test;

class RawNodeCopyTest {
  private static Heartbeat heartbeatInTerm(long term) {
    Route fromLeader = new Route(TestNode.memberId(2), TestNode.memberId(1));
    return new Heartbeat(fromLeader, term, new EntryId(0, 0), 1, true);
  }

  @Test
  void aCopyStartsInTheSameStateAndThenChangesAlone() {
    MemoryLog log = new MemoryLog(TestNode.voters(1, 2, 3));
    RawNode node = new RawNode(RaftConfig.builder(TestNode.memberId(1)).build(), log.recover(), 0);
    node.step(heartbeatInTerm(1));

    RawNode copy = node.copy();
    assertThat(copy.status().hardState()).isEqualTo(node.status().hardState());

    copy.step(heartbeatInTerm(2));
    assertThat(copy.ready().persist().hardState().term()).isEqualTo(2);
    assertThat(node.ready().persist().hardState().term()).isOne();
  }
}
