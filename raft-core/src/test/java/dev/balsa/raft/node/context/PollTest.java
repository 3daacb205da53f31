// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.TestCluster;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PollTest {
  private static final Membership MEMBERS =
      Membership.bootstrap(List.of(Member.of(1, "m1"), Member.of(2, "m2"), Member.of(3, "m3")));

  private final List<Long> asked = new ArrayList<>();
  private final Poll<String> poll =
      new Poll<>(new RequestId(1, 1), (any, to) -> asked.add(to.id()), id -> {});

  private List<Long> askAt(long now) {
    asked.clear();
    poll.ask(MEMBERS, now);
    return asked;
  }

  @Test
  void resendsOncePerIntervalToTheMembersThatHaveNotAnswered() {
    poll.schedule(-20, 5, 100);
    assertThat(askAt(-20)).containsExactly(1L, 2L, 3L);
    poll.record(2, "yes");
    assertThat(askAt(-16)).isEmpty();
    assertThat(askAt(-15)).containsExactly(1L, 3L);
    poll.forget(2);
    assertThat(askAt(-15)).containsExactly(1L, 2L, 3L);
  }

  @Test
  void isOverdueOnceItsTimeoutHasPassed() {
    assertThat(poll.isOverdue(1L << 60)).isFalse();
    poll.schedule(10, 1, 5);
    assertThat(poll.isOverdue(14)).isFalse();
    assertThat(poll.isOverdue(15)).isTrue();
  }

  @Test
  void keepsTheFirstAnswersInOrderOfMemberId() {
    poll.record(17, "first");
    poll.record(2, "first");
    poll.record(17, "second");
    assertThat(poll.answers).containsExactly(entry(2L, "first"), entry(17L, "first"));
  }

  @Test
  void aContinuousPollAsksAllMembersAndKeepsTheLastAnswer() {
    poll.continuous();
    poll.record(2, "first");
    poll.record(2, "second");
    assertThat(askAt(0)).containsExactly(1L, 2L, 3L);
    assertThat(poll.answers).containsExactly(entry(2L, "second"));
  }

  @Test
  void ignoresAnswersFromNonMembersAndToAnotherIncarnation() {
    Status status = new TestCluster(3, 1, options -> {}).leader().node().status();
    MemberId self = status.self();
    MemberId earlier = new MemberId(self.id(), self.incarnation() + 1);
    poll.onAnswer(status, new Route(new MemberId(4, 1), self), "not a member");
    poll.onAnswer(status, new Route(new MemberId(2, 1), earlier), "misaddressed");
    poll.onAnswer(status, new Route(new MemberId(3, 1), self), "valid");
    assertThat(poll.answers).containsExactly(entry(3L, "valid"));
  }
}
