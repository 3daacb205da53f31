// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A cluster that changes its members while it counts, over real disks and sockets. */
@Timeout(value = 180, unit = TimeUnit.SECONDS)
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class MovingHouseTest {
  @TempDir Path directory;
  private final TreeMap<Long, String> addresses = new TreeMap<>();
  private final TreeMap<Long, RaftNode<Long>> nodes = new TreeMap<>();
  private final TreeMap<Long, Counter> counters = new TreeMap<>();

  @BeforeEach
  void choosePorts() throws IOException {
    for (long id = 1; id <= 4; id++) {
      addresses.put(id, "127.0.0.1:" + FreePorts.port());
    }
  }

  @AfterEach
  void closeAll() {
    nodes.values().forEach(RaftNode::close);
  }

  private RaftNodeBuilder<Long> builder(long id) {
    Counter counter = new Counter();
    counters.put(id, counter);
    return RaftNode.<Long>builder()
        .self(id)
        .storage(Wal.in(WalConfig.of(directory.resolve("member-" + id)).withSegmentBytes(1 << 20)))
        .transport(NettyTransport.builder().bind(addresses.get(id)).build())
        .stateMachine(counter);
  }

  private Members first() {
    TreeMap<Long, String> three = new TreeMap<>(addresses);
    three.remove(4L);
    return Members.of(three);
  }

  private RaftNode<Long> leader() throws Exception {
    return awaitNonNull(
        "a leader",
        () ->
            nodes.values().stream()
                .filter(node -> node.status().role() == RoleType.LEADER)
                .findFirst()
                .orElse(null));
  }

  private static boolean isRefusal(Exception failure) {
    return failure.getCause() instanceof RefusedException;
  }

  /** Asks whoever leads until it is done: each refusal says that nothing was changed. */
  private Membership change(MembershipChange change) throws Exception {
    return awaitSuccess(() -> leader().changeMembership(change).get(), MovingHouseTest::isRefusal);
  }

  private long add(long amount) throws Exception {
    return awaitSuccess(
        () -> leader().propose(Counter.add(amount)).get(), MovingHouseTest::isRefusal);
  }

  @Test
  void aMemberMovesInAndTheOldLeaderMovesOutAndAllComeBack() throws Exception {
    for (long id = 1; id <= 3; id++) {
      nodes.put(id, builder(id).bootstrap(first(), "counter").start());
    }
    awaitSettled(nodes.values());
    assertThat(add(5)).isEqualTo(5);

    // It knows one address, and learns the rest: the cluster's id and where the others are.
    RaftNode<Long> joiner = builder(4).join(addresses.get(2L)).start();
    nodes.put(4L, joiner);
    change(MembershipChange.none().addLearner(Member.of(4, addresses.get(4L))));
    change(MembershipChange.none().promote(4));
    assertThat(joiner.read(counters.get(4L)::value).get()).isEqualTo(5);

    RaftNode<Long> old = leader();
    Membership without = change(MembershipChange.none().remove(old.self().id()));
    assertThat(without.contains(old.self().id())).isFalse();
    await(() -> old.state() == NodeState.REMOVED);
    old.close();
    nodes.remove(old.self().id());
    assertThat(add(3)).isEqualTo(8);

    List<Long> left = new ArrayList<>(nodes.keySet());
    closeAll();
    nodes.clear();
    for (long id : left) {
      // Whom they began or joined with matters no more; here the seed is not even up.
      nodes.put(id, builder(id).join(addresses.get(old.self().id())).start());
    }
    assertThat(add(2)).isEqualTo(10);
    for (long id : left) {
      assertThat(nodes.get(id).read(counters.get(id)::value).get()).isEqualTo(10);
      assertThat(nodes.get(id).status().membership().voters().contains(4)).isTrue();
    }
  }

  /** Addresses are in the log; the list of the first members may say what it will. */
  @Test
  void aMemberMovesToAnotherAddress() throws Exception {
    for (long id = 1; id <= 3; id++) {
      nodes.put(id, builder(id).bootstrap(first(), "counter").start());
    }
    awaitSettled(nodes.values());
    assertThat(add(5)).isEqualTo(5);
    nodes.remove(3L).close();
    addresses.put(3L, addresses.get(4L));
    change(MembershipChange.none().updateContext(3, addresses.get(3L)));
    nodes.put(3L, builder(3).bootstrap(first(), "counter").start());
    // Another one is down now, so that nothing can be done without the one that has moved.
    nodes.remove(2L).close();
    assertThat(add(3)).isEqualTo(8);
    assertThat(nodes.get(3L).read(counters.get(3L)::value).get()).isEqualTo(8);
  }

  /**
   * Such addresses are refused by now. On one machine they work, and clusters were made with them.
   */
  @Test
  void aClusterThatWasMadeWithWildcardAddressesComesBack() throws Exception {
    TreeMap<Long, String> everywhere = new TreeMap<>();
    first()
        .addresses()
        .forEach((id, address) -> everywhere.put(id, address.replace("127.0.0.1", "0.0.0.0")));
    Members members = Members.of(everywhere);
    assertThatThrownBy(() -> builder(1).bootstrap(members, "counter").start())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("nobody else finds a member at 0.0.0.0:");
    long cluster = members.clusterId("counter");
    for (long id = 1; id <= 3; id++) {
      try (Wal wal = Wal.openOrFormat(directory.resolve("member-" + id), cluster, id)) {
        wal.bootstrap(1, SnapshotMetadata.bootstrap(members.membership()));
      }
      nodes.put(id, builder(id).bootstrap(members, "counter").start());
    }
    assertThat(nodes.get(1L).found(DEADLINE).get()).isTrue();
    awaitSettled(nodes.values());
    assertThat(add(5)).isEqualTo(5);
    change(MembershipChange.none().updateContext(3, addresses.get(3L)));
  }

  @Test
  void whoeverCannotJoinIsToldWhy() throws Exception {
    assertThatThrownBy(
            () ->
                builder(4)
                    .join(addresses.get(1L), addresses.get(2L))
                    .joinTimeout(Duration.ofMillis(300))
                    .start())
        .isInstanceOf(IOException.class)
        .hasMessageContaining(addresses.get(1L))
        .hasMessageContaining("which cluster to join");
    // Nothing was made of the directory, so that it can still become whatever it is told to.
    assertThat(directory.resolve("member-4"))
        .satisfiesAnyOf(
            path -> assertThat(path).doesNotExist(), path -> assertThat(path).isEmptyDirectory());
    assertThatThrownBy(() -> builder(4).start())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("bootstrap(...)")
        .hasMessageContaining("join(...)");
    assertThatThrownBy(() -> builder(4).bootstrap(first()).join(addresses.get(1L)).start())
        .isInstanceOf(IllegalArgumentException.class);
    Path foreign = Files.createDirectories(directory.resolve("member-4"));
    Files.writeString(foreign.resolve("notes.txt"), "not a log");
    assertThatThrownBy(() -> builder(4).join(addresses.get(1L)).start())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("notes.txt");
  }
}
