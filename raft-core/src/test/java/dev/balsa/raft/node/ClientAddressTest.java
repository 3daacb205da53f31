// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClientAddressTest {
  private static final String URL = "https://a:443";

  @Test
  void itLeavesAddressNoteAndClusterIdAlone() {
    Members plain = Members.of("1=a").and(2, "b", "rack 1\nrow 2");
    Members members =
        plain.withClientAddress(1, URL).withClientAddress(2, "old").withClientAddress(2, "new");
    assertThat(members.clusterId("token")).isEqualTo(plain.clusterId("token"));
    assertThat(members.addresses()).isEqualTo(plain.addresses());
    Membership first = members.membership();
    Membership stored = MembershipCodec.decode(first.id(), MembershipCodec.encode(first));
    assertThat(stored.clientAddress(1)).contains(URL);
    assertThat(stored.clientAddress(2)).contains("new");
    assertThat(stored.clientAddress(3)).isEmpty();
    assertThat(Members.noteOf(stored.member(1))).isEmpty();
    assertThat(Members.noteOf(stored.member(2))).isEqualTo("rack 1\nrow 2");
    assertThat(stored.member(2).withClientAddress("")).isEqualTo(plain.membership().member(2));
    assertThat(plain.membership().clientAddress(2)).isEmpty();
  }

  @Test
  void theStoredFormIsPinned() {
    assertThat(Member.of(1, "a").withClientAddress(URL).context())
        .isEqualTo("a\n\037client-address=" + URL);
  }

  @Test
  void aNoteThatIsAppendedToTheContextIsNoPartOfIt() {
    Member member = Member.of(1, Member.of(1, "a").withClientAddress(URL).context() + "\nrack 1");
    assertThat(member.clientAddress()).contains(URL);
    assertThat(Members.noteOf(member)).isEqualTo("rack 1");
    assertThat(Members.noteOf(member.withClientAddress("new"))).isEqualTo("rack 1");
  }

  @Test
  void aNoteCannotBringAnAddressThatWouldBeRejected() {
    for (String text : new String[] {"b\r\nSet-Cookie: c", "b\u2028c", "x".repeat(1025), ""}) {
      String note = "\037client-address=" + text;
      Member member = Member.of(1, "a\n" + note);
      assertThat(member.clientAddress()).isEmpty();
      assertThat(member.withClientAddress(URL).clientAddress()).contains(URL);
      assertThat(Members.noteOf(member.withClientAddress(URL))).isEqualTo(note);
    }
    assertThatThrownBy(() -> Members.none().and(1, "a", "\037client-address=" + URL))
        .hasMessageContainingAll("member 1", "withClientAddress");
  }

  @Test
  void badInputIsRejected() {
    Member member = Member.of(1, "a");
    assertThat(member.withClientAddress("x".repeat(1024)).clientAddress()).isPresent();
    assertThatThrownBy(() -> member.withClientAddress("x".repeat(1025)))
        .hasMessageContainingAll("1024", "1025");
    assertThatThrownBy(() -> member.withClientAddress("a\r\nb")).hasMessageEndingWith("a??b");
    Members members = Members.of("1=a");
    assertThatThrownBy(() -> members.withClientAddress(2, URL)).hasMessageContaining("member 2");
    assertThatThrownBy(
            () -> MembershipChange.none().updateClientAddress(members.membership(), 2, URL))
        .hasMessageContaining("member 2");
  }

  @Test
  void everyMemberKnowsTheLeadersAlsoAfterARestart() {
    TestCluster cluster = TestCluster.ofThree();
    assertThat(leaderAddress(cluster.member(1).node().status())).isEmpty();
    TestMember leader = cluster.leader();
    cluster.tick(5);
    MembershipChange change =
        MembershipChange.none().updateClientAddress(leader.status().membership(), leader.id, URL);
    cluster.tickUntilDone(leader.node().changeMembership(change));
    TestMember follower = cluster.follower();
    cluster.crash(follower.id);
    cluster.start(follower.id);
    cluster.tick(5);
    assertThat(cluster.all())
        .allSatisfy(each -> assertThat(leaderAddress(each.node().status())).contains(URL));
    CompletableFuture<Membership> stale = leader.node().changeMembership(change);
    cluster.tickUntilDone(stale);
    assertThat(OutcomeTest.refusal(stale)).isEqualTo(Refusal.Reason.CONFIGURATION_MISMATCH);
  }

  private static Optional<String> leaderAddress(Status status) {
    return status.membership().clientAddress(status.leader());
  }
}
