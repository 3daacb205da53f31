// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Two runs of a node never share a request id, also if the host sets no boot epoch. */
class BootEpochTest {
  private final MemoryLog log = new MemoryLog(TestNode.voters(1, 2, 3));
  private final RaftConfig.Builder config = RaftConfig.builder(TestNode.memberId(1));

  private RawNode startAsFollower() {
    RawNode node = new RawNode(config.build(), log.recover(), 0);
    Route fromLeader = new Route(TestNode.memberId(2), TestNode.memberId(1));
    node.step(new Heartbeat(fromLeader, 1, new EntryId(0, 0), 1, true));
    return node;
  }

  @Test
  void aRestartNeedsABootEpoch() {
    log.write(startAsFollower().ready().persist());

    RaftConfig unset = config.build();
    for (RaftConfig each : List.of(unset, unset.withMessageLimit(1 << 20))) {
      assertThatThrownBy(() -> new RawNode(each, log.recover(), 0))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("bootEpoch is not set");
    }
    assertThat(
            new RawNode(config.bootEpoch(2).build(), log.recover(), 0).status().hardState().term())
        .isOne();
  }

  /** A crash before that write leaves a log on which a start without an epoch is still allowed. */
  @Test
  void withoutABootEpochNoRequestLeavesBeforeTheFirstTermIsStored() {
    RawNode node = startAsFollower();
    assertThat(node.readIndex(new RequestId(1, 1))).isNull();
    assertThat(node.forward(new RequestId(1, 2), List.of(new byte[1]))).isNull();

    Ready ready = node.ready();
    assertThat(ready.messages()).doesNotHaveAnyElementsOfTypes(ReadIndex.class, Propose.class);
    assertThat(ready.messagesAfterPersist())
        .hasAtLeastOneElementOfType(ReadIndex.class)
        .hasAtLeastOneElementOfType(Propose.class);
  }
}
