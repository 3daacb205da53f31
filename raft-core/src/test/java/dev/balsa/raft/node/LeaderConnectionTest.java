// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.spi.LogIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A follower stays connected to its leader, whichever old configurations it replays. */
class LeaderConnectionTest {
  private static final MemberId SELF = new MemberId(1, 100);
  private static final MemberId LEADER = new MemberId(2, 200);
  private static final Route TO_SELF = new Route(LEADER, SELF);

  private final MemoryNetwork network = MemoryNetwork.turnedByHand();
  private final MemoryTransport leader = network.transport("b");
  private final RecordingListener heard = new RecordingListener();
  private final TestMember follower =
      new TestMember(SELF.id(), TestCluster.disk(SELF.id(), SELF.incarnation()));
  private EntryId last = EntryId.ZERO;
  private long now;

  private void start(int groups) throws IOException {
    leader.start(new LogIdentity(TestCluster.CLUSTER, LEADER, 1), heard);
    leader.addPeer(SELF.id(), "a");
    Members first = Members.of("1=a", "2=b", "3=c");
    follower.start(() -> now, network.transport("a"), NodeOptions.DEFAULTS, first, groups);
    settle();
    send(1, new Heartbeat(TO_SELF, 4, EntryId.ZERO, 0, false));
  }

  private void settle() {
    int work = 1;
    while (work > 0) {
      work = network.deliverAll() + follower.turn();
    }
  }

  private void tick(int ticks) {
    for (int i = 0; i < ticks; i++) {
      now += NodeOptions.DEFAULTS.tick().toNanos();
      settle();
    }
  }

  private void send(long group, Message message) {
    leader.send(group, message);
    leader.flush();
    settle();
  }

  private static Entry configuration(EntryId id, String... members) {
    byte[] data = MembershipCodec.encode(Members.of(members).membership());
    return Entry.of(id, EntryType.CONFIGURATION, data);
  }

  /** Sends the next committed configuration of a long log. */
  private void replay(String... members) {
    Entry entry = configuration(new EntryId(1, last.index() + 1), members);
    send(1, new AppendEntries(TO_SELF, 5, last, List.of(entry), 99));
    last = entry.id();
  }

  private static List<Long> acknowledged(RecordingListener listener) {
    List<Long> indexes = new ArrayList<>();
    for (RecordingListener.Received received : listener.messages) {
      if (received.message() instanceof AppendEntriesResponse response) {
        indexes.add(response.index());
      }
    }
    return indexes;
  }

  @Test
  void acknowledgesAConfigurationWithoutTheLeader() throws IOException {
    start(1);
    replay("1=a", "3=c");
    replay("1=a", "3=c", "4=d");
    replay("1=a", "2=b", "3=c", "4=d");
    assertThat(acknowledged(heard)).containsExactly(1L, 2L, 3L);
    tick(30);
    assertThat(follower.transport.isReachable(2)).as("it is a member again").isTrue();
  }

  @Test
  void disconnectsARemovedLeaderOnceItNoLongerLeads() throws IOException {
    start(1);
    replay("1=a", "3=c");
    tick(5);
    assertThat(follower.transport.isReachable(2)).isTrue();
    tick(20);
    assertThat(follower.transport.isReachable(2)).isFalse();
  }

  @Test
  void disconnectsARemovedFollowerAtOnce() throws IOException {
    start(1);
    replay("1=a", "2=b");
    assertThat(follower.transport.isReachable(3)).isFalse();
  }

  @Test
  void keepsTheLeaderOfAnotherGroup() throws IOException {
    start(2);
    Entry without = configuration(new EntryId(1, 1), "1=a", "3=c");
    send(2, new AppendEntries(TO_SELF, 5, EntryId.ZERO, List.of(without), 99));
    Route fromThird = new Route(new MemberId(3, 300), SELF);
    send(1, new AppendEntries(fromThird, 5, EntryId.ZERO, List.of(without), 1));
    assertThat(follower.status().membership().contains(2)).isFalse();
    assertThat(follower.transport.isReachable(2)).isTrue();
  }

  @Test
  void doesNotDialTheLeaderAtAFormerAddress() throws IOException {
    start(1);
    replay("1=a", "2=former", "3=c");
    replay("1=a", "2=former", "3=c", "4=d");
    replay("1=a", "2=b", "3=c", "4=d");
    assertThat(acknowledged(heard)).containsExactly(1L, 2L, 3L);
  }

  @Test
  void dialsTheLeadersNewAddressOnceTheOldOneFails() throws IOException {
    start(1);
    replay("1=a", "2=moved", "3=c");
    assertLeaderIsAnsweredAfterItMoves("");
  }

  @Test
  void dialsTheAddressInTheLeadersHandshakeIfTheConfiguredOneFails() throws IOException {
    start(1);
    assertLeaderIsAnsweredAfterItMoves("moved");
  }

  @Test
  void returnsToTheConfiguredAddressIfTheOneInTheHandshakeFails() throws IOException {
    start(1);
    replay("1=a", "2=moved", "3=c");
    network.cut(1, 2);
    assertLeaderIsAnsweredAfterItMoves("stale");
  }

  private void assertLeaderIsAnsweredAfterItMoves(String announced) throws IOException {
    leader.close();
    RecordingListener heardThere = new RecordingListener();
    heardThere.addresses = Map.of(LEADER.id(), announced);
    MemoryTransport moved = network.transport("moved");
    moved.start(new LogIdentity(TestCluster.CLUSTER, LEADER, 2), heardThere);
    moved.addPeer(SELF.id(), "a");
    for (int i = 0; i < 45; i++) {
      if (i == 25) {
        network.healAll();
      }
      moved.send(1, new Heartbeat(TO_SELF, 5, last, 0, true));
      moved.flush();
      tick(1);
    }
    assertThat(heardThere.messages).isNotEmpty();
  }
}
