// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.MessageCodec.Envelope;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.testkit.Peer;
import dev.balsa.raft.testkit.TestNode;
import java.io.EOFException;
import org.junit.jupiter.api.Test;

/** What a codec hands out, and how it says that there is nothing to hand out. */
class MessageTest {
  /** The same words in two groups are two messages: terms of one say nothing in another. */
  @Test
  void aFrameIsKnownByItsGroupAndItsMessage() {
    Message message = Peer.of(2, 1).saysTimeoutNow(3);
    assertThat(message.from()).isEqualTo(2);
    assertThat(message.to()).isEqualTo(1);
    assertThat(new Envelope(7, message))
        .isEqualTo(new Envelope(7, Peer.of(2, 1).saysTimeoutNow(3)))
        .isNotEqualTo(new Envelope(8, message))
        .isNotEqualTo(new Envelope(7, Peer.of(2, 1).saysTimeoutNow(4)));
  }

  @Test
  void aRouteNamesTheFoundingOfItsSender() {
    TestNode leader = TestNode.member(1, 3).membership(TestNode.voters(1, 2, 3)).start();
    leader.raw().setFoundingId(7);
    MemberId to = TestNode.memberId(2);
    assertThat(Route.of(leader.status(), to)).isEqualTo(new Route(leader.memberId(), to));
    assertThat(Route.of(leader.becomeLeader().status(), to))
        .isEqualTo(new Route(leader.memberId(), to, new Founding(7, 1), false));
    assertThat(Route.of(leader.receive(leader.peer(2).accepts(1, 1)).status(), to))
        .isEqualTo(new Route(leader.memberId(), to, new Founding(7, 1), true));
    assertThat(new Route(leader.memberId(), to, Founding.NONE, true).isFounded()).isFalse();
  }

  @Test
  void theAnswerToALogCheckRepeatsTheQuery() {
    Route back = Peer.of(1, 2).route();
    EntryId entry = new EntryId(2, 5);
    LogCheck query = new LogCheck(Peer.of(2, 1).route(), 3, LogCheck.Kind.QUERY, entry, 77, 6);
    assertThat(query.answer(back, LogCheck.Kind.HELD))
        .isEqualTo(new LogCheck(back, 3, LogCheck.Kind.HELD, entry, 77, 6));
  }

  @Test
  void damageIsToldWithItsCause() {
    EOFException end = new EOFException("the end");
    assertThat(new MalformedMessageException("too short", end))
        .hasMessage("too short")
        .hasCause(end);
    assertThat(new MalformedMessageException("no such version"))
        .hasMessage("no such version")
        .hasNoCause();
  }
}
