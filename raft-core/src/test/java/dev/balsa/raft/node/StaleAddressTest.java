// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.impl.RunningHost;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The groups of one host disagree on a peer's address. */
class StaleAddressTest {
  private static final Members ALL = Members.of("1=m1", "2=m2", "3=m3");

  private final List<String> dialed = new ArrayList<>();
  private final TestMember member = new TestMember(1, TestCluster.disk(1, 100));
  private final SilentTransport transport =
      new SilentTransport(Long.MAX_VALUE) {
        @Override
        public void addPeer(long id, String address) {
          dialed.add(address);
        }

        @Override
        public boolean listensOn(String address) {
          return address.equals("m1");
        }

        @Override
        public boolean isReachable(long id) {
          return listensAt == null || (!dialed.isEmpty() && current().equals(listensAt));
        }
      };

  /** Null for a transport that does not implement isReachable. */
  private String listensAt;

  private long nanos;

  private String current() {
    return dialed.get(dialed.size() - 1);
  }

  /** Starts a host with one group for each of these addresses of member 2. */
  private void start(String... addresses) throws IOException {
    member.host =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .storage(member.disk)
            .transport(transport)
            .options(
                options -> options.repair(false)) // a member that may need repair keeps its address
            .build();
    member.host.start();
    for (int i = 0; i < addresses.length; i++) {
      await(member.host.groupAsync(i + 1, new Tally(), Members.of("1=m1", "2=" + addresses[i])));
    }
  }

  private void await(CompletableFuture<?> future) {
    tick(1);
    assertThat(future).isCompleted();
  }

  private void tick(int count) {
    for (int i = 0; i < count; i++) {
      nanos += NodeOptions.DEFAULTS.tick().toNanos();
      for (int work = 1; work > 0; ) {
        work = member.turn();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b", "c"})
  void eachAddressIsTriedAndTheWorkingOneIsKept(String right) throws IOException {
    listensAt = right;
    start("a", "b", "c");
    tick(30);
    assertThat(current()).isEqualTo(right);
    assertThat(transport.listener.addresses()).containsEntry(2L, right);

    int dials = dialed.size();
    await(member.host.groupAsync(9, new Tally(), Members.of("1=m1", "2=d")));
    tick(100);
    assertThat(dialed).hasSize(dials);
  }

  @Test
  void theAddressOfAStoppedGroupIsNotTriedAgain() throws IOException {
    listensAt = "nowhere";
    start("a", "b");
    while (!current().equals("b")) {
      tick(1);
    }
    await(member.host.stopGroup(2));
    dialed.subList(0, dialed.size() - 1).clear();
    tick(100);

    assertThat(dialed).containsExactly("a");
  }

  @Test
  void aTransportWithoutIsReachableGetsTheLatestAddressAndTheNextWhenItDropsMessages()
      throws IOException {
    start("a", "b");
    tick(100);
    assertThat(dialed).containsExactly("a", "b");

    transport.listener.onUnreachable(2);
    tick(100);
    assertThat(dialed).containsExactly("a", "b", "a");
  }

  @Test
  void aRemovedReplicaDoesNotDecideWhereAPeerListens() throws IOException {
    TestCluster cluster = new TestCluster(3, 1, options -> {});
    TestMember leader = cluster.leader();
    TestMember removed = cluster.other(leader);
    long absent = 4;
    // Group 2 has member 4 at an address that group 1 has since replaced.
    for (TestMember each : cluster.all()) {
      CompletableFuture<RaftNode<Integer>> added =
          RunningHost.of(each.host)
              .createGroupAsync(
                  2, new Tally(), ALL.and(absent, "old", "").withPriority(leader.id, 1));
      cluster.tickUntilDone(added);
      each.nodes.put(2L, added.join());
    }
    cluster.tickUntil(() -> leader.nodes.get(2L).readyTerm() != 0);
    cluster.tickUntilDone(
        leader.nodes.get(2L).changeMembership(MembershipChange.none().remove(removed.id)));
    cluster.tickUntil(() -> removed.removedFrom.contains(2L));
    cluster.tickUntilDone(
        leader
            .node()
            .changeMembership(MembershipChange.none().addLearner(Member.of(absent, "new"))));
    cluster.tickUntilDone(removed.host.stopGroup(2));
    cluster.tickUntilDone(removed.host.groupAsync(2, new Tally(), ALL));

    MemoryTransport asker = cluster.network.transport("asker");
    for (int i = 0; i < 100; i++) {
      cluster.tick(1);
      assertThat(asker.ask("m" + removed.id).addresses()).containsEntry(absent, "new");
    }
  }

  @Test
  void aHostAnnouncesTheAddressOnWhichItListens() throws IOException {
    start("a");
    await(member.host.groupAsync(9, new Tally(), Members.of("1=former", "2=a")));
    assertThat(transport.listener.addresses()).containsEntry(1L, "m1");
  }
}
