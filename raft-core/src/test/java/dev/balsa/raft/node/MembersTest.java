// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.peers.Seeds;
import dev.balsa.raft.spi.Introduction;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class MembersTest {
  private static final Transport IGNORES_CASE =
      new AddressesOnly() {
        @Override
        public String problemOf(String address) {
          return address.contains("/") ? "not an address: " + address : null;
        }

        @Override
        public String normalize(String address) {
          return address.toLowerCase(Locale.ROOT);
        }

        @Override
        public boolean isSameEndpoint(String address, String other) {
          return address.equalsIgnoreCase(other);
        }

        @Override
        public Introduction ask(String address) {
          return new Introduction(7, new TreeMap<>(Map.of(1L, address)));
        }
      };

  @Test
  void namesIdsAndAddresses() {
    Members members = Members.of("2=b:1", "1=a:1");
    assertThat(members.addresses()).containsEntry(1L, "a:1").containsEntry(2L, "b:1").hasSize(2);
    assertThat(members.membership().voters().toArray()).containsExactly(1, 2);
  }

  @Test
  void takesTheCommaListOfTheSetting() {
    Members separate = Members.of("1=a:1", "2=b:1", "3=c:1");
    for (String list : List.of("1=a:1,2=b:1,3=c:1", "1=a:1 , 2=b:1, 3=c:1")) {
      assertThat(Members.of(list).addresses()).isEqualTo(separate.addresses());
      assertThat(Members.of(list).clusterId("")).isEqualTo(separate.clusterId(""));
    }
    assertThat(Members.of("1=a:1,b:1").addresses()).containsExactly(Map.entry(1L, "a:1,b:1"));
    assertThatThrownBy(() -> Members.of("1=a:1,1=b:1")).hasMessageContaining("named twice");
    assertThatThrownBy(() -> Members.of("")).hasMessageContaining("id=host:port");
  }

  @Test
  void keepsANoteBesideTheAddress() {
    Members members = Members.none().and(7, "a:1", "name\nand more");
    Member member = members.membership().member(7);
    assertThat(Members.addressOf(member)).isEqualTo("a:1");
    assertThat(Members.noteOf(member)).isEqualTo("name\nand more");
    assertThat(Members.noteOf(Members.of("1=a").membership().member(1))).isEmpty();
  }

  @Test
  void refusesWhatIsNoMember() {
    for (String wrong : new String[] {"a:1", "=a", "1=", "x=a", "-1=a"}) {
      assertThatThrownBy(() -> Members.of(wrong))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(wrong);
    }
    assertThatThrownBy(() -> Members.of("0=a")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Members.of("1=a", "1=b")).hasMessageContaining("named twice");
    assertThatThrownBy(() -> Members.none().and(1, "a\nb", "")).hasMessageContaining("line break");
  }

  /** The same everywhere and for ever: it stands in every data directory. */
  @Test
  void theClusterIdIsStable() {
    long id = Members.of("1=a:1", "2=b:1").clusterId("token");
    assertThat(id).isEqualTo(Members.of("2=b:1", "1=a:1").clusterId("token"));
    assertThat(id).isNotEqualTo(Members.of("1=a:1", "2=b:2").clusterId("token"));
    assertThat(id).isNotEqualTo(Members.of("1=a:1", "3=b:1").clusterId("token"));
    assertThat(id).isNotEqualTo(Members.of("1=a:1", "2=b:1").clusterId("other"));
    assertThat(id).isEqualTo(335282202782367687L);
  }

  @Test
  void whiteSpaceAroundAnAddressIsDropped() {
    Members members = Members.of("1 = a:1", " 2=\tb:1\r", "3=c:1\r\n");
    assertThat(members.addresses().values()).containsExactly("a:1", "b:1", "c:1");
    assertThat(members.membership().member(1).context()).isEqualTo("a:1");
  }

  /** The expected value is what the first release returns. */
  @Test
  void clusterIdHashesAddressesAsWritten() {
    Members members = Members.of("1 = A:1", "2=b:01\r");
    assertThat(members.clusterId("token")).isEqualTo(767980905223902103L);
    assertThat(
            Addresses.normalized(members, IGNORES_CASE).members().stream().map(Members::addressOf))
        .containsExactly("a:1", "b:01");
  }

  @Test
  void foundersMayShareAnAddressOnlyIfTheTransportAllowsIt() {
    Members members = Members.of("1=a:1", "2=b:1", "3=A:1");
    assertThatThrownBy(() -> Addresses.require(members, IGNORES_CASE))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("member 1 (a:1) and member 3 (A:1) would have the same address");
    assertThatCode(() -> Addresses.require(Members.of("1=bus", "2=bus"), new AddressesOnly()))
        .doesNotThrowAnyException();
  }

  @Test
  void normalizingAChangeTouchesOnlyAddresses() {
    EntryId expected = new EntryId(2, 7);
    MemberId bound = new MemberId(5, 55);
    MembershipChange start = MembershipChange.none().expecting(expected).leavingExplicitly();
    MembershipChange change =
        start
            .addVoter(Member.of(4, " D:1\r\n Note"))
            .addLearner(new Member(bound, false, 3, true, "E:1"))
            .updateContext(1, "A:2 ")
            .remove(2);
    assertThat(Addresses.normalized(change, IGNORES_CASE))
        .isEqualTo(
            start
                .addVoter(Member.of(4, "d:1\n Note"))
                .addLearner(new Member(bound, false, 3, true, "e:1"))
                .updateContext(1, "a:2")
                .remove(2));
  }

  @Test
  void aChangeConflictsOnlyIfItMakesTwoMembersShareAnAddress() {
    Membership current = Members.of("1=a:1", "2=b:1", "3=c:1", "4=C:1").membership();
    Function<MembershipChange, String> conflict =
        change -> Addresses.conflictOf(change, current, IGNORES_CASE);
    MembershipChange none = MembershipChange.none();
    Member atA = Member.of(5, "A:1\nnote");

    assertThat(conflict.apply(none.addVoter(atA))).contains("member 1 (a:1) and member 5 (A:1)");
    assertThat(conflict.apply(none.updateContext(2, "a:1"))).contains("member 1", "member 2");
    assertThat(conflict.apply(none.addLearner(Member.of(5, "e")).addLearner(Member.of(6, "e"))))
        .contains("member 5", "member 6");

    assertThat(conflict.apply(none.addVoter(atA).remove(1))).isNull();
    assertThat(conflict.apply(none.updateContext(1, "b:1").updateContext(2, "a:1"))).isNull();
    assertThat(conflict.apply(none.updateContext(3, "c:1\nnote").demote(4))).isNull();
    assertThat(conflict.apply(none.addVoter(Member.of(2, "a:1")).updateContext(9, "a:1"))).isNull();
  }

  @Test
  void impossibleSeedIsRefusedOnlyBeforeTheDirectoryIsFormatted() throws IOException {
    Seeds seeds = new Seeds(List.of(" a:1\r", "http://b:1"), IGNORES_CASE, () -> 0, Duration.ZERO);
    assertThatThrownBy(seeds::ask)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("join(...): not an address: http://b:1");
    assertThat(seeds.contacts().addresses()).containsOnlyKeys(1L).containsValue("a:1");
  }

  /** A transport that has an address syntax and nothing else. */
  private static class AddressesOnly implements Transport {
    @Override
    public void start(LogIdentity self, Listener listener) {}

    @Override
    public void addPeer(long id, String address) {}

    @Override
    public void removePeer(long id) {}

    @Override
    public void send(long group, Message message) {}

    @Override
    public void flush() {}

    @Override
    public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {}

    @Override
    public void close() {}
  }
}
