// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The methods of the model that only a host calls. */
class HostValuesTest {
  private static final Member MEMBER = Member.of(1, "peer").withClientAddress("client");
  private static final Membership MEMBERS = Membership.bootstrap(List.of(MEMBER));

  @Test
  void aTombstoneKeepsTheHighestTermAndTheMostUpToDateLog() {
    Tombstone first = Tombstone.EMPTY.after(2, id(3, 7));
    assertThat(first.term()).isEqualTo(3);
    assertThat(first.last()).isEqualTo(id(3, 7));
    assertThat(first.after(5, id(2, 9))).isEqualTo(new Tombstone(5, id(3, 7)));
    assertThat(first.readmitted()).isEqualTo(new HardState(4, 0, 0));
  }

  @Test
  void requestsAreOrderedByBootEpochAndThenBySequence() {
    RequestId request = new RequestId(2, 5);
    assertThat(request.isAfter(new RequestId(1, 9))).isTrue();
    assertThat(request.isAfter(new RequestId(2, 4))).isTrue();
    assertThat(request.isAfter(request)).isFalse();
    assertThat(request.isAfter(new RequestId(3, 1))).isFalse();
  }

  @Test
  void aClientAddressIsFoundByIdAndCanBeRemoved() {
    assertThat(MEMBERS.clientAddress(1)).contains("client");
    assertThat(MEMBERS.clientAddress(2)).isEmpty();
    assertThat(MEMBER.withClientAddress("")).isEqualTo(Member.of(1, "peer"));
  }

  @Test
  void aClientAddressIsShortAndPrintable() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MEMBER.withClientAddress("a".repeat(1025)))
        .withMessageContaining("at most 1024");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MEMBER.withClientAddress("a\nb"))
        .withMessageEndingWith("a?b");
  }

  @Test
  void aChangeOfClientAddressKeepsTheRestOfTheContextAndNeedsAMember() {
    MembershipChange change = MembershipChange.none().updateClientAddress(MEMBERS, 1, "other");
    assertThat(change.expected()).isEqualTo(MEMBERS.id());
    assertThat(change.steps())
        .extracting(MembershipChange.Step::context)
        .containsExactly(Member.of(1, "peer").withClientAddress("other").context());
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MembershipChange.none().updateClientAddress(MEMBERS, 2, "other"))
        .withMessageContaining("not in the configuration");
  }

  @Test
  void aStepHasAContextOnlyIfItSetsOne() {
    MembershipChange change =
        MembershipChange.none().addVoter(Member.of(2, "b")).addLearner(Member.of(3, "c")).remove(1);
    assertThat(change.steps())
        .extracting(MembershipChange.Step::context)
        .containsExactly("b", "c", null);
  }

  @Test
  void aConfigNamesItsGroup() {
    assertThat(RaftConfig.builder(new MemberId(1, 1)).group(7).build().group()).isEqualTo(7);
  }
}
